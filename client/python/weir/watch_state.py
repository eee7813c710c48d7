"""What a watch decides: which events concern its page, when to list, and what to pass on."""

from __future__ import annotations

import logging
import math
import re
import unicodedata
from typing import Any, Collection, Dict, Mapping, NamedTuple, Optional

from . import schema
from .errors import Problem, Unreachable
from .options import check_names
from .runtime import OMIT
from .values import encode

#: The seconds between two lists while no event arrives: without a stream, and with one.
POLL_SECONDS, QUIET_SECONDS = 5.0, 30.0
#: The pauses between the lists of a burst grow from the first to the second of these times.
MIN_PAUSE, MAX_PAUSE = 0.1, 1.0
#: How long the first list waits for the stream. A stream that starts later needs a second list.
CONNECT_SECONDS = 0.5
MAX_RETRY_AFTER = 3600.0

_log = logging.getLogger("weir")


class Outcome(NamedTuple):
    """What to do after a list."""

    #: A page that the callback has not seen.
    page: Optional[schema.ObjectPage]
    #: An error that the previous list did not have.
    error: Optional[Exception] = None
    #: Whether to end the watch, because its query is invalid.
    final: bool = False


class WatchState:
    """The part of a watch that does not wait. Only depends_on is called from another thread."""

    def __init__(self, query: Mapping[str, Any], parameters: Collection[str], interval: Optional[float], in_branch: bool = False):
        if not isinstance(query, Mapping):
            raise TypeError('the query of watch must be a dictionary with arguments of object.list, such as {"type": "note"}')
        check_names("watch", query, parameters)
        if interval is not None and not 0 < interval < 2**31 / 1000:
            raise ValueError("interval must be a positive number of seconds, and less than 24 days")
        self.query: Dict[str, Any] = {name: value for name, value in query.items() if value is not None and value is not OMIT}
        self._interval = interval
        self._in_branch = in_branch
        #: The page that the callback got last, as text. The callback may change the page itself.
        self._shown: Optional[str] = None
        self._included: Collection[str] = ()
        self._has_copies = False
        self._listing = False
        self._failures = 0
        self._retry_after = 0.0
        self._reported: Optional[str] = None
        self._pause = MIN_PAUSE

    def depends_on(self, event: schema.Event) -> bool:
        """Report whether an event can change the page. All events but those of objects are about access."""
        target = event["target_type"]
        if not event["type"].startswith("object.") or not self.query.get("type") or target.startswith("weir."):
            return True
        if has_steps(self.query):  # a step can lead to any type
            return True
        if event["target_id"][4:] in self.query.get("through", ""):  # the prefix of an ID is optional
            return True
        # A type is looked for as text, so that the client needs no parser. In backquotes, it can have escapes.
        order = str(self.query.get("order", ""))
        counted = order if "referrers" in order.lower() else ""
        named = _composed(f"{self.query['type']} {self.query.get('referrers', '')} {counted} {subqueries(self.query)}")
        if _composed(target) in named or "`" in named and re.search(r"[`\\]", target):
            return True
        if not self.query.get("expand"):
            return False
        if self._in_branch:  # the event of a draft does not have the ID under which it is included
            return True
        if self._has_copies and event["type"] == "object.created":  # a copy can arrive before its target
            return True
        # A running list can include other objects, and a restored or transferred object can join those that are included.
        return self._listing or event["target_id"] in self._included or event["type"] not in ("object.created", "object.updated", "object.deleted")

    def begin(self) -> None:
        """Note that a list starts."""
        self._listing = True

    def succeed(self, page: schema.ObjectPage) -> Outcome:
        """Note the result of a list."""
        self._failures, self._retry_after, self._reported = 0, 0.0, None
        return Outcome(self._show(page))

    def fail(self, error: Exception) -> Outcome:
        """Note the error of a list. If it means that access has ended, an empty page replaces the shown one."""
        status = _final_status(error)
        self._listing = False
        self._failures = 0 if status else self._failures + 1
        self._retry_after = min(error.retry_after, MAX_RETRY_AFTER) if isinstance(error, Problem) else 0.0
        kind = f"{error.status} {error.code}" if isinstance(error, Problem) else type(error).__name__
        news = None if kind == self._reported else error
        self._reported = kind
        if self._shown is None:
            return Outcome(None, news, final=status in (400, 422))
        if status in (401, 403, 404):
            return Outcome(self._show({"items": [], "next_cursor": None, "has_more": False}), news)
        return Outcome(None, news)

    def pause(self) -> float:
        """Return the seconds after a list in which not even an event causes the next one."""
        return max(min(self._pause, self._interval or math.inf), self._retry_after)

    def quiet_time(self, outdated: bool, live: bool) -> float:
        """Return the seconds after the pause at which to list without an event. outdated is whether one has arrived since the list began."""
        interval = self._interval or (QUIET_SECONDS if live else POLL_SECONDS)
        if self._failures:
            interval = min(interval, 0.5 * 2.0 ** min(self._failures, 32))
        left = max(0.0, interval - self.pause())
        self._pause = min(2 * self._pause, MAX_PAUSE) if outdated else MIN_PAUSE
        return left

    def _show(self, page: schema.ObjectPage) -> Optional[schema.ObjectPage]:
        self._included = frozenset(page.get("included") or ())
        self._has_copies = any("origin" in o for o in [*page["items"], *(page.get("included") or {}).values()])
        self._listing = False
        content: Mapping[str, Any] = page
        text = encode([content["items"], content["has_more"], content.get("total"), content.get("included") or {}])  # cursors differ for equal pages
        earlier, self._shown = self._shown, text
        return None if text == earlier else page


def subqueries(query: Mapping[str, Any]) -> str:
    """Return the filter of a query from its first subquery on."""
    found = re.search(r"\(\s*select\b.*", str(query.get("filter", "")), re.IGNORECASE | re.DOTALL)
    return found[0] if found else ""


def has_steps(query: Mapping[str, Any]) -> bool:
    """Report whether the filter or the order of a query can step through a reference."""
    return "->" in f"{query.get('filter', '')} {query.get('order', '')}"


def log_error(error: Exception) -> None:
    """The default of on_error."""
    _log.error("watch failed: %s", error, exc_info=None if isinstance(error, (Problem, Unreachable)) else error)


def _composed(text: str) -> str:
    return unicodedata.normalize("NFC", text)


def _final_status(error: Exception) -> int:
    """Return the status of a refusal by the store that a retry will not change, or 0."""
    return error.status if isinstance(error, Problem) and error.code and not error.retryable and error.status < 500 else 0
