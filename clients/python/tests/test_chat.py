"""The result of `write_answer` when the next prompt replaces its run."""

import asyncio

import httpx
import pytest
from sse_cluster import AsyncClient
from sse_cluster._upload import Upload
from sse_cluster.chat import write_answer, write_answer_async

REQUEST = {"messages": [{"id": "q", "role": "user", "parts": []}]}


@pytest.fixture(params=["blocking", "async"])
def respond(request, sse_node, client, channel):
    async def respond_async():
        async with AsyncClient(sse_node) as events:
            return await write_answer_async(events, channel, REQUEST, ["één"])

    if request.param == "async":
        return lambda: asyncio.run(respond_async())
    return lambda: write_answer(client, channel, REQUEST, ["één"])


@pytest.mark.parametrize(("step", "expected"), [("complete", "done"), ("append", "stopped")])
def test_a_replaced_response_is_done_only_if_all_of_it_was_stored(
    respond, sse_node, channel, monkeypatch, step, expected
):
    original = getattr(Upload, step)
    statuses = []

    def replace_first(upload, *arguments):
        if upload.is_open and not statuses:
            url = f"{sse_node}/publish/{channel}?new=true"
            statuses.append(httpx.put(url, content="next", trust_env=False).status_code)
        return original(upload, *arguments)

    monkeypatch.setattr(Upload, step, replace_first)
    assert respond() == expected
    assert statuses == [200]
