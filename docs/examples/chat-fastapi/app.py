"""A chat whose responses survive reloads and node restarts. To run it: scripts/example chat-fastapi"""

import os
import secrets
from collections import defaultdict
from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Annotated

from fastapi import BackgroundTasks, Body, Depends, FastAPI, HTTPException, Request
from fastapi.responses import FileResponse
from model import model_tokens
from sse_cluster import AsyncClient, Stopped
from starlette.middleware.sessions import SessionMiddleware

NODE = os.environ["SSE_NODE"]
events = AsyncClient(NODE, secret=os.environ["JWT_SECRET"])
app = FastAPI()
app.add_middleware(SessionMiddleware, secret_key=os.environ["SESSION_SECRET"])


@dataclass
class Turn:
    id: str
    prompt: str
    response: str = ""
    ended: str | None = None


chats: defaultdict[str, list[Turn]] = defaultdict(list)  # replace with your database


def signed_in(request: Request) -> str:
    if "user" not in request.session:
        raise HTTPException(401)
    return str(request.session["user"])


User = Annotated[str, Depends(signed_in)]


@app.get("/")
async def page() -> FileResponse:
    return FileResponse("index.html")


@app.post("/login")
async def login(request: Request, text: Annotated[str, Body(embed=True, pattern="^[a-zA-Z]{1,32}$")]) -> None:
    request.session["user"] = text  # a mock login that accepts any name


@app.get("/chat")
async def chat(user: User) -> dict[str, object]:
    token = events.token(user, subscribe=[f"chat/{user}", f"chat/{user}/*"], end=[f"chat/{user}/*"])
    return {"node": NODE, "user": user, "token": token, "turns": chats[user]}


@app.post("/prompt")
async def prompt(user: User, text: Annotated[str, Body(embed=True)], tasks: BackgroundTasks) -> None:
    turn = Turn(secrets.token_hex(8), text)
    chats[user].append(turn)
    await events.publish(f"chat/{user}", vars(turn))
    tasks.add_task(respond, f"chat/{user}/{turn.id}", turn)


async def respond(channel: str, turn: Turn) -> None:
    async def saved_tokens() -> AsyncIterator[str]:
        async for token in model_tokens(turn.prompt):
            turn.response += token
            yield token

    try:
        await events.write(channel, saved_tokens(), run=turn.id)
        turn.ended = "done"
    except Stopped:
        turn.ended = "stopped"
    finally:
        turn.ended = turn.ended or "lost"
