"""What counts as a silent node, and what does not: a slow link, a slow source or a blocked event loop."""

import asyncio
import socket
import threading
import time
from contextlib import suppress
from urllib.parse import urlsplit

import pytest
from sse_cluster import AsyncClient, Client, _changes, _upload_speed


class Link:
    """A TCP proxy. It uploads at `bytes_per_second`, and discards what arrives on the connections in `silenced`."""

    def __init__(self, node_url):
        self.connections, self.silenced, self.bytes_per_second = [], [], float("inf")
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self._accept, args=[urlsplit(node_url).port], daemon=True).start()

    def _accept(self, port):
        with suppress(OSError):
            while True:
                near, far = self.listener.accept()[0], socket.create_connection(("127.0.0.1", port))
                self.connections.append(near)
                for direction in ((near, far), (far, near)):
                    threading.Thread(target=self._copy, args=direction, daemon=True).start()

    def _copy(self, source, target):
        with suppress(OSError):
            while data := source.recv(4096):
                time.sleep(len(data) / self.bytes_per_second if source in self.connections else 0)
                if source not in self.silenced:
                    target.sendall(data)
            target.shutdown(socket.SHUT_WR)


@pytest.fixture
def link(sse_node):
    link = Link(sse_node)
    yield link
    link.listener.shutdown(socket.SHUT_RDWR)
    link.listener.close()


@pytest.fixture(params=[Client, AsyncClient])
def call(request, link):
    """Calls a method of either client, through the link."""
    client, loop = request.param(link.url, retry_timeout=100), asyncio.new_event_loop()

    def call(method, *args, **options):
        result = getattr(client, method)(*args, **options)
        return loop.run_until_complete(result) if asyncio.iscoroutine(result) else result

    yield call
    call("close" if request.param is Client else "aclose")
    loop.run_until_complete(loop.shutdown_asyncgens())
    loop.close()


@pytest.fixture
def short_timeouts(monkeypatch):
    monkeypatch.setattr(_changes, "SILENCE_SECONDS", 0.5)
    monkeypatch.setattr(_changes, "RESPONSE_SECONDS", 0.1)
    monkeypatch.setattr(_upload_speed, "DEFAULT_BYTES_PER_SECOND", 320_000)


def test_a_large_event_is_published_once_over_a_slow_link(short_timeouts, link, call, client):
    """100 kB at 12 kB/s, with all times divided by ten."""
    link.bytes_per_second = 120_000
    call("publish", "a", "x" * 100_000)
    client.publish("a", "end")
    events = client.subscribe("a", last=9)
    assert [len(next(events).json()), next(events).json()] == [100_000, "end"]


def test_a_retry_after_silence_uses_a_new_connection(link, short_timeouts, caplog):
    async def main():
        async with AsyncClient(link.url, retry_timeout=100) as client:
            await asyncio.gather(*(client.stop(f"c/{n}") for n in range(20)))
            link.silenced = link.connections.copy()
            await client.publish("a", 1)

    asyncio.run(main())
    assert 1 <= caplog.text.count("publish failed") < len(link.silenced) / 2


def test_a_source_that_blocks_the_event_loop_is_streamed_and_named(sse_node, client):
    async def source():
        for chunk in "abc":
            yield chunk
            time.sleep(0.6)  # noqa: ASYNC251

    with pytest.warns(RuntimeWarning, match="event loop was blocked"):
        asyncio.run(AsyncClient(sse_node).write("a", source(), writer_timeout=100))
    assert "".join(event.ended or event.data for event in client.subscribe("a")) == "abcdone"


@pytest.mark.filterwarnings("ignore:.*event loop was blocked")
def test_a_blocked_event_loop_is_not_the_silence_of_a_node(sse_node):
    async def main():
        stop = asyncio.create_task(AsyncClient(sse_node, retry_timeout=0).stop("a"))
        for _ in range(3):
            await asyncio.sleep(0)
        time.sleep(_changes.SILENCE_SECONDS + 0.5)  # noqa: ASYNC251
        return await stop

    assert asyncio.run(main()) is False


def test_an_emoji_may_be_split_over_two_chunks(call, client):
    call("write", "text", ["a\ud83d", None, "\ude00b"], writer_timeout=100)
    call("write", "json", ["\ud83d", "\ude00"], format="json", writer_timeout=100)
    assert "".join(event.ended or event.data for event in client.subscribe("text")) == "a😀bdone"
    assert [event.ended or event.json() for event in client.subscribe("json")] == ["\ud83d", "\ude00", "done"]


def test_a_line_that_is_split_over_several_requests_is_one_event(client):
    def source():
        for part in (b'{"a"', b':1}\n{"b"', b":2}"):
            yield part
            time.sleep(0.05)

    assert client.write("a", source(), format="json", window=0, writer_timeout=100).events == 2
    assert [event.ended or event.json() for event in client.subscribe("a")] == [{"a": 1}, {"b": 2}, "done"]


def test_a_run_is_written_if_no_thread_can_start(client, monkeypatch):
    def start(_):
        raise RuntimeError("can't create new thread at interpreter shutdown")  # as in Python 3.12

    def source():
        yield "a"
        raise KeyError

    monkeypatch.setattr(threading.Thread, "start", start)
    with pytest.raises(KeyError):
        client.write("a", source(), writer_timeout=3600)
    assert [event.ended or event.data for event in client.subscribe("a")] == ["a", "lost"]
