"""What the adapters for Django, Flask and FastAPI have in common."""

from __future__ import annotations

import asyncio
import copy
import json
import logging
import os
import re
from typing import Any, AsyncIterable, AsyncIterator, Callable, Dict, Iterable, Mapping, NamedTuple, Optional, TypeVar, Union

from . import schema
from .api import Client
from .context import NoClient, Slot, current
from .errors import Problem, Unreachable

T = TypeVar("T")

PROBLEM_TYPE = "application/problem+json"

_log = logging.getLogger("weir")


class Unauthenticated(Problem):
    """The request has no valid principal."""

    def __init__(self) -> None:
        detail = "the request has no valid credentials; log in, or send a bearer token"
        super().__init__(401, {"type": "/problems/unauthenticated", "title": "Unauthenticated", "code": "unauthenticated", "detail": detail})


class Refusal(NamedTuple):
    """A response with a problem document."""

    status: int
    headers: Dict[str, str]
    body: bytes


class Guard:
    """The settings of an adapter.

    server: the URLs of the nodes, separated by commas; by default WEIR_SERVER.
    open_paths: paths that need no principal. One that ends with / includes the paths below it.
    host_key_file: the file with the API key of a host. It selects host mode.
    principal: in host mode, returns the ID of the Weir user for a request, or None.
    timeout, attempts, ssl_context: as for Client."""

    def __init__(
        self,
        server: Optional[str] = None,
        *,
        open_paths: Iterable[str] = (),
        host_key_file: Union[str, os.PathLike[str], None] = None,
        principal: Optional[Callable[[Any], Any]] = None,
        timeout: float = 35.0,
        attempts: Optional[int] = None,
        ssl_context: Any = None,
    ):
        self._open = tuple(open_paths)
        if isinstance(open_paths, str) or not all(path.startswith("/") for path in self._open):
            raise ValueError('open_paths must be a list of paths that begin with /, such as ["/health"]')
        if (host_key_file is None) != (principal is None):
            raise ValueError("host mode needs both host_key_file and principal; set both, or neither for token mode")
        if principal is not None and not callable(principal):
            raise ValueError("principal must be a function that returns the ID of a user for a request")
        self.principal = principal
        #: The client without a token.
        self.anonymous = Client(server, None, timeout=timeout, attempts=attempts, ssl_context=ssl_context)
        #: The client with the rights of the host, in host mode.
        self.host = None if host_key_file is None else self.anonymous.with_token(read_key(host_key_file))

    def is_open(self, path: str) -> bool:
        """Report whether a decoded path is open. A path that could resolve to another one never is."""
        if re.search(r"/\.\.?([/;]|$)|\\", path):
            return False
        return any(path == entry or entry.endswith("/") and path.startswith(entry) for entry in self._open)

    def client_for(self, authorization: Optional[str], user: object) -> Client:
        """Return the client for the header Authorization, or in host mode for the result of principal."""
        if self.host is None:
            bearer = re.fullmatch(r"\s*bearer +([!-~]+)\s*", authorization or "", re.IGNORECASE | re.ASCII)
            if bearer and "," not in bearer[1]:  # servers join repeated headers with commas
                return self.anonymous.with_token(bearer[1])
        elif isinstance(user, str) and re.fullmatch(r"[!-~]{1,512}", user):
            return self.host.acting_as(user)
        raise Unauthenticated()

    def verify(self, client: Client) -> schema.Principal:
        """Ask the store for the principal of a client."""
        try:
            return client.principal.me()
        except Problem as problem:
            if not any(item.get("header") == "X-Act-As" for item in problem.errors) and not (self.host and problem.status == 403):
                raise
            if problem.status == 403:
                raise RuntimeError("the key in host_key_file cannot act for users; use a key with the permission org.host") from problem
            raise Unauthenticated() from problem  # the user is unknown or not active

    def refusal(self, error: BaseException) -> Optional[Refusal]:
        """Return the response for an exception, or None if it is an error of the application."""
        if isinstance(error, Unreachable) or isinstance(error, Problem) and error.status in (502, 503, 504):
            _log.warning("store unavailable: %s", error)
            detail = "the store is unavailable; retry later"
            body = {"type": "/problems/dependency-unavailable", "title": "Dependency unavailable", "code": "dependency-unavailable"}
            error = Problem(503, {**body, "detail": detail, "retryable": True})
        elif not isinstance(error, Problem):
            return None
        elif error.status == 401:
            if self.host and not isinstance(error, Unauthenticated):
                return None  # the key of the host is rejected, which no login can change
        elif error.status not in (403, 404, 409, 422, 429):
            return None
        headers = {"Content-Type": PROBLEM_TYPE, "Cache-Control": "no-store"}
        if error.status == 401:
            headers["WWW-Authenticate"] = "Bearer"
        if error.status in (429, 503):
            headers["Retry-After"] = str(max(1, int(error.retry_after)))
        return Refusal(error.status, headers, json.dumps({"retryable": False, **error.members, "status": error.status}).encode())

    def health(self) -> Dict[str, Any]:
        """Return the status of the first node that is ready, or raise Unreachable."""
        client = copy.copy(self.anonymous)
        client.attempts, client.timeout = client.server.count(",") + 1, 5.0
        try:
            return {"status": client.call("GET", "/readyz")["status"]}
        except Problem as problem:
            raise Unreachable(f"no node is ready; the last status was {problem.status}") from problem

    async def run(self, function: Callable[..., T], *args: Any) -> T:
        """Run a function that calls the store in the threads of AsyncClient."""
        return await asyncio.get_running_loop().run_in_executor(self.anonymous._pool.executor(), function, *args)


