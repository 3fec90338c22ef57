"""The FastAPI, Starlette, sse-starlette and Django routes of compare.mjs, in one ASGI application."""

import json
import os
from typing import Annotated

import httpx
import sse_starlette
from asgiref.sync import sync_to_async
from django.conf import settings
from django.core.asgi import get_asgi_application
from django.http import HttpResponse, JsonResponse, StreamingHttpResponse
from django.urls import path
from fastapi import Depends, FastAPI, HTTPException, Response
from fastapi.responses import StreamingResponse
from fastapi.sse import EventSourceResponse, ServerSentEvent
from sse_cluster import AsyncClient
from starlette.background import BackgroundTask

app = FastAPI()
events = AsyncClient(os.environ["NODE_URL"])
model = httpx.AsyncClient(base_url=os.environ["MODEL_URL"], timeout=None, headers={"connection": "close"})


async def call_model(body):
    return await model.send(model.build_request("POST", "/", json=body), stream=True)


async def chunks_of(upstream):
    async for line in upstream.aiter_lines():
        if line.startswith("data: {"):
            yield json.loads(line.removeprefix("data: "))


async def completion(body: dict):
    upstream = await call_model(body)
    if upstream.is_error:
        raise HTTPException(upstream.status_code, headers={"Retry-After": upstream.headers["retry-after"]})
    return chunks_of(upstream)


Completion = Annotated[object, Depends(completion)]


async def serve(mode, response):
    if mode == "direct":
        return response
    reply = await events.respond("runs/", response)
    return Response(reply.body, reply.status, reply.headers, background=BackgroundTask(reply.wait))


@app.post("/fastapi/direct/chat/completions", response_class=EventSourceResponse)
async def fastapi_chat(chunks: Completion):
    yield ServerSentEvent(comment="thinking")
    yield await anext(chunks)
    async for chunk in chunks:
        yield ServerSentEvent(data=chunk, event="token", id="7")
    yield ServerSentEvent(raw_data="[DONE]")


@app.post("/fastapi/resumable/chat/completions")
async def fastapi_resumable_chat(chunks: Completion):
    return await serve("resumable", EventSourceResponse(fastapi_chat(chunks)))


@app.post("/starlette/{mode}/chat/completions")
async def starlette_chat(mode: str, body: dict):
    upstream = await call_model(body)
    headers = {name: value for name, value in upstream.headers.items() if name in ("content-type", "retry-after")}
    closing = BackgroundTask(upstream.aclose)
    response = StreamingResponse(upstream.aiter_bytes(), upstream.status_code, headers, background=closing)
    return await serve(mode, response)


@app.post("/sse-starlette/{mode}/chat/completions")
async def sse_starlette_chat(mode: str, chunks: Completion):
    async def generate():
        yield {"data": json.dumps(await anext(chunks))}
        yield {"event": "token", "retry": 1000, "data": json.dumps(await anext(chunks), indent=2)}
        async for chunk in chunks:
            yield sse_starlette.JSONServerSentEvent(chunk, event="token")
        yield "[DONE]"

    return await serve(mode, sse_starlette.EventSourceResponse(generate()))


async def django_chat(request):
    upstream = await call_model(json.loads(request.body))
    if upstream.is_error:
        return JsonResponse({}, status=upstream.status_code, headers={"Retry-After": upstream.headers["retry-after"]})

    async def generate():
        async for chunk in chunks_of(upstream):
            yield f"data: {await sync_to_async(json.dumps)(chunk)}\n\n"  # the ORM's async methods work this way

    return StreamingHttpResponse(generate(), content_type="text/event-stream")


async def django_resumable_chat(request):
    reply = await events.respond("runs/", await django_chat(request))
    return HttpResponse(reply.body, status=reply.status, headers=reply.headers)


def synchronous_middleware(get_response):
    return lambda request: get_response(request)


urlpatterns = [path("direct/chat/completions", django_chat), path("resumable/chat/completions", django_resumable_chat)]
settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], MIDDLEWARE=[f"{__name__}.synchronous_middleware"])
app.mount("/django", get_asgi_application())
