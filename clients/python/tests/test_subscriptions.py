"""Subscriptions behave like generators, but survive timeouts and can be closed while they wait."""

import asyncio
import gc
import json
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import aclosing, closing
from urllib.request import urlopen

import pytest
from sse_cluster import AsyncClient, Client, Refused


def wait_for_subscribers(url, count):
    while True:
        with urlopen(f"{url}/status") as response:
            if json.load(response)["totals"]["subscribers"] == count:
                return
        time.sleep(0.02)


def test_a_subscription_survives_timeouts_of_wait_for(sse_node):
    async def main():
        async with AsyncClient(sse_node) as client, aclosing(client.subscribe("a", last=9)) as events:
            received = []
            for number in range(3):
                with pytest.raises(asyncio.TimeoutError):
                    await asyncio.wait_for(anext(events), 0.001)
                await client.publish("a", number)
                received.append((await anext(events)).json())
            return received

    assert asyncio.run(main()) == [0, 1, 2]


def test_another_task_closes_a_subscription_that_waits(sse_node):
    async def main():
        events = AsyncClient(sse_node).subscribe("a")
        waiting = asyncio.ensure_future(anext(events, "ended"))
        await asyncio.to_thread(wait_for_subscribers, sse_node, 1)
        await events.aclose()
        await asyncio.to_thread(wait_for_subscribers, sse_node, 0)
        return await waiting, await anext(events, "ended")

    assert asyncio.run(main()) == ("ended", "ended")


@pytest.mark.parametrize("is_waiting", [False, True])
def test_a_dropped_async_subscription_disconnects(sse_node, client, is_waiting):
    async def main():
        events = AsyncClient(sse_node).subscribe("a", last=1)
        await anext(events)
        if is_waiting:
            with pytest.raises(asyncio.TimeoutError):
                await asyncio.wait_for(anext(events), 0.01)
        del events
        await asyncio.sleep(0)
        gc.collect()
        await asyncio.to_thread(wait_for_subscribers, sse_node, 0)

    client.publish("a", 1)
    asyncio.run(main())


def test_a_dropped_subscription_disconnects(sse_node, client):
    client.publish("a", 1)
    assert next(client.subscribe("a", last=1)).data == "1"
    wait_for_subscribers(sse_node, 0)


def test_another_thread_closes_a_subscription_that_waits(sse_node, client):
    with ThreadPoolExecutor() as threads, closing(client.subscribe("a")) as events:
        waiting = threads.submit(list, events)
        wait_for_subscribers(sse_node, 1)
    assert waiting.result() == []
    wait_for_subscribers(sse_node, 0)


def test_another_thread_closes_a_subscription_that_retries(node):
    attempted = threading.Event()

    def token():
        attempted.set()
        raise OSError

    with ThreadPoolExecutor() as threads, Client(node.url, token=token, retry_timeout=3600).subscribe("a") as events:
        waiting = threads.submit(list, events)
        attempted.wait()
    assert waiting.result() == []


def test_a_subscription_continues_after_an_interruption(client):
    client.publish("a", 1)
    events = client.subscribe("a", last=1)
    next(events)
    previous = signal.signal(signal.SIGALRM, signal.default_int_handler)
    with pytest.raises(KeyboardInterrupt):
        signal.setitimer(signal.ITIMER_REAL, 0.2)
        next(events)
    signal.signal(signal.SIGALRM, previous)
    client.publish_many([{"channel": "a", "data": data} for data in (2, 3)])
    assert [next(events).data, events.send(None).data] == ["2", "3"]
    with pytest.raises(KeyError):
        events.throw(KeyError())
    assert list(events) == []


def test_a_rejected_subscription_raises_once_and_ends(sse_node, client):
    async def main():
        events = AsyncClient(sse_node).subscribe([])
        with pytest.raises(Refused):
            await anext(events)
        assert await anext(events, None) is None

    asyncio.run(main())
    events = client.subscribe([])
    with pytest.raises(Refused):
        next(events)
    assert list(events) == []
