"""The client of the current request."""

from __future__ import annotations

import contextlib
import contextvars
from typing import AsyncIterable, AsyncIterator, Iterable, Iterator, Optional

from .api import Client


class NoClient(RuntimeError, LookupError):
    """current() was called outside of a request, or on an open path."""


class Slot:
    """Holds the client of a request. Tasks and threads that copied the context share the slot, so
    emptying it at the end of the response takes the client from them too."""

    def __init__(self, client: Optional[Client] = None):
        self.client = client

    @contextlib.contextmanager
    def active(self) -> Iterator[None]:
        """Make this the slot that current() reads."""
        token = _slot.set(self)
        try:
            yield
        finally:
            _slot.reset(token)


_slot: contextvars.ContextVar[Slot] = contextvars.ContextVar("weir")


def current() -> Client:
    """Return the client of the request, or of the enclosing block with use(client)."""
    slot = _slot.get(None)
    client = slot.client if slot else None
    if client is None:
        raise NoClient("no client is set; call weir.current() during a request whose path is not open, or in a block with weir.use(client)")
    return client


@contextlib.contextmanager
def use(client: Client) -> Iterator[Client]:
    """Make current() return a client within a block, for example in a script or a test."""
    if client is None:
        raise ValueError("client is missing; pass a weir.Client")
    with Slot(client).active():
        yield client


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
