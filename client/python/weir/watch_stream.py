"""The streams that tell watches when to list again. Watches of the same caller, scope and targets share one."""

from __future__ import annotations

import contextlib
import copy
import os
import re
import threading
from typing import Any, Callable, Dict, Mapping, NamedTuple, Optional, Set

from . import schema
from .errors import Gap
from .pool import Pool
from .request import jitter
from .runtime import Base
from .stream import Stream
from .watch_state import subqueries

#: Gets an event, or None if events may be missing. It runs in the thread of the stream, and must not wait.
Listener = Callable[[Optional[schema.Event]], None]

MIN_PAUSE, MAX_PAUSE = 1.0, 30.0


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
    """Follows the events of a scope in its own thread. While it has no connection, its watches poll."""

    def __init__(self, key: Key, client: Base):
        self.key = key
        #: Whether events arrive.
        self.live = False
        #: Whether the first attempt to connect has ended.
        self.settled = not key.token or bool(key.at)
        self._client = copy.copy(client)
        self._client.wait_for_limits = False
        self._listeners: Set[Listener] = set()
        #: Whether a watch depends on objects outside the scope. A branch shows live objects too.
        self._wide = bool(key.branch)
        self._stream: Optional[Stream[schema.Event]] = None
        self._interrupted = threading.Event()

    @staticmethod
    def join(client: Base, query: Mapping[str, Any], listener: Listener) -> WatchStream:
        """Add a listener to the stream for a query."""
        key = key_of(client, query)
        with _shared.lock:
            stream = _shared.streams.get(key)
            if stream is None:
                stream = WatchStream(key, client)
                if not stream.settled:
                    threading.Thread(target=stream._run, name="weir-watch-stream", daemon=True).start()
                _shared.streams[key] = stream
            stream._listeners.add(listener)
            if (key.scope or key.through) and not stream._wide and _looks_outside(query):
                stream._wide = True
                stream._interrupt()
            return stream

    def leave(self, listener: Listener) -> None:
        """Remove a listener. The stream ends with the last one."""
        with _shared.lock:
            self._listeners.discard(listener)
            if not self._listeners and _shared.streams.get(self.key) is self:
                del _shared.streams[self.key]
                self._interrupt()

    def _interrupt(self) -> None:
        self._interrupted.set()
        if self._stream:
            self._stream.close()

    def _run(self) -> None:
        pause = MIN_PAUSE
        while True:
            # The watches report a cause that also concerns their lists. Others, such as a key without event.stream, only make them poll.
            with contextlib.suppress(Exception):
                stream = self._next_stream()
                if stream is None:
                    return
                with stream:
                    self._follow(stream)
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
            listeners = list(self._listeners)
        for listener in listeners:
            listener(event)


def key_of(client: Base, query: Mapping[str, Any]) -> Key:
    """Return the key of the stream that a query needs."""
    # The scope of an environment has its digits. Only a stream for that scope has the events of drafts.
    scope = re.sub("^env_", "scp_", str(query.get("environment_id") or client.branch_id or query.get("scope_id") or ""))
    return Key(client._pool, client.server, client.token, client.act_as, client.org_id, client.branch_id, client._at, scope or None, query.get("through"))


def _looks_outside(query: Mapping[str, Any]) -> bool:
    """Report whether a page can depend on objects that are not in the scope of its stream."""
    owned = re.search(r"\bowned\b", subqueries(query), re.IGNORECASE)
    return bool(query.get("expand") or owned or query.get("scope_id") and query.get("environment_id"))


class _Shared:
    """The streams of this process. A child process has none of their threads."""

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        self.lock = threading.Lock()
        self.streams: Dict[Key, WatchStream] = {}


_shared = _Shared()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_shared.reset)
