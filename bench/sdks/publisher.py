"""The Python publisher of ../publish_wait.mjs. It behaves like publisher.mjs."""

import asyncio
import json
import sys
import time

from sse_cluster import AsyncClient

DATA = "x" * 100


async def keep_publishing(client: AsyncClient, channel: str, until: float) -> int:
    count = 0
    while time.monotonic() < until:
        await client.publish(channel, DATA, text=True)
        count += 1
    return count


async def measure(url: str, waits: bool, callers: int, seconds: float) -> float:
    channels = [f"c{caller}" for caller in range(callers)]
    async with AsyncClient(url, wait_for_peers=waits, retry_timeout=0) as client:
        await asyncio.gather(*(client.publish(channel, DATA) for channel in channels))  # opens the connections
        began = time.monotonic()
        counts = await asyncio.gather(*(keep_publishing(client, channel, began + seconds) for channel in channels))
        return sum(counts) / (time.monotonic() - began)


for line in sys.stdin:
    print(asyncio.run(measure(**json.loads(line))), flush=True)
