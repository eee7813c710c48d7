"""The calls and streams of AsyncClient."""

from __future__ import annotations

import asyncio
import threading
from concurrent.futures import Future
from typing import Any, AsyncIterator, Awaitable, Callable, Generator, Generic, Optional, TypeVar

from .options import checked
from .runtime import Base, Body, Members
from .stream import Stream

T = TypeVar("T")
Self = TypeVar("Self", bound="AsyncConnection")


class AsyncConnection(Base):
    """Like Connection, with coroutines. Each attempt runs in a pool of 64 threads, which derived
    clients share. A call that waits for its next attempt needs none. A cancelled call may still take effect."""

    @checked
    async def call(
        self, method: str, path: str, query: Members = None, body: Body = None, headers: Members = None, key: Any = None, raw: bool = False, safe: bool = False
    ) -> Any:
        """Like Connection.call."""
        request = self._request(method, path, query, body, headers, key, safe)
        return self._result(await request.fetch_async(), raw)

    def follow(self, path: str, query: Members = None) -> AsyncStream[Any]:
        """Return a stream of server-sent events."""
        return AsyncStream(Stream(self._request("GET", path, query), self.decimals))

    async def __aenter__(self: Self) -> Self:
        return self

    async def __aexit__(self, *error: object) -> None:
        self.close()


class AsyncStream(Generic[T]):
    """Like Stream, for async for. It connects at await, async with, or the first item. It waits
    in its own thread, so open streams do not delay calls, and a cancelled wait loses no item."""

    def __init__(self, stream: Stream[T]):
        self._stream = stream
        self._opened: Optional[Future[Any]] = None
        self._next: Optional[Future[Optional[T]]] = None
        #: Pass it as cursor to continue after the last item.
        self.cursor = stream.cursor

    def __await__(self) -> Generator[Any, None, AsyncStream[T]]:
        return self.__aenter__().__await__()

    async def __aenter__(self) -> AsyncStream[T]:
        self._opened = self._opened or _start(self._stream.open)
        if not self._opened.done():
            await asyncio.wrap_future(self._opened)
        self._opened.result()
        self.cursor = self.cursor or self._stream.cursor
        return self

    async def __aexit__(self, *error: object) -> None:
        self._stream.close()

    def __aiter__(self) -> AsyncStream[T]:
        return self

    async def __anext__(self) -> T:
        await self
        self._next = self._next or _start(next, self._stream, None)
        try:
            item = await asyncio.wrap_future(self._next)
        except Exception:  # not a cancellation
            self._next, self.cursor = None, self._stream.cursor
            raise
        self._next, self.cursor = None, self._stream.cursor
        if item is None:
            raise StopAsyncIteration
        return item

    async def aclose(self) -> None:
        """End the stream."""
        self._stream.close()

    def __del__(self) -> None:
        self._stream.close()


def _start(function: Callable[..., Any], *args: Any) -> Future[Any]:
    """Run a function in a thread that does not keep the process alive."""
    future: Future[Any] = Future()
    future.set_running_or_notify_cancel()  # so that it cannot be cancelled

    def run() -> None:
        try:
            future.set_result(function(*args))
        except Exception as error:
            future.set_exception(error)

    threading.Thread(target=run, name="weir-stream", daemon=True).start()
    return future


async def async_pages(call: Callable[..., Awaitable[Any]], *args: Any, **arguments: Any) -> AsyncIterator[Any]:
    """Like pages, for AsyncClient."""
    while True:
        page = await call(*args, **arguments)
        for item in page["items"]:
            yield item
        if not page.get("has_more"):
            return
        arguments["cursor"] = page["next_cursor"]
        arguments.pop("offset", None)  # the cursor continues after the skipped items
