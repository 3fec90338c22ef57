"""Stands in for a language model: it counts to the number in the question, or to 100."""

import asyncio
import re
from collections.abc import AsyncIterator


async def model_tokens(question: str) -> AsyncIterator[str]:
    number = re.search(r"\d{1,6}", question)
    try:
        for count in range(1, int(number[0] if number else 100) + 1):
            await asyncio.sleep(0.05)
            yield f"{count} "
    finally:
        print("the model rests", flush=True)
