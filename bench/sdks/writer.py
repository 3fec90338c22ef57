"""writer.py sync|async JOB: the Python writer of ../sdks.mjs. It behaves like writer.mjs."""

import asyncio
import json
import sys
import time
from collections.abc import AsyncIterator, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from sse_cluster import AsyncClient, Client

job = json.loads(sys.argv[2])
interval = job["intervalMs"] / 1000


def chunks(count: int) -> Iterator[object]:
    for index in range(count):
        yield {"type": "text-delta", "index": index, "delta": "word "}
        time.sleep(interval)


async def async_chunks(count: int) -> AsyncIterator[object]:
    for index in range(count):
        yield {"type": "text-delta", "index": index, "delta": "word "}
        await asyncio.sleep(interval)


def write_runs(client: Client, prefix: str, count: int) -> int:
    def write(run: int) -> int:
        return client.write(f"{prefix}/{run}", chunks(count), format="json").events

    with ThreadPoolExecutor(job["runs"]) as threads:
        return sum(threads.map(write, range(job["runs"])))


async def async_write_runs(client: AsyncClient, prefix: str, count: int) -> int:
    calls = [client.write(f"{prefix}/{run}", async_chunks(count), format="json") for run in range(job["runs"])]
    return sum(result.events for result in await asyncio.gather(*calls))


def measure(write: Callable[[str, int], int]) -> None:
    write("warm-up", job["warmUpChunks"])
    print("ready", flush=True)
    sys.stdin.read()
    before = time.process_time()
    events = write("measured", job["chunks"])
    print(json.dumps({"microseconds": (time.process_time() - before) * 1e6, "events": events}))


if sys.argv[1] == "sync":
    with Client(job["url"]) as sync_client:
        measure(lambda prefix, count: write_runs(sync_client, prefix, count))
else:
    loop = asyncio.new_event_loop()
    async_client = AsyncClient(job["url"])
    measure(lambda prefix, count: loop.run_until_complete(async_write_runs(async_client, prefix, count)))
    loop.run_until_complete(async_client.aclose())
