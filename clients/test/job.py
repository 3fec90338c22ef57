"""job.py sync|async FILE: does one call of the library, as scenes.mjs describes it, and prints what happens."""

import asyncio
import dataclasses
import json
import re
import sys
from pathlib import Path
from urllib.request import urlopen

from sse_cluster import AsyncClient, Client


class RangeError(Exception):
    pass


def say(**what):
    print(json.dumps(what, default=dataclasses.asdict), flush=True)


def snake(name):
    return re.sub("[A-Z]", lambda letter: "_" + letter[0].lower(), name)


def next_piece(url):
    with urlopen(url) as answer:
        step = json.load(answer)
    match step:
        case {"done": True}:
            return ...
        case {"value": {"fails": why}}:
            raise RangeError(why)
        case {"value": {"bytes": numbers}}:
            return bytes(numbers)
    return step["value"]


def pieces_from(url):
    try:
        yield from iter(lambda: next_piece(url), ...)
    finally:
        say(closed=True)


async def async_pieces_from(url):
    try:
        while (piece := await asyncio.to_thread(next_piece, url)) is not ...:
            yield piece
    finally:
        say(closed=True)


def call(client, job, source_of):
    source = [source_of(job["source"])] if "source" in job else []
    options = {snake(name): value for name, value in job["options"].items()}
    return getattr(client, snake(job["method"]))(*job["args"], *source, **options)


def run_sync(job):
    with Client(job["nodes"], **job["settings"]) as client:
        result = call(client, job, pieces_from)
        if job["method"] != "subscribe":
            return result
        for event in result:
            say(event=event)


async def run_async(job):
    async with AsyncClient(job["nodes"], **job["settings"]) as client:
        result = call(client, job, async_pieces_from)
        if job["method"] != "subscribe":
            return result if job["method"] == "token" else await result
        async for event in result:
            say(event=event)


try:
    job = json.loads(Path(sys.argv[2]).read_bytes())
    say(result=run_sync(job) if sys.argv[1] == "sync" else asyncio.new_event_loop().run_until_complete(run_async(job)))
except Exception as error:
    results = ["id" if isinstance(each, str) else type(each).__name__ for each in getattr(error, "results", [])]
    fields = {name: getattr(error, name, None) for name in ("status", "code")}
    say(error={"name": type(error).__name__, "message": str(error), **fields, "results": results})
