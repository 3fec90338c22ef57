"""An AG-UI backend whose responses survive reloads and network changes. To run it: scripts/example agent-fastapi"""

import os
import secrets
from typing import Annotated

from ag_ui.core import RunAgentInput
from agent import run_agent
from fastapi import BackgroundTasks, Depends, FastAPI, Request, Response
from fastapi.responses import FileResponse
from fastapi.staticfiles import StaticFiles
from sse_cluster import AsyncClient
from starlette.middleware.sessions import SessionMiddleware

NODE = os.environ["SSE_NODE"]
PUBLIC_NODE = os.environ.get("SSE_PUBLIC_NODE", NODE)  # the URL that browsers use
events = AsyncClient(NODE, secret=os.environ["JWT_SECRET"])
app = FastAPI()
app.add_middleware(SessionMiddleware, secret_key=os.environ["SESSION_SECRET"])
app.mount("/dist", StaticFiles(directory="dist"))


def current_user(request: Request) -> str:
    """A mock login, in which each browser is a new user."""
    return str(request.session.setdefault("user", secrets.token_hex(8)))


User = Annotated[str, Depends(current_user)]


@app.get("/")
async def page() -> FileResponse:
    return FileResponse("index.html")


@app.get("/session")
async def session(user: User) -> dict[str, str]:
    runs = f"runs/{user}/*"
    return {"node": PUBLIC_NODE, "token": events.token(user, subscribe=[runs], end=[runs])}


@app.post("/agent")
async def agent(run: RunAgentInput, user: User, tasks: BackgroundTasks) -> Response:
    reply = await events.respond(f"runs/{user}/", run_agent(run))
    tasks.add_task(reply.wait)  # a graceful shutdown waits for the response
    return Response(reply.body, reply.status, reply.headers)
