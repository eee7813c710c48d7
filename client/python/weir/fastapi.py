"""Calls Weir with the rights of each request's principal in FastAPI.

    app.add_middleware(weir.fastapi.Middleware, server="https://node1:8420")

    @app.get("/notes/{id}")
    async def read(id: str, store: weir.AsyncClient = Depends(weir.fastapi.store)):
        return await store.object.get(id)
"""

import contextlib
import inspect
from typing import Any, Awaitable, Callable, Dict, Optional

import starlette
from fastapi import APIRouter, Request
from starlette.concurrency import run_in_threadpool
from starlette.requests import HTTPConnection
from starlette.routing import Router
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from . import schema
from .adapter import Access, Guard, Reply, Unauthenticated, preflight_reply
from .async_api import AsyncClient
from .checks import audit_query, authenticated, check_async
from .context import NoClient, Slot

__all__ = ["Middleware", "anonymous", "optional_principal", "principal", "require", "router", "store"]

# Since this version, the path of a scope includes the mount point of the application.
_PATH_HAS_ROOT = tuple(int(part) for part in starlette.__version__.split(".")[:2]) >= (0, 33)


class Middleware:
    """An ASGI middleware with the settings of weir.adapter.Guard. principal and token may be
    coroutine functions. They get a Request without a body, or an HTTPConnection for a WebSocket."""

    def __init__(self, app: ASGIApp, server: Optional[str] = None, **settings: Any):
        self.app = app
        self.guard = Guard(server, **settings)
        self._routes_are_gated = _gate_routes(app)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] not in ("http", "websocket"):
            return await self.app(scope, receive, send)
        scope["weir.guard"] = self.guard
        access = self.guard.access(scope.get("method", ""), _route_path(scope), HTTPConnection(scope).headers)
        if access is Access.PREFLIGHT:
            return await _reply(scope, send, await self._preflight(scope, receive))
        slot, sent = Slot(), ""

        async def record(message: Message) -> None:
            nonlocal sent
            sent = message["type"]
            await send(message)

        try:
            with slot.active():
                if access is not Access.OPEN:
                    client = self.guard.client_for(access, await self._credential(scope), _address(scope))
                    scope["weir.principal"] = await self.guard.verify_async(client)
                    slot.client = client
                await self.app(scope, receive, record)
        except Exception as error:
            refusal = self.guard.refusal(error)
            if refusal is None or sent not in ("", "websocket.accept", "websocket.send"):
                raise
            await _reply(scope, send, refusal, accepted=bool(sent))
        finally:
            slot.client = None

    async def _credential(self, scope: Scope) -> object:
        function = self.guard.credential
        request = Request(scope) if scope["type"] == "http" else HTTPConnection(scope)
        if function is None:
            return ",".join(request.headers.getlist("authorization"))
        found = function(request) if inspect.iscoroutinefunction(function) else await run_in_threadpool(function, request)
        return await found if inspect.isawaitable(found) else found

    async def _preflight(self, scope: Scope, receive: Receive) -> Reply:
        """Let the inner middleware answer a preflight, without the routes."""
        reply = Reply(204, {}, b"")

        async def record(message: Message) -> None:
            nonlocal reply
            if message["type"] == "http.response.start":
                headers = [(name.decode("latin-1"), value.decode("latin-1")) for name, value in message.get("headers", ())]
                reply = preflight_reply(message["status"], headers)

        if self._routes_are_gated:
            with Slot().active(), contextlib.suppress(NoClient):
                await self.app({**scope, "weir.preflight": True}, receive, record)
        return reply


class _Gate:
    """Stands before the routes, and keeps the preflights of closed paths from them."""

    def __init__(self, app: ASGIApp):
        self.app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope.get("weir.preflight"):
            return await _reply(scope, send, Reply(204, {}, b""))
        await self.app(scope, receive, send)


def _gate_routes(middleware: Any) -> bool:
    """Put a _Gate at the end of a chain of middleware, and report whether that end was found. Starlette has no hook there."""
    while not isinstance(middleware, Router) and hasattr(middleware, "app"):
        if isinstance(middleware.app, Router):
            middleware.app = _Gate(middleware.app)
            return True
        middleware = middleware.app
    return False


def _address(scope: Scope) -> Optional[str]:
    return str(scope["client"][0]) if scope.get("client") else None


def _route_path(scope: Scope) -> str:
    """Return the path that the routes match."""
    path: str = scope["path"]
    root = scope.get("root_path", "")
    return path[len(root) :] if _PATH_HAS_ROOT and root and path.startswith(root + "/") else path


async def _reply(scope: Scope, send: Send, reply: Reply, accepted: bool = False) -> None:
    kind = "http.response"
    if scope["type"] == "websocket":
        kind = "websocket.http.response"
        if accepted or kind not in (scope.get("extensions") or {}):
            # 1013 is "try again later", 1008 "policy violation". Before the handshake, the server responds with 403.
            return await send({"type": "websocket.close", "code": 1013 if reply.status in (429, 503) else 1008})
    headers = reply.headers if reply.status == 204 else {**reply.headers, "Content-Length": str(len(reply.body))}
    await send({"type": kind + ".start", "status": reply.status, "headers": [(k.lower().encode(), v.encode("latin-1")) for k, v in headers.items()]})
    await send({"type": kind + ".body", "body": reply.body})


def _guard(connection: HTTPConnection) -> Guard:
    guard: Optional[Guard] = connection.scope.get("weir.guard")
    if guard is None:
        raise RuntimeError("the application has no Weir middleware; call app.add_middleware(weir.fastapi.Middleware, server=...)")
    return guard


async def store(connection: HTTPConnection) -> AsyncClient:
    """A dependency: the client of the request."""
    _guard(connection)
    return AsyncClient.from_client(authenticated())


async def anonymous(connection: HTTPConnection) -> AsyncClient:
    """A dependency for any path: a client without a token that sends the address of the visitor, for example to log in."""
    return AsyncClient.from_client(_guard(connection).anonymous_for(_address(connection.scope)))


async def optional_principal(connection: HTTPConnection) -> Optional[schema.Principal]:
    """A dependency: the principal of the request, or None for an anonymous visitor."""
    _guard(connection)
    found: Optional[schema.Principal] = connection.scope.get("weir.principal")
    return found


async def principal(connection: HTTPConnection) -> schema.Principal:
    """A dependency: the principal of the request. For an anonymous visitor, the response is 401."""
    found = await optional_principal(connection)
    if found is None:
        raise Unauthenticated()
    return found


def require(action: str, object: str = "id") -> Callable[[HTTPConnection], Awaitable[None]]:
    """Return a dependency that responds with 404 or 403 unless the principal may perform the action on
    the object whose ID is in a path parameter: dependencies=[Depends(require("write", object="id"))]."""

    async def dependency(connection: HTTPConnection) -> None:
        _guard(connection)
        await check_async(authenticated(), action, connection.path_params, object)

    return dependency


#: Serves /weir/health and /weir/audit: app.include_router(weir.fastapi.router).
router = APIRouter(prefix="/weir", tags=["weir"])


@router.get("/health")
async def health(request: Request) -> Dict[str, Any]:
    """Report whether a node of the store is ready."""
    return await _guard(request).health_async()


@router.get("/audit", response_model=None)
async def audit(request: Request) -> Any:
    """List the audit entries that the principal can see, with the parameters of audit.entries."""
    client = await store(request)
    with audit_query() as path:
        return await client.call("GET", path, dict(request.query_params))
