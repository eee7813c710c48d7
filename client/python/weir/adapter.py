"""What the adapters for Django, Flask and FastAPI have in common."""

from __future__ import annotations

import contextlib
import copy
import enum
import json
import logging
import os
import re
from typing import Any, Callable, Container, Dict, Iterable, Iterator, NamedTuple, Optional, Tuple, Union

from . import schema
from .api import Client
from .async_api import AsyncClient
from .errors import Problem, Unreachable
from .options import checked

PROBLEM_TYPE = "application/problem+json"

#: The statuses of problems that the input or the rights of a visitor cause.
PASSED_ON = frozenset({400, 403, 404, 409, 410, 412, 413, 422, 428, 429})

_log = logging.getLogger("weir")


class Unauthenticated(Problem):
    """The request has no valid principal."""

    def __init__(self, anonymous: bool = False) -> None:
        self.anonymous = anonymous
        detail = "the request has no valid credentials; log in, or send a bearer token"
        super().__init__(401, {"type": "/problems/unauthenticated", "title": "Unauthenticated", "code": "unauthenticated", "detail": detail})


class Reply(NamedTuple):
    """A response that an adapter makes in place of the view."""

    status: int
    headers: Dict[str, str]
    body: bytes


class Access(enum.Enum):
    """How an adapter treats a request."""

    OPEN = "the view runs without a client"
    OPTIONAL = "the view runs with the client of the user, or with an anonymous one"
    CLOSED = "the view runs only for a user"
    PREFLIGHT = "the view does not run"


class Guard:
    """The settings of an adapter.

    server: the URLs of the nodes, separated by commas; by default WEIR_SERVER.
    open_paths: paths that need no principal. One that ends with / includes the paths below it.
    optional_paths: paths that get an anonymous client if the request has no credential.
    token: returns the token of a request, or None; by default it is read from Authorization.
    host_key_file: the file with the API key of a host. It selects host mode.
    principal: in host mode, returns the ID of the Weir user for a request, or None.
    timeout, attempts, ssl_context, decimals, wait_for_limits: as for Client."""

    @checked
    def __init__(
        self,
        server: Optional[str] = None,
        *,
        open_paths: Iterable[str] = (),
        optional_paths: Iterable[str] = (),
        token: Optional[Callable[[Any], Any]] = None,
        host_key_file: Union[str, os.PathLike[str], None] = None,
        principal: Optional[Callable[[Any], Any]] = None,
        timeout: float = 35.0,
        attempts: Optional[int] = None,
        ssl_context: Any = None,
        decimals: bool = False,
        wait_for_limits: bool = False,
    ):
        self._open = _paths("open_paths", open_paths)
        self._optional = _paths("optional_paths", optional_paths)
        if (host_key_file is None) != (principal is None):
            raise ValueError("host mode needs both host_key_file and principal; set both, or neither for token mode")
        if principal is not None and not callable(principal):
            raise ValueError("principal must be a function that returns the ID of a user for a request")
        if token is not None and not callable(token):
            raise ValueError("token must be a function that returns the token of a request; an adapter has no token of its own")
        if token is not None and principal is not None:
            raise ValueError("token has no effect in host mode; remove it, or remove host_key_file and principal")
        #: The function of the application that finds the credential of a request: principal or token.
        self.credential = principal or token
        #: The client without a token.
        self.anonymous = Client(
            server, None, timeout=timeout, attempts=attempts, ssl_context=ssl_context, decimals=decimals, wait_for_limits=wait_for_limits
        )
        #: The client with the rights of the host, in host mode.
        self.host = None if host_key_file is None else self.anonymous.with_token(read_key(host_key_file))

    def access(self, method: str, path: str, headers: Container[str]) -> Access:
        """Classify a request by its decoded path. The longest matching entry of the settings decides."""
        open_match, optional_match = _longest_match(self._open, path), _longest_match(self._optional, path)
        if open_match and open_match >= optional_match:
            return Access.OPEN
        if method == "OPTIONS" and "origin" in headers and "access-control-request-method" in headers:
            return Access.PREFLIGHT
        return Access.OPTIONAL if optional_match else Access.CLOSED

    def anonymous_for(self, address: Optional[str]) -> Client:
        """Return the client without a token for a visitor."""
        return self.anonymous._derive(forwarded_for=_forwardable(address))

    def client_for(self, access: Access, credential: object, address: Optional[str]) -> Client:
        """Return the client for the result of the function self.credential, or without one for the header Authorization."""
        if credential is None or credential == "":
            if access is Access.OPTIONAL:
                return self.anonymous_for(address)
            raise Unauthenticated(anonymous=True)
        if not isinstance(credential, str):
            raise Unauthenticated()
        if self.host:
            if not re.fullmatch(r"[!-~]{1,512}", credential):
                raise Unauthenticated()
            return self.host._derive(act_as=credential, forwarded_for=_forwardable(address))
        scheme = "" if self.credential else "bearer +"
        token = re.fullmatch(rf"\s*{scheme}([!-~]{{1,8192}})\s*", credential, re.IGNORECASE | re.ASCII)
        if not token or "," in token[1]:  # servers join repeated headers with commas
            raise Unauthenticated()
        return self.anonymous._derive(token=token[1], forwarded_for=_forwardable(address))

    def verify(self, client: Client) -> Optional[schema.Principal]:
        """Ask the store for the principal of a client. An anonymous client has none."""
        with self._verifying():
            return client.principal.me(admit="objects") if client.token else None

    async def verify_async(self, client: Client) -> Optional[schema.Principal]:
        """Like verify."""
        with self._verifying():
            return await AsyncClient.from_client(client).principal.me(admit="objects") if client.token else None

    @contextlib.contextmanager
    def _verifying(self) -> Iterator[None]:
        try:
            yield
        except Problem as problem:
            if not any(item.get("header") == "X-Act-As" for item in problem.errors) and not (self.host and problem.status == 403):
                raise
            if problem.status == 403:
                raise RuntimeError("the key in host_key_file cannot act for users; use a key with the permission org.host") from problem
            raise Unauthenticated() from problem  # the user is unknown or not active

    def refusal(self, error: BaseException) -> Optional[Reply]:
        """Return the response for an exception, or None if it is an error of the application."""
        if isinstance(error, Unreachable) or isinstance(error, Problem) and error.status in (502, 503, 504):
            _log.warning("store unavailable: %s", error)
            detail = "the store is unavailable; retry later"
            body = {"type": "/problems/dependency-unavailable", "title": "Dependency unavailable", "code": "dependency-unavailable"}
            error = Problem(503, {**body, "detail": detail, "retryable": True})
        elif not isinstance(error, Problem):
            return None
        elif error.status == 401:
            if self.host and not error.anonymous and not isinstance(error, Unauthenticated):
                return None  # the key of the host is rejected, which no login can change
        elif error.status not in PASSED_ON:
            return None
        headers = {"Content-Type": PROBLEM_TYPE, "Cache-Control": "no-store"}
        if error.status == 401:
            headers["WWW-Authenticate"] = "Bearer"
        if error.status in (429, 503):
            headers["Retry-After"] = str(max(1, int(error.retry_after)))
        return Reply(error.status, headers, json.dumps({"retryable": False, **error.members, "status": error.status}).encode())

    def health(self) -> Dict[str, Any]:
        """Return the status of the first node that is ready, or raise Unreachable."""
        with self._probe() as client:
            return {"status": client.call("GET", "/readyz")["status"]}

    async def health_async(self) -> Dict[str, Any]:
        """Like health."""
        with self._probe() as client:
            return {"status": (await AsyncClient.from_client(client).call("GET", "/readyz"))["status"]}

    @contextlib.contextmanager
    def _probe(self) -> Iterator[Client]:
        client = copy.copy(self.anonymous)
        client.attempts, client.timeout = client.server.count(",") + 1, 5.0
        try:
            yield client
        except Problem as problem:
            raise Unreachable(f"no node is ready; the last status was {problem.status}") from problem


