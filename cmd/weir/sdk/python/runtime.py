"""The part of the client that is the same for all operations: options, derived clients and the
encoding of calls."""

from __future__ import annotations

import datetime
import decimal
import json
import os
import urllib.parse
import uuid
from typing import Any, Callable, Dict, Iterator, Mapping, Optional, Type, TypeVar, Union

from .errors import Problem, Unreachable
from .pool import Pool, split_servers
from .request import Request
from .stream import Stream
from .upload import UploadBody

__all__ = ["OMIT", "Base", "Body", "Connection", "Members", "Problem", "Unreachable", "pages", "quote", "result"]

#: Stands for a value that is not given; None is sent as null.
OMIT: Any = type("Omit", (), {"__repr__": lambda self: "OMIT", "__bool__": lambda self: False})()

Self = TypeVar("Self", bound="Base")
Members = Optional[Mapping[str, Any]]
Body = Union[Members, UploadBody]


class Base:
    """The options of a client.

    server is the URL of a node, or several separated by commas. Only without it are WEIR_SERVER
    and WEIR_TOKEN read. act_as is the user for whom a host calls. org is the ID of the
    organization that all calls are about, or "none" for things without one. timeout limits each
    attempt, in seconds. A call has 10 attempts by default, or 5 with one server."""

    def __init__(
        self,
        server: Optional[str] = None,
        token: Optional[str] = OMIT,
        *,
        act_as: Optional[str] = None,
        org: Optional[str] = None,
        timeout: float = 35.0,
        attempts: Optional[int] = None,
        ssl_context: Any = None,
    ):
        if server is None:
            server = os.environ.get("WEIR_SERVER")
            if not server:
                raise ValueError("no server was given; pass its URL, or set WEIR_SERVER")
            if token is OMIT:
                token = os.environ.get("WEIR_TOKEN")
        servers = split_servers(server)
        self.server = ",".join(servers)
        self.token = None if token is OMIT else token
        self.act_as = act_as
        #: The option org; the attribute org has the operations on organizations.
        self.org_id = org
        self._context()
        self.timeout = timeout
        self.attempts = (10 if len(servers) > 1 else 5) if attempts is None else max(1, attempts)
        self._at: Optional[str] = None
        self._pool = Pool(ssl_context)
        self._bind()

    @classmethod
    def from_client(cls: Type[Self], client: Base) -> Self:
        """Return a client of this class with the options and connections of another:
        AsyncClient.from_client(store)."""
        new = cls.__new__(cls)
        vars(new).update(vars(client))
        new._bind()
        return new

    def acting_as(self: Self, user: str) -> Self:
        """Return a client that acts for a user. The token must belong to a host."""
        return self._derive(act_as=_required("user", user))

    def with_token(self: Self, token: str) -> Self:
        """Return a client with another token, which acts for no user."""
        return self._derive(token=_required("token", token), act_as=None)

    def in_org(self: Self, org: str) -> Self:
        """Return a client whose calls are about one organization, or "none" for things without one."""
        return self._derive(org_id=_required("org", org))

    def at(self: Self, revision_or_time: Union[int, str, datetime.datetime]) -> Self:
        """Return a client that reads an earlier state, with current permissions. Its commands fail."""
        at: object = revision_or_time
        if isinstance(at, datetime.datetime):
            at = at.astimezone(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
        elif type(at) is int and at > 0:
            at = str(at)
        return self._derive(_at=_required("the revision or time", at))

    @property
    def revision(self) -> int:
        """The newest revision in any response."""
        return self._pool.revision

    @revision.setter
    def revision(self, value: int) -> None:
        self._pool.revision = value

    @property
    def incarnation(self) -> Optional[str]:
        """The incarnation of the cluster in which versions were read. After a restore from a
        backup, the next change that names a version is rejected, and the new one is used."""
        return self._pool.incarnation

    @incarnation.setter
    def incarnation(self, value: Optional[str]) -> None:
        self._pool.incarnation = value

    def close(self) -> None:
        """Close the idle connections. A later call opens a new one."""
        self._pool.close()

    def _bind(self) -> None:
        """Create the attributes that have the operations."""

    def _derive(self: Self, **changes: Optional[str]) -> Self:
        derived = self.from_client(self)
        vars(derived).update(changes)
        return derived

    def __copy__(self: Self) -> Self:
        """The operations of a plain copy would keep the token and the user of the original."""
        return self._derive()

    def _context(self) -> Dict[str, str]:
        """Return the headers for act_as and org. To ignore an empty value would give the
        call more rights than intended."""
        headers = {}
        for option, name, value in (("act_as", "X-Act-As", self.act_as), ("org", "Weir-Org", self.org_id)):
            if value is None:
                continue
            if not value or not str(value).strip():
                raise ValueError(f"{option} is empty; pass an ID, or None")
            headers[name] = value
        return headers

    def _request(self, method: str, path: str, query: Members, body: Body = None, headers: Members = None, key: Any = None) -> Request:
        given = {k: _text(v) for k, v in (query or {}).items() if v is not OMIT and v is not None}
        if self._at and path.startswith("/v1/"):
            given.setdefault("at", self._at)
        target = path + ("?" + urllib.parse.urlencode(given) if given else "")
        sent = {k: json.dumps(v) if isinstance(v, dict) else str(v) for k, v in (headers or {}).items() if v is not OMIT and v is not None}
        data: Union[bytes, UploadBody, None] = None
        if isinstance(body, UploadBody):
            data, body = body, None
            if data.size is not None:
                sent["Content-Length"] = str(data.size)
        elif body is not None:
            data = _encode({k: v for k, v in body.items() if v is not OMIT})
            sent["Content-Type"] = "application/json"
        if key is OMIT or key is None and method not in ("GET", "HEAD"):
            key = next((v for k, v in sent.items() if k.lower() == "idempotency-key"), None) or str(uuid.uuid4())
        if key is not None:
            sent = {k: v for k, v in sent.items() if k.lower() != "idempotency-key"}
            sent["Idempotency-Key"] = key = str(key)
        if self.token and self.token.strip():
            sent["Authorization"] = "Bearer " + self.token.strip()
        sent.update(self._context())
        versioned = any(isinstance((body or {}).get(name), int) for name in ("version", "entry_version"))
        if self.incarnation and (versioned or "If-Match" in sent):
            sent["Weir-Incarnation"] = self.incarnation
        _check(sent)
        return Request(self._pool, split_servers(self.server), max(1, self.attempts), self.timeout, method, target, sent, data, key)


class Connection(Base):
    """Calls the nodes of one cluster. It is safe for threads and after a fork."""

    def call(self, method: str, path: str, query: Members = None, body: Body = None, headers: Members = None, key: Any = None, raw: bool = False) -> Any:
        """Make a call and return the content of the response: JSON, bytes, or None. Members that
        are OMIT are left out. key is an idempotency key, by default a random one. With raw, the
        result is always bytes."""
        return result(self._request(method, path, query, body, headers, key), raw)

    def follow(self, path: str, query: Members = None) -> Stream[Any]:
        """Open a stream of server-sent events."""
        return Stream[Any](self._request("GET", path, query)).open()

    def __enter__(self: Self) -> Self:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()


def result(request: Request, raw: bool = False) -> Any:
    """Send a request and decode the response."""
    response, content = request.fetch()
    if raw:
        return content
    if not content:
        return None
    return json.loads(content) if response.headers.get_content_type() == "application/json" else content


def _encode(body: Mapping[str, Any]) -> bytes:
    """Return JSON in which a Decimal is a number with all of its digits."""
    marker = ""

    def mark(value: object) -> str:
        nonlocal marker
        if not isinstance(value, decimal.Decimal) or not value.is_finite():
            raise TypeError(f"Object of type {type(value).__name__} is not JSON serializable")
        marker = marker or uuid.uuid4().hex  # the module json cannot write the text of a number itself
        return f"{marker}{value}{marker}"

    text = json.dumps(body, default=mark)
    if marker:
        text = text.replace(f'"{marker}', "").replace(f'{marker}"', "")
    return text.encode()


def _required(name: str, value: object) -> str:
    if not isinstance(value, str) or not value.strip():
        raise ValueError(f"{name} is empty or has the wrong type; a derived client needs a value")
    return value


def _check(headers: Mapping[str, str]) -> None:
    """Reject values that HTTP cannot carry. The errors of the standard library contain the
    value, which may be a token."""
    for name, value in headers.items():
        if name == "Authorization" and not all("!" <= c <= "~" for c in value[len("Bearer ") :]):
            detail = "the token is malformed and was not sent: it has white space or characters that are not ASCII"
            raise Problem(401, {"code": "unauthenticated", "detail": detail})
        if not all(" " <= c <= "\xff" for c in value):
            detail = f"the call was not sent: {name} has line ends or other characters that no header can have"
            raise Problem(400, {"code": "malformed-request", "detail": detail})


def _text(value: Any) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def quote(value: Any) -> str:
    """Return a value as one segment of a path."""
    return urllib.parse.quote(str(value), safe="")


def pages(call: Callable[..., Any], *args: Any, **arguments: Any) -> Iterator[Any]:
    """Iterate over all items of a list, page by page:
    for note in pages(store.object.list, type="note"): ..."""
    while True:
        page = call(*args, **arguments)
        yield from page["items"]
        if not page.get("has_more"):
            return
        arguments["cursor"] = page["next_cursor"]
        arguments.pop("offset", None)  # the cursor continues after the skipped items
