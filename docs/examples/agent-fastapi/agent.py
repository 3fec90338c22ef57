"""A mock AG-UI agent that counts to the number in the prompt, or to 200. It knows nothing about sse-cluster."""

import asyncio
import re
import secrets
from collections.abc import AsyncIterator

from ag_ui.core import RunAgentInput, RunFinishedEvent, RunStartedEvent, TextMessageChunkEvent
from ag_ui.encoder import EventEncoder


async def run_agent(run: RunAgentInput) -> AsyncIterator[str]:
    encode = EventEncoder().encode
    number = re.search(r"\d{1,6}", str(run.messages[-1].content))
    message_id = secrets.token_hex(8)
    print("generation started", flush=True)
    try:
        yield encode(RunStartedEvent(thread_id=run.thread_id, run_id=run.run_id))
        for count in range(1, int(number[0] if number else 200) + 1):
            await asyncio.sleep(0.05)
            yield encode(TextMessageChunkEvent(message_id=message_id, role="assistant", delta=f"{count} "))
        yield encode(RunFinishedEvent(thread_id=run.thread_id, run_id=run.run_id))
    finally:
        print("generation ended", flush=True)
