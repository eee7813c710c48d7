"""The client of the current request."""

from __future__ import annotations

import contextlib
import contextvars
from typing import Iterator, Optional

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
