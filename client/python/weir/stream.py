"""Reads server-sent events over as many connections as it takes."""

from __future__ import annotations

import contextlib
import json
import socket
import threading
import urllib.parse
from typing import Any, Dict, Generator, Generic, Iterator, Optional, TypeVar

from .errors import Gap, Problem, Unreachable, read_problem
from .request import LOST, Request, jitter
from .values import decode

T = TypeVar("T")
Message = Dict[bytes, bytes]

IDLE_SECONDS = 40.0  # a node sends a heartbeat every 15 s
MIN_PAUSE, MAX_PAUSE = 0.1, 5.0
MAX_LINE = 4 << 20


class Stream(Generic[T]):
    """An iterator over the items of a stream. If a node or a connection fails, it continues on any
    node, and neither loses nor repeats an item. It raises Problem when access ends, and Gap if
    items are no longer available."""

    def __init__(self, request: Request, decimals: bool):
        self._decimals = decimals
        self._reader = _Reader(request)
        self._messages = self._reader.messages()
        self._first: Optional[Message] = None
        #: Pass it as cursor to continue after the last item, for example in another process.
        self.cursor = self._reader.cursor

    def open(self) -> Stream[T]:
        """Connect, so that the stream has all events from now on."""
        if next(self._messages, None) is not None and not self.cursor:
            self._first = next(self._messages, None)
            if self._first and self._first.get(b"event") == b"position":
                self.cursor = self._reader.cursor
        return self

    def __iter__(self) -> Stream[T]:
        return self

    def __next__(self) -> T:
        while not self._reader.closed.is_set():
            message, self._first = self._first or next(self._messages), None
            self.cursor = self._reader.cursor
            if message.get(b"event") == b"gap":
                gap = json.loads(message[b"data"])
                raise Gap(gap["reason"], gap["from"])
            if message and b"event" not in message:
                item: T = decode(message[b"data"], self._decimals)
                return item
        raise StopIteration

    def close(self) -> None:
        """End the stream. Another thread that waits for an item stops its iteration."""
        self._reader.interrupt()
        with contextlib.suppress(ValueError):  # the generator is running, and ends by itself
            self._messages.close()

    def __enter__(self) -> Stream[T]:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()


class _Closed(Exception):
    """The stream was closed between two attempts to connect."""


class _Reader:
    """The connection of a Stream. It has no reference to the Stream, so dropping that closes it."""

    def __init__(self, request: Request):
        self._request = request
        self._socket: Optional[socket.socket] = None
        self.cursor = dict(urllib.parse.parse_qsl(request.target.partition("?")[2])).get("cursor", "")
        self.closed = threading.Event()

    def interrupt(self) -> None:
        self.closed.set()
        sock = self._socket
        if sock:
            with contextlib.suppress(OSError):  # already closed
                socket.socket.shutdown(sock, socket.SHUT_RDWR)  # the method of SSLSocket is not safe during a read

    def _sleep(self, seconds: float) -> None:
        if self.closed.wait(seconds):
            raise _Closed

    def messages(self) -> Generator[Message, None, None]:
        """Yield an empty message for each new connection, and then its messages."""
        pause = 0.0  # until the first connection
        while not self.closed.wait(jitter(pause)):
            pause = min(2 * pause, MAX_PAUSE)
            try:
                response, self._socket = self._request.open(self._sleep)
                with self._socket, response:
                    if self.closed.is_set() or response.status == 204:
                        return
                    if response.headers.get_content_type() != "text/event-stream":
                        raise Problem(502, {"code": "dependency-unavailable", "detail": "the response is not a stream; check that the URL points to a Weir server"})
                    self._socket.settimeout(IDLE_SECONDS)
                    pause = MIN_PAUSE
                    yield {}
                    for message in _parse(iter(lambda: response.readline(MAX_LINE), b"")):
                        if message.get(b"event") == b"complete":
                            return
                        if message.get(b"event") == b"end":
                            raise _end(message[b"data"])
                        if message.get(b"id"):
                            self.cursor = self._request.headers["Last-Event-ID"] = message[b"id"].decode()
                        yield message
            except _Closed:
                return
            except Problem as problem:
                if not pause or not (problem.retryable or not problem.code and problem.status >= 500):
                    raise
            except (Unreachable, *LOST):
                if not pause:
                    raise
            self._request.pool.current += 1


def _parse(lines: Iterator[bytes]) -> Iterator[Message]:
    """Yield the fields of each complete message."""
    message: Message = {}
    for line in lines:
        if not line.endswith(b"\n"):
            if len(line) >= MAX_LINE:
                raise Problem(502, {"code": "limit-exceeded", "detail": f"a line of the stream has more than {MAX_LINE} bytes"})
            return
        name, _, value = line.rstrip(b"\r\n").partition(b":")
        if name in (b"event", b"id", b"data"):
            message[name] = value.strip()
        elif not line.strip():
            if b"data" in message:
                yield message
            message = {}


def _end(data: bytes) -> Problem:
    problem = read_problem(502, data)
    status: Any = problem.members.get("status")
    return Problem(status, problem.members) if isinstance(status, int) else problem
