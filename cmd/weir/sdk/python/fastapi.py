"""Calls Weir with the rights of each request's principal in FastAPI.

    app.add_middleware(weir.fastapi.Middleware, server="https://node1:8420")

    @app.get("/notes/{id}")
    async def read(id: str, store: weir.AsyncClient = Depends(weir.fastapi.store)):
        return await store.object.get(id)
"""

import inspect
from typing import Any, Awaitable, Callable, Dict, Optional

import starlette
from fastapi import APIRouter, Request
from starlette.concurrency import run_in_threadpool
from starlette.requests import HTTPConnection
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from . import schema
from .adapter import Guard, Refusal, Unauthenticated, audit_page, authenticated, check
from .async_api import AsyncClient
from .context import Slot

__all__ = ["Middleware", "principal", "require", "router", "store"]

# Since this version, the path of a scope includes the mount point of the application.
_PATH_HAS_ROOT = tuple(int(part) for part in starlette.__version__.split(".")[:2]) >= (0, 33)


class Middleware:
    """An ASGI middleware with the settings of weir.adapter.Guard. principal may be a coroutine
    function. It gets a Request without a body, or an HTTPConnection for a WebSocket."""

    def __init__(self, app: ASGIApp, server: Optional[str] = None, **settings: Any):
        self.app = app
        self.guard = Guard(server, **settings)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] not in ("http", "websocket"):
            return await self.app(scope, receive, send)
        scope["weir.guard"] = self.guard
        slot, sent = Slot(), ""

        async def record(message: Message) -> None:
            nonlocal sent
            sent = message["type"]
            await send(message)

        try:
            with slot.active():
                if not self.guard.is_open(_route_path(scope)):
                    client = self.guard.client_for(",".join(HTTPConnection(scope).headers.getlist("authorization")), await self._user(scope))
                    scope["weir.principal"] = await self.guard.run(self.guard.verify, client)
                    slot.client = client
                await self.app(scope, receive, record)
        except Exception as error:
            refusal = self.guard.refusal(error)
            if refusal is None or sent not in ("", "websocket.accept", "websocket.send"):
                raise
            await _refuse(scope, send, refusal, accepted=bool(sent))
        finally:
            slot.client = None

    async def _user(self, scope: Scope) -> object:
        function = self.guard.principal
        if function is None:
            return None
        request = Request(scope) if scope["type"] == "http" else HTTPConnection(scope)
        user = function(request) if inspect.iscoroutinefunction(function) else await run_in_threadpool(function, request)
        return await user if inspect.isawaitable(user) else user


def _route_path(scope: Scope) -> str:
    """Return the path that the routes match."""
    path: str = scope["path"]
    root = scope.get("root_path", "")
    return path[len(root) :] if _PATH_HAS_ROOT and root and path.startswith(root + "/") else path


async def _refuse(scope: Scope, send: Send, refusal: Refusal, accepted: bool) -> None:
    kind = "http.response"
    if scope["type"] == "websocket":
        kind = "websocket.http.response"
        if accepted or kind not in (scope.get("extensions") or {}):
            # 1013 is "try again later", 1008 "policy violation". Before the handshake, the server responds with 403.
            return await send({"type": "websocket.close", "code": 1013 if refusal.status in (429, 503) else 1008})
    headers = {**refusal.headers, "Content-Length": str(len(refusal.body))}
    await send({"type": kind + ".start", "status": refusal.status, "headers": [(k.lower().encode(), v.encode()) for k, v in headers.items()]})
    await send({"type": kind + ".body", "body": refusal.body})


def _guard(connection: HTTPConnection) -> Guard:
    guard: Optional[Guard] = connection.scope.get("weir.guard")
    if guard is None:
        raise RuntimeError("the application has no Weir middleware; call app.add_middleware(weir.fastapi.Middleware, server=...)")
    return guard


async def store(connection: HTTPConnection) -> AsyncClient:
    """A dependency: the client of the request."""
    _guard(connection)
    return AsyncClient.from_client(authenticated())


async def principal(connection: HTTPConnection) -> schema.Principal:
    """A dependency: the principal of the request."""
    _guard(connection)
    found: Optional[schema.Principal] = connection.scope.get("weir.principal")
    if found is None:
        raise Unauthenticated()
    return found


def require(action: str, object: str = "id") -> Callable[[HTTPConnection], Awaitable[None]]:
    """Return a dependency that responds with 404 or 403 unless the principal may perform the action on
    the object whose ID is in a path parameter: dependencies=[Depends(require("write", object="id"))]."""

    async def dependency(connection: HTTPConnection) -> None:
        await _guard(connection).run(check, authenticated(), action, connection.path_params, object)

    return dependency


#: Serves /weir/health and /weir/audit: app.include_router(weir.fastapi.router).
router = APIRouter(prefix="/weir", tags=["weir"])


@router.get("/health")
async def health(request: Request) -> Dict[str, Any]:
    """Report whether a node of the store is ready."""
    guard = _guard(request)
    return await guard.run(guard.health)


@router.get("/audit", response_model=None)
async def audit(request: Request) -> Any:
    """List the audit entries that the principal can see, with the parameters of audit.entries."""
    return await _guard(request).run(audit_page, authenticated(), request.query_params)
