"""The streams that tell watches when to list again. Watches of the same caller, scope and targets share them."""

from __future__ import annotations

import copy
import json
import os
import re
import threading
import time
import urllib.parse
from typing import Any, Callable, Collection, Dict, List, Mapping, NamedTuple, Optional, Tuple

from . import schema
from .errors import Gap, Problem
from .pool import Pool
from .request import jitter
from .runtime import Base
from .stream import Stream
from .values import instant, text
from .watch_state import has_steps, subqueries

#: Gets an event, or None if the watch must list in any case. It runs in the thread of the stream, and must not wait.
Listener = Callable[[Optional[schema.Event]], None]

MIN_PAUSE, MAX_PAUSE = 1.0, 30.0
#: How long a stream waits for the watches that are created together, since each further one opens it again.
GATHER_SECONDS = 0.1
#: The limits of the parameter lists: its entries, and its length in a URL, of which proxies accept 8 kB.
MAX_LISTS, MAX_LISTS_LENGTH = 100, 7000
#: The number of streams with lists for one key. The watches that do not fit into them share a further one.
LIST_STREAMS = 17


class Key(NamedTuple):
    """The options on which the events of a stream depend."""

    pool: Pool
    server: str
    token: Optional[str]
    act_as: Optional[str]
    org: Optional[str]
    branch: Optional[str]
    at: Optional[str]
    scope: Optional[str]
    through: Optional[str]

    def __repr__(self) -> str:
        return f"Key(scope={self.scope})"  # without the token


class WatchStream:
    """Makes some watches list again, from its own thread. While it has no connection, they poll.

    The store reports which of their lists have changed. If it cannot, they judge the events of their scope.
    """

    def __init__(self, key: Key, number: int, client: Base):
        self.key = key
        self._number = number
        #: Whether events arrive.
        self.live = False
        #: Whether the first attempt to connect has ended.
        self.settled = not key.token or bool(key.at)
        self._client = copy.copy(client)
        self._client.wait_for_limits = False
        #: The query of each listener, in JSON.
        self._listeners: Dict[Listener, str] = {}
        #: The lists of the current stream; None if it has events.
        self._lists: Optional[List[str]] = None
        #: Whether the store has refused the lists, as earlier releases do.
        self._refused = False
        #: Whether a watch depends on objects outside the scope. A branch shows live objects too.
        self._wide = bool(key.branch)
        self._stream: Optional[Stream[schema.Event]] = None
        self._interrupted = threading.Event()

    @staticmethod
    def join(client: Base, query: Mapping[str, Any], listener: Listener) -> WatchStream:
        """Add a listener to the stream for a query."""
        key = key_of(client, query)
        listed = json.dumps({name: text(instant(value)) for name, value in query.items()}, separators=(",", ":"))
        with _shared.lock:
            number = 0 if _fits([listed]) else LIST_STREAMS
            while (key, number) in _shared.streams and not _shared.streams[key, number]._has_room(listed):
                number += 1
            stream = _shared.streams.get((key, number))
            if stream is None:
                stream = WatchStream(key, number, client)
                if not stream.settled:
                    threading.Thread(target=stream._run, name="weir-watch-stream", daemon=True).start()
                _shared.streams[key, number] = stream
            stream._listeners[listener] = listed
            widens = bool(key.scope or key.through) and not stream._wide and _looks_outside(query)
            stream._wide = stream._wide or widens
            if widens if stream._lists is None else listed not in stream._lists:
                stream._interrupt()
            return stream

    def _has_room(self, listed: str) -> bool:
        return self._number == LIST_STREAMS or _fits({listed, *self._listeners.values()})

    def leave(self, listener: Listener) -> None:
        """Remove a listener. The stream ends with the last one."""
        with _shared.lock:
            self._listeners.pop(listener, None)
            if not self._listeners and _shared.streams.get((self.key, self._number)) is self:
                del _shared.streams[self.key, self._number]
                self._interrupt()

    def _interrupt(self) -> None:
        self._interrupted.set()
        if self._stream:
            self._stream.close()

    def _run(self) -> None:
        pause = MIN_PAUSE
        while True:
            time.sleep(GATHER_SECONDS)
            # The watches report a cause that also concerns their lists. Others, such as a key without event.stream, only make them poll.
            try:
                stream = self._next_stream()
                if stream is None:
                    return
                with stream:
                    self._follow(stream)
            except Exception as error:
                self._refused = self._lists is not None and isinstance(error, Problem) and error.status in (400, 403, 404, 414, 422, 431)
                if self._refused:
                    continue
            if self._interrupted.is_set():
                continue
            pause = MIN_PAUSE if self.live else min(2 * pause, MAX_PAUSE)
            if self.live or not self.settled:
                self.live, self.settled = False, True
                self._notify(None)
            self._interrupted.wait(jitter(pause))

    def _next_stream(self) -> Optional[Stream[schema.Event]]:
        with _shared.lock:
            self._interrupted.clear()
            if not self._listeners:
                return None
            if self._number < LIST_STREAMS and not self._refused:
                self._lists = list(dict.fromkeys(self._listeners.values()))
                query: Dict[str, Any] = {"lists": f"[{','.join(self._lists)}]"}
            else:
                self._lists = None
                query = {"type": "object.*,projection.*", "scope_id": self.key.scope, "access_changes": True, "outside_scope": self._wide or None}
                query["through"] = self.key.through
            self._stream = Stream(self._client._request("GET", "/v1/events/stream", query), decimals=False)
            return self._stream

    def _follow(self, stream: Stream[schema.Event]) -> None:
        stream.open()
        if self._interrupted.is_set():
            return
        self.live = self.settled = True
        self._notify(None)
        while True:
            try:
                for event in stream:
                    self._notify(event)
                return
            except Gap:
                self._notify(None)

    def _notify(self, event: Optional[schema.Event]) -> None:
        with _shared.lock:
            listeners = dict(self._listeners)
        if event is not None and self._lists is not None:
            data: Any = event["data"]
            changed = {self._lists[i] for i in data["lists"]}
            listeners = {listener: listed for listener, listed in listeners.items() if listed in changed}
            event = None
        for listener in listeners:
            listener(event)


def _fits(lists: Collection[str]) -> bool:
    return len(lists) <= MAX_LISTS and len(urllib.parse.quote(",".join(lists), safe="")) <= MAX_LISTS_LENGTH


def key_of(client: Base, query: Mapping[str, Any]) -> Key:
    """Return the key of the stream that a query needs."""
    # The scope of an environment has its digits. Only a stream for that scope has the events of drafts.
    scope = re.sub("^env_", "scp_", str(query.get("environment_id") or client.branch_id or query.get("scope_id") or ""))
    return Key(client._pool, client.server, client.token, client.act_as, client.org_id, client.branch_id, client._at, scope or None, query.get("through"))


def _looks_outside(query: Mapping[str, Any]) -> bool:
    """Report whether a page can depend on objects that are not in the scope of its stream."""
    owned = re.search(r"\bowned\b", subqueries(query), re.IGNORECASE)
    return bool(query.get("expand") or has_steps(query) or owned or query.get("scope_id") and query.get("environment_id"))


class _Shared:
    """The streams of this process. A child process has none of their threads."""

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        self.lock = threading.Lock()
        self.streams: Dict[Tuple[Key, int], WatchStream] = {}


_shared = _Shared()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_shared.reset)
