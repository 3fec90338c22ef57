"""A Django view whose generator uses the database after its request has ended."""

import json
import os
import subprocess
import sys

import pytest

# Django's settings are global, so the project runs in a process of its own.
PROJECT = r"""
import asyncio, json, sys, threading
import httpx
from asgiref.sync import sync_to_async
from django.conf import settings
from django.core.asgi import get_asgi_application
from django.db import connection, connections
from django.http import HttpResponse, StreamingHttpResponse
from django.urls import path
from sse_cluster import AsyncClient

events, has_replied, replies, used = AsyncClient(sys.argv[1]), asyncio.Event(), [], []

def query():
    used.append((connections["default"], threading.current_thread()))
    return connection.cursor().execute("SELECT 7")

async def generate():
    if sys.argv[2] == "after":
        await has_replied.wait()
    cursor = await sync_to_async(query)()
    await has_replied.wait()
    yield "data: %d\n\n" % await sync_to_async(cursor.fetchone)()  # QuerySet.aiterator() works this way

async def view(request):
    reply = await events.respond("runs/", StreamingHttpResponse(generate()))
    replies.append(reply)
    return HttpResponse(reply.body, status=reply.status, headers=reply.headers)

async def main():
    async with events, httpx.AsyncClient(transport=httpx.ASGITransport(get_asgi_application())) as page:
        await page.get("http://127.0.0.1/")
        has_replied.set()
        await replies[0].wait()
        data = [event.data async for event in events.subscribe(replies[0].channel)]
    [(database, thread)] = used
    print(json.dumps({"data": data, "connected": bool(database.connection), "running": thread.is_alive()}))

urlpatterns = [path("", view)]
databases = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": sys.argv[3]}}
settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], DATABASES=databases)
asyncio.run(main())
"""


@pytest.mark.parametrize("connects", ["before", "after"])
def test_a_database_connection_outlives_the_request_and_closes_with_the_run(sse_node, tmp_path, connects):
    command = [sys.executable, "-c", PROJECT, sse_node, connects, tmp_path / "database"]
    output = subprocess.check_output(command, env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}, timeout=120)
    assert json.loads(output) == {"data": ["7", "[DONE]"], "connected": False, "running": False}