def read_key(path: Union[str, os.PathLike[str]]) -> str:
    """Return the API key in a file."""
    with open(path, encoding="utf-8-sig", errors="replace") as file:
        key = file.read(4096).strip()
    if not re.fullmatch(r"[!-~]+", key):
        raise ValueError(f"{os.fspath(path)} must contain one API key in UTF-8 and nothing else")
    return key


def authenticated() -> Client:
    """Return the client of the request. On an open path, the response is 401."""
    try:
        return current()
    except NoClient as error:
        raise Unauthenticated() from error


def check(client: Client, action: str, parameters: Mapping[str, Any], name: str) -> None:
    """Raise Problem unless the client may perform an action on the object that a path parameter names."""
    if name not in parameters:
        raise LookupError(f"the route has no path parameter {name}; name one in require(object=...)")
    id = str(parameters[name])
    try:
        if client.access.check(action=action, object_id=id)["allowed"]:
            return
    except Problem as problem:
        if any(item.get("pointer") == "/action" for item in problem.errors):
            raise ValueError(f"require has an unknown action: {problem.detail}") from problem
        if problem.status not in (400, 422):
            raise
        detail = "there is nothing here that you can see; check the id and the key you use"
        raise Problem(404, {"type": "/problems/not-found", "title": "Not found", "code": "not-found", "detail": detail}) from problem
    client.object.get(id)  # raises the 404 of the store unless the principal may know that the object exists
    detail = "you may not do this with the object; ask its owner"
    raise Problem(403, {"type": "/problems/permission-denied", "title": "Permission denied", "code": "permission-denied", "detail": detail})


def audit_page(client: Client, query: Mapping[str, str]) -> Any:
    """Return the page of audit.entries that the query parameters of a request select."""
    try:
        return client.call("GET", "/v1/audit/entries", dict(query))
    except Problem as problem:
        if problem.status != 400:
            raise
        raise Problem(422, problem.members) from problem  # the parameters come from the request


class Body:
    """The body of a streamed response. The client is set while a chunk is produced, and is removed at the end."""

    def __init__(self, slot: Slot, chunks: Iterable[bytes]):
        self._slot, self._chunks = slot, chunks
        with slot.active():
            self._iterator = iter(chunks)

    def __iter__(self) -> Body:
        return self

    def __next__(self) -> bytes:
        with self._slot.active():
            return next(self._iterator)

    def close(self) -> None:
        try:
            with self._slot.active():
                getattr(self._chunks, "close", lambda: None)()
        finally:
            self._slot.client = None


async def async_body(slot: Slot, chunks: AsyncIterable[bytes]) -> AsyncIterator[bytes]:
    """Like Body, for an asynchronous iterator."""
    iterator = chunks.__aiter__()
    try:
        while True:
            with slot.active():
                chunk = await iterator.__anext__()
            yield chunk
    except StopAsyncIteration:
        return
    finally:
        slot.client = None
