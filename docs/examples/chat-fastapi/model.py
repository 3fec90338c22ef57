"""A mock model that counts to the number in the prompt, or to 100."""

import asyncio
import re
from collections.abc import AsyncIterator


async def model_tokens(prompt: str) -> AsyncIterator[str]:
    number = re.search(r"\d{1,6}", prompt)
    try:
        for count in range(1, int(number[0] if number else 100) + 1):
            await asyncio.sleep(0.05)
            yield f"{count} "
    finally:
        print("generation ended", flush=True)