def _paths(setting: str, paths: Iterable[str]) -> Tuple[str, ...]:
    entries = tuple(paths)
    if isinstance(paths, str) or not all(entry.startswith("/") for entry in entries):
        raise ValueError(f'{setting} must be a list of paths that begin with /, such as ["/health"]')
    return entries


def _longest_match(entries: Iterable[str], path: str) -> int:
    """Return the length of the longest entry that matches, or 0. A path that could resolve to another one matches none."""
    if re.search(r"/\.\.?([/;]|$)|\\", path):
        return 0
    return max((len(entry) for entry in entries if path == entry or entry.endswith("/") and path.startswith(entry)), default=0)


def _forwardable(address: Optional[str]) -> Optional[str]:
    """Return the address of a peer without its zone, or None for a Unix socket or a test client."""
    match = re.fullmatch(r"([\d.:]{7,21}|[\da-f.\[\]]*:[\da-f.:\[\]]{1,52})(%.*)?", address or "", re.IGNORECASE | re.ASCII)
    return match[1] if match else None


def preflight_reply(status: int, headers: Iterable[Tuple[str, str]]) -> Reply:
    """Reduce the response of the inner middleware to a preflight. It had no credential, so it gets neither content nor the list of routes."""
    kept: Dict[str, str] = {}
    for name, value in headers:
        name = name.lower()
        if name.startswith("access-control-") or name in ("vary", "timing-allow-origin"):
            kept[name] = f"{kept[name]}, {value}" if name in kept else value
    return Reply(204 if status == 404 else status, kept, b"")


def read_key(path: Union[str, os.PathLike[str]]) -> str:
    """Return the API key in a file."""
    with open(path, encoding="utf-8-sig", errors="replace") as file:
        key = file.read(4096).strip()
    if not re.fullmatch(r"[!-~]+", key):
        raise ValueError(f"{os.fspath(path)} must contain one API key in UTF-8 and nothing else")
    return key
