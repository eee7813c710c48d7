"""The part of the client that is the same for all operations: options, derived clients and the
encoding of calls."""

from __future__ import annotations

import datetime
import functools
import json
import logging
import os
import re
import urllib.parse
import uuid
from typing import Any, Callable, Dict, Iterator, List, Mapping, Optional, Sequence, Type, TypeVar, Union

from .errors import Problem, Unreachable
from .options import checked
from .pool import Incarnation, Pool, split_servers
from .request import Request, Response
from .schema import GuardFinding
from .stream import Stream
from .upload import UploadBody
from .values import decode, encode, quote, text

__all__ = ["OMIT", "Base", "Body", "Connection", "Members", "Problem", "Unreachable", "pages", "quote"]

#: Stands for a value that is not given; None is sent as null.
OMIT: Any = type("Omit", (), {"__repr__": lambda self: "OMIT", "__bool__": lambda self: False})()

Self = TypeVar("Self", bound="Base")
Members = Optional[Mapping[str, Any]]
Body = Union[Members, UploadBody]
FindingsHandler = Callable[[List[GuardFinding]], object]

_log = logging.getLogger("weir")


class Base:
    """The options of a client.

    server is the URL of a node, or several separated by commas. Only without it are WEIR_SERVER
    and WEIR_TOKEN read. act_as is the user for whom a host calls. org is the ID of the
    organization that all calls are about, or "none" for things without one. timeout limits each
    attempt, in seconds. A call has 10 attempts by default, or 5 with one server.

    With wait_for_limits=False, a rate limit raises Problem at once. With decimals, numbers with a
    fraction or an exponent are read as Decimal. forwarded_for is the IP address of the visitor for
    whom a server calls; nodes use it if that server is one of their --trusted-proxies."""

    # The defaults for clients that an earlier release has pickled.
    wait_for_limits = True
    decimals = False
    forwarded_for: Optional[str] = None
    #: The branch of a client that in_branch has returned.
    branch_id: Optional[str] = None
    _findings_handler: Optional[FindingsHandler] = None

    @checked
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
        wait_for_limits: bool = True,
        decimals: bool = False,
        forwarded_for: Optional[str] = None,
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
        self.forwarded_for = forwarded_for
        self._context()
        self.wait_for_limits = wait_for_limits
        self.decimals = decimals
        self.timeout = timeout
        self.attempts = (10 if len(servers) > 1 else 5) if attempts is None else max(1, attempts)
        self._at: Optional[str] = None
        self._pool = Pool(ssl_context)
        self._incarnation = Incarnation(self._pool)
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

    def in_branch(self: Self, id: str) -> Self:
        """Return a client whose calls are in a branch: they change outside objects as drafts, and read these in
        place of their originals."""
        return self._derive(branch_id=_branch(id))

    def for_visitor(self: Self, address: str) -> Self:
        """Return a client whose option forwarded_for is an IP address."""
        return self._derive(forwarded_for=_required("address", address))

    def with_findings_handler(self: Self, handler: FindingsHandler) -> Self:
        """Return a client that passes the findings of a successful call without a result, such as object.delete, to a
        plain function. Without a handler, the logger weir gets them."""
        derived = self._derive()
        derived._findings_handler = handler
        return derived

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
        """The latest incarnation of the cluster that this client or a related one uses. After a restore
        from a backup, the next change that names a version is rejected, and the new one is used."""
        return self._pool.incarnation

    @incarnation.setter
    def incarnation(self, value: Optional[str]) -> None:
        self._incarnation.set(value)

    @functools.cached_property
    def _incarnation(self) -> Incarnation:
        """The default for a client that an earlier release has pickled."""
        return Incarnation(self._pool)

    def close(self) -> None:
        """Close the idle connections. A later call opens a new one."""
        self._pool.close()

    def _bind(self) -> None:
        """Create the attributes that have the operations."""

    def _derive(self: Self, **changes: Optional[str]) -> Self:
        derived = self.from_client(self)
        vars(derived).update(changes)
        if "token" in changes or "act_as" in changes:
            derived._incarnation = Incarnation(self._pool)
        return derived

    def __copy__(self: Self) -> Self:
        """The operations of a plain copy would keep the token and the user of the original."""
        return self._derive()

    def _context(self) -> Dict[str, str]:
        """Return the headers for act_as, org, the branch and forwarded_for. To ignore an empty value would give
        the call more rights than intended."""
        headers = {}
        for option, name, value in (("act_as", "X-Act-As", self.act_as), ("org", "Weir-Org", self.org_id)):
            if value is None:
                continue
            if not value or not str(value).strip():
                raise ValueError(f"{option} is empty; pass an ID, or None")
            headers[name] = str(value)
        if self.branch_id is not None:
            headers["Weir-Environment"] = _branch(self.branch_id)
        if self.forwarded_for is not None:
            if not str(self.forwarded_for).strip():
                raise ValueError("forwarded_for is empty; pass an IP address, or None")
            headers["X-Forwarded-For"] = str(self.forwarded_for)
        return headers

    def _request(self, method: str, path: str, query: Members, body: Body = None, headers: Members = None, key: Any = None, safe: bool = False) -> Request:
        given = {k: text(v) for k, v in (query or {}).items() if v is not OMIT and v is not None}
        if self._at and path.startswith("/v1/"):
            given.setdefault("at", self._at)
        target = path + ("?" + urllib.parse.urlencode(given) if given else "")
        sent = {k: encode(v) if isinstance(v, dict) else str(v) for k, v in (headers or {}).items() if v is not OMIT and v is not None}
        data: Union[bytes, UploadBody, None] = None
        if isinstance(body, UploadBody):
            data, body = body, None
            if data.size is not None:
                sent["Content-Length"] = str(data.size)
        elif body is not None:
            data = encode({k: v for k, v in body.items() if v is not OMIT}).encode()
            sent["Content-Type"] = "application/json"
        if key is OMIT or key is None and method not in ("GET", "HEAD"):
            key = next((v for k, v in sent.items() if k.lower() == "idempotency-key"), None) or str(uuid.uuid4())
        if key is not None:
            sent = {k: v for k, v in sent.items() if k.lower() != "idempotency-key"}
            sent["Idempotency-Key"] = key = str(key)
        if self.token and self.token.strip():
            sent["Authorization"] = "Bearer " + self.token.strip()
        sent.update(self._context())
        is_command = not safe and method not in ("GET", "HEAD")
        is_patch = method == "PATCH" and re.fullmatch(r"/v1/objects/obj_\w+", path)  # the body is data of the application
        has_version = any(name.lower() == "if-match" for name in sent) or _names_version(query) or not is_patch and _names_version(body)
        incarnation = self._incarnation.get()
        if incarnation and is_command and has_version:
            sent["Weir-Incarnation"] = incarnation
        _check(sent)
        return Request(
            pool=self._pool,
            incarnation=self._incarnation,
            servers=split_servers(self.server),
            attempts=max(1, self.attempts),
            timeout=self.timeout,
            wait_for_limits=self.wait_for_limits,
            method=method,
            target=target,
            headers=sent,
            body=data,
            key=key,
        )

    def _result(self, response: Response, raw: bool) -> Any:
        """Return the content of a response: JSON, bytes, or None."""
        if response.findings:
            self._report(response.findings)
        if raw:
            return response.content
        if not response.content:
            return None
        return decode(response.content, self.decimals) if response.media_type == "application/json" else response.content

    def _report(self, findings: str) -> None:
        try:
            (self._findings_handler or _log_findings)(json.loads(findings))
        except Exception:  # the call has succeeded
            _log.exception("failed to report findings")


