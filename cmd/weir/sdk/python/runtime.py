"""The part of the client that is the same for all operations: HTTP, problems,
idempotency keys and repetition. It needs the standard library only."""

from __future__ import annotations

import json
import random
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from typing import Any, Callable, Iterator, Mapping, Optional

#: Stands for a value that is not given; None is sent as null.
OMIT: Any = type("Omit", (), {"__repr__": lambda self: "OMIT", "__bool__": lambda self: False})()


class Problem(Exception):
    """A refusal of the store (RFC 9457). Match on code; retryable says whether the
    same call may succeed later."""

    def __init__(self, status: int, body: Mapping[str, Any], idempotency_key: Optional[str] = None):
        self.status = status
        self.code: str = body.get("code", "")
        self.title: str = body.get("title", "")
        self.detail: str = body.get("detail", "")
        self.retryable: bool = body.get("retryable") is True
        self.request_id: str = body.get("request_id", "")
        self.errors: list = body.get("errors", [])
        self.members = dict(body)
        #: Give it back with the same call to have it happen once.
        self.idempotency_key = idempotency_key
        super().__init__(f"{status} {self.code}: {self.detail}")


class Unreachable(Exception):
    """No answer came. Whether a command happened is unknown: repeat it with
    idempotency_key, and it happens once."""

    def __init__(self, reason: object, idempotency_key: Optional[str] = None):
        self.idempotency_key = idempotency_key
        super().__init__(str(reason))


class _NoRedirect(urllib.request.HTTPRedirectHandler):
    """A redirect would carry the token elsewhere."""

    def redirect_request(self, *args: Any, **kwargs: Any) -> None:
        return None


class Connection:
    """A way to one node. Each call is tried up to attempts times, but only while the
    store says that the same call may succeed later, and within the timeout.

    act_as is the user for whom a host calls. org is the ID of the organization that all
    calls are about, or "none" for things without one."""

    def __init__(
        self,
        server: str,
        token: Optional[str] = None,
        *,
        act_as: Optional[str] = None,
        org: Optional[str] = None,
        timeout: float = 35.0,
        attempts: int = 5,
        ssl_context: Any = None,
    ):
        self.server = server.rstrip("/")
        self.token = token
        self.act_as = act_as
        #: The option org; the attribute org has the operations on organizations.
        self.org_id = org
        self._context()
        self.timeout = timeout
        self.attempts = max(1, attempts)
        #: The newest revision that an answer spoke of.
        self.revision = 0
        #: The incarnation of the cluster in which versions were read. After a restore from
        #: a backup the next change that names a version is refused, and the new one counts.
        self.incarnation: Optional[str] = None
        handlers: list = [_NoRedirect()]
        if ssl_context is not None:
            handlers.append(urllib.request.HTTPSHandler(context=ssl_context))
        self._opener = urllib.request.build_opener(*handlers)

    def call(
        self,
        method: str,
        path: str,
        query: Optional[Mapping[str, Any]] = None,
        body: Optional[Mapping[str, Any]] = None,
        headers: Optional[Mapping[str, Any]] = None,
        key: Any = None,
    ) -> Any:
        """Make a call and give what the answer holds: JSON, bytes, or None. Members
        that are OMIT are left out. key is an idempotency key, or OMIT to have one
        made; all attempts share it."""
        given = {k: _text(v) for k, v in (query or {}).items() if v is not OMIT and v is not None}
        target = self.server + path + ("?" + urllib.parse.urlencode(given) if given else "")
        sent = {k: str(v) for k, v in (headers or {}).items() if v is not OMIT and v is not None}
        data = None
        if body is not None:
            data = json.dumps({k: v for k, v in body.items() if v is not OMIT}).encode()
            sent["Content-Type"] = "application/json"
        if key is OMIT:
            key = str(uuid.uuid4())
        if key is not None:
            sent["Idempotency-Key"] = key
        if self.token and self.token.strip():
            sent["Authorization"] = "Bearer " + self.token.strip()
        sent.update(self._context())
        versioned = any(isinstance((body or {}).get(name), int) for name in ("version", "entry_version"))
        if self.incarnation and (versioned or "If-Match" in sent):
            sent["Weir-Incarnation"] = self.incarnation
        _check(sent)
        attempt = 1
        while True:
            try:
                return self._once(urllib.request.Request(target, data, sent, method=method), key)
            except Problem as problem:
                wait = problem.members.get("retry_after") or min(2.0, 0.05 * 2**attempt)
                if not problem.retryable or attempt >= self.attempts or wait > self.timeout:
                    raise
                time.sleep(wait * random.uniform(0.5, 1.0) if wait < 1 else wait)
                attempt += 1

    def _context(self) -> dict:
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

    def _once(self, request: urllib.request.Request, key: Optional[str]) -> Any:
        try:
            with self._opener.open(request, timeout=self.timeout) as answer:
                content, headers = answer.read(), answer.headers
        except urllib.error.HTTPError as refusal:
            with refusal:
                self._learn(request, refusal.headers)
                raise Problem(refusal.code, _problem(refusal), key) from None
        except OSError as error:
            raise Unreachable(error, key) from error
        self._learn(request, headers)
        self.revision = max(self.revision, int(headers.get("Weir-Revision") or 0))
        if not content:
            return None
        if headers.get_content_type() == "application/json":
            return json.loads(content)
        return content

    def _learn(self, request: urllib.request.Request, headers: Mapping[str, str]) -> None:
        if self.incarnation is None or request.has_header("Weir-incarnation"):
            self.incarnation = headers.get("Weir-Incarnation") or self.incarnation


def _check(headers: Mapping[str, str]) -> None:
    """Refuse what HTTP cannot carry. The errors of the standard library contain the
    value, which may be a token."""
    for name, value in headers.items():
        if name == "Authorization" and not all("!" <= c <= "~" for c in value[len("Bearer ") :]):
            detail = "the token is malformed and was not sent: it has white space or characters that are not ASCII"
            raise Problem(401, {"code": "unauthenticated", "detail": detail})
        if not all(" " <= c <= "\xff" for c in value):
            detail = f"the call was not sent: {name} has line ends or other characters that no header can have"
            raise Problem(400, {"code": "malformed-request", "detail": detail})


def _problem(refusal: urllib.error.HTTPError) -> Mapping[str, Any]:
    try:
        body = json.loads(refusal.read())
    except (OSError, ValueError):
        body = None
    if not isinstance(body, dict):
        return {"detail": "the answer holds no problem document; something between client and store gave it"}
    wait = refusal.headers.get("Retry-After", "")
    if wait.isdigit():
        body.setdefault("retry_after", int(wait))
    return body


def _text(value: Any) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def quote(value: Any) -> str:
    """A value as one segment of a path."""
    return urllib.parse.quote(str(value), safe="")


def pages(call: Callable[..., Any], *args: Any, **arguments: Any) -> Iterator[Any]:
    """Go through all items of a list, page by page:
    for note in pages(store.object.list, type="note"): ..."""
    while True:
        page = call(*args, **arguments)
        yield from page["items"]
        if not page.get("has_more"):
            return
        arguments["cursor"] = page["next_cursor"]
