"""The errors of calls."""

from __future__ import annotations

import json
from typing import Any, List, Mapping, Optional, Tuple


class Problem(Exception):
    """An error response of the store (RFC 9457). Match on code; retryable reports whether the
    same call may succeed later."""

    #: Whether the call had no token.
    anonymous = False

    def __init__(self, status: int, body: Mapping[str, Any], idempotency_key: Optional[str] = None):
        self.status = status
        self.code: str = body.get("code", "")
        self.title: str = body.get("title", "")
        self.detail: str = body.get("detail", "")
        self.retryable: bool = body.get("retryable") is True
        self.request_id: str = body.get("request_id", "")
        self.errors: List[Any] = body.get("errors", [])
        self.members = dict(body)
        #: Repeat the call with this key, and it takes effect once.
        self.idempotency_key = idempotency_key
        super().__init__(f"{status} {self.code}: {self.detail}")

    def __reduce__(self) -> Tuple[Any, ...]:
        return type(self), (self.status, self.members, self.idempotency_key)

    @property
    def retry_after(self) -> float:
        """The seconds that the store asks to wait before a retry, or 0."""
        seconds = self.members.get("retry_after")
        return seconds if isinstance(seconds, (int, float)) and seconds > 0 else 0


class Unreachable(Exception):
    """No server responded. A command may have taken effect: repeat it with idempotency_key,
    and it takes effect once."""

    def __init__(self, reason: object, idempotency_key: Optional[str] = None):
        self.idempotency_key = idempotency_key
        super().__init__(str(reason))


class Gap(Exception):
    """Some items of a stream are no longer available. Iterate again to continue after them."""

    def __init__(self, reason: str, sequence: int):
        super().__init__(reason, sequence)
        #: "pruned" or "restored"
        self.reason = reason
        #: The sequence in the audit trail at which the stream continues.
        self.sequence = sequence


def read_problem(status: int, content: bytes, retry_after: str = "", key: Optional[str] = None) -> Problem:
    """Return the Problem for any body, also for the error page of a proxy."""
    try:
        body = json.loads(content)
    except (ValueError, RecursionError):
        body = None
    if not isinstance(body, dict):
        body = {"detail": "the response has no problem document; it probably comes from a proxy between client and server"}
    if retry_after.isdecimal() and len(retry_after) < 10:
        body.setdefault("retry_after", int(retry_after))
    return Problem(status, body, key)