class Connection(Base):
    """Calls the nodes of one cluster. It is safe for threads and after a fork."""

    @checked
    def call(
        self, method: str, path: str, query: Members = None, body: Body = None, headers: Members = None, key: Any = None, raw: bool = False, safe: bool = False
    ) -> Any:
        """Make a call and return the content of the response: JSON, bytes, or None. Members that
        are OMIT are left out. key is an idempotency key, by default a random one. With raw, the
        result is always bytes. With safe, the call changes nothing, although its method is not GET."""
        return self._result(self._request(method, path, query, body, headers, key, safe).fetch(), raw)

    def follow(self, path: str, query: Members = None) -> Stream[Any]:
        """Open a stream of server-sent events."""
        return Stream[Any](self._request("GET", path, query), self.decimals).open()

    def __enter__(self: Self) -> Self:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()


def _log_findings(findings: List[GuardFinding]) -> None:
    for finding in findings:
        _log.warning("%s: %s; %s", finding["code"], finding["detail"], finding["fix"])


def _names_version(input: object) -> bool:
    """Report whether an input, an item of its list objects, or an input of a batch names a version. Other members, such as
    data, belong to the application."""
    if not isinstance(input, Mapping):
        return False
    if any(re.search(r"(^|_)versions?$", str(name)) and _is_version(value) for name, value in input.items()):
        return True
    inputs = [item.get("input") for item in _items(input.get("operations")) if isinstance(item, Mapping)]
    return any(map(_names_version, [*_items(input.get("objects")), *inputs]))


def _is_version(value: object) -> bool:
    """Report whether a value is a positive number, the text of one, or a list with one."""
    try:
        return float(str(value)) > 0
    except ValueError:
        return any(map(_is_version, _items(value)))


def _items(value: object) -> Sequence[object]:
    return value if isinstance(value, (list, tuple)) else ()


def _required(name: str, value: object) -> str:
    if not isinstance(value, str) or not value.strip():
        raise ValueError(f"{name} is empty or has the wrong type; a derived client needs a value")
    return value


def _branch(id: object) -> str:
    """Return the ID of a branch. With the ID of another environment, calls would change live data."""
    if not isinstance(id, str) or not id.strip():
        cause = "; the given one is empty or has the wrong type"
    elif re.fullmatch("env_[0-9a-f]{18}0b4a9c40[0-9a-f]{6}", id):
        return id
    elif re.fullmatch("env_[0-9a-f]{32}", id):
        cause = "; the given one belongs to a plain environment, whose calls change live data; create one with branch=True"
    else:
        cause = ", not a name or another ID; environment.list has it"
    raise ValueError("in_branch needs the ID of a branch" + cause)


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
