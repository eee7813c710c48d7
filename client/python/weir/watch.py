"""Keeps the first page of a list up to date, in a thread or in a task."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import threading
from typing import TYPE_CHECKING, Any, Callable, Generator, Mapping, Optional

from . import schema
from .options import names_of
from .watch_state import CONNECT_SECONDS, WatchState, log_error
from .watch_stream import WatchStream, key_of

if TYPE_CHECKING:
    from .api import Client
    from .async_api import AsyncClient

Callback = Callable[[schema.ObjectPage], object]
OnError = Optional[Callable[[Exception], object]]


class _Base:
    """The arguments of a watch, and its stream."""

    def __init__(self, client: Client | AsyncClient, query: Mapping[str, Any], callback: Callback, on_error: OnError, interval: Optional[float]):
        if not callable(callback) or on_error is not None and not callable(on_error):
            raise TypeError("the callback and on_error of watch must be functions")
        self._state = WatchState(query, names_of(client.object.list), interval, in_branch=bool(client.branch_id))
        self._callback = callback
        self._on_error = on_error or log_error
        self._stream: Optional[WatchStream] = None

    def _join(self, client: Client | AsyncClient) -> WatchStream:
        """Return the stream of the watch. It is another one if the client has got a new token."""
        if self._stream is None or self._stream.key != key_of(client, self._state.query):
            self._leave()
            self._stream = WatchStream.join(client, self._state.query, self._hear)
        return self._stream

    def _leave(self) -> None:
        if self._stream:
            self._stream.leave(self._hear)

    def _hear(self, event: Optional[schema.Event]) -> None:
        if event is None or self._state.depends_on(event):
            self._invalidate()

    def _invalidate(self) -> None:
        raise NotImplementedError


class Watch(_Base):
    """The result of Client.watch. It lists and calls back in its own thread, which does not keep the process alive."""

    def __init__(self, client: Client, query: Mapping[str, Any], callback: Callback, on_error: OnError, interval: Optional[float]):
        super().__init__(client, query, callback, on_error, interval)
        if inspect.iscoroutinefunction(callback) or inspect.iscoroutinefunction(on_error):
            raise TypeError("Client.watch cannot await a callback; use AsyncClient.watch")
        self._client = client
        self._outdated = threading.Event()
        self._closed = threading.Event()
        threading.Thread(target=self._run, name="weir-watch", daemon=True).start()

    def close(self) -> None:
        """End the watch. A callback that has begun runs to its end."""
        self._closed.set()
        self._outdated.set()

    def __enter__(self) -> Watch:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()

    def _invalidate(self) -> None:
        self._outdated.set()

    def _run(self) -> None:
        try:
            if not self._join(self._client).settled:
                self._outdated.wait(CONNECT_SECONDS)
            while True:
                self._outdated.clear()
                if self._closed.is_set():
                    return
                stream = self._join(self._client)
                self._list()
                self._closed.wait(self._state.pause())
                self._outdated.wait(self._state.quiet_time(self._outdated.is_set(), stream.live))
        finally:
            self._leave()

    def _list(self) -> None:
        self._state.begin()
        try:
            outcome = self._state.succeed(self._client.object.list(**self._state.query))
        except Exception as error:
            outcome = self._state.fail(error)
        if outcome.page is not None and not self._closed.is_set():
            try:
                self._callback(outcome.page)
            except Exception as error:
                self._report(error)
        if outcome.error:
            self._report(outcome.error)
        if outcome.final:
            self.close()

    def _report(self, error: Exception) -> None:
        try:
            if not self._closed.is_set():
                self._on_error(error)
        except Exception as second:
            log_error(second)


class AsyncWatch(_Base):
    """The result of AsyncClient.watch. It lists and calls back in a task. To await it waits for the first list."""

    def __init__(self, client: AsyncClient, query: Mapping[str, Any], callback: Callback, on_error: OnError, interval: Optional[float]):
        super().__init__(client, query, callback, on_error, interval)
        self._client = client
        self._loop = asyncio.get_running_loop()
        self._outdated = asyncio.Event()
        self._listed = asyncio.Event()
        self._closed = False
        self._calling = False
        self._task = self._loop.create_task(self._run())
        self._task.add_done_callback(self._end)

    def close(self) -> None:
        """End the watch, from its event loop. A callback that has begun runs to its end."""
        self._closed = True
        if not self._calling:
            self._task.cancel()

    async def aclose(self) -> None:
        """Like close, for contextlib.aclosing."""
        self.close()

    def __await__(self) -> Generator[Any, None, AsyncWatch]:
        return self.__aenter__().__await__()

    async def __aenter__(self) -> AsyncWatch:
        try:
            await self._listed.wait()
        except asyncio.CancelledError:  # the caller gets no object to close
            self.close()
            raise
        return self

    async def __aexit__(self, *error: object) -> None:
        self.close()

    def _invalidate(self) -> None:
        if not self._outdated.is_set():
            with contextlib.suppress(RuntimeError):  # the loop is closed
                self._loop.call_soon_threadsafe(self._outdated.set)

    def _end(self, task: object) -> None:
        self._listed.set()
        self._leave()

    async def _run(self) -> None:
        if not self._join(self._client).settled:
            await self._wait(CONNECT_SECONDS)
        while True:
            self._outdated.clear()
            stream = self._join(self._client)
            await self._list()
            self._listed.set()
            if self._closed:
                return
            await asyncio.sleep(self._state.pause())
            await self._wait(self._state.quiet_time(self._outdated.is_set(), stream.live))

    async def _wait(self, seconds: float) -> None:
        timer = self._loop.call_later(seconds, self._outdated.set)
        try:
            await self._outdated.wait()
        finally:
            timer.cancel()

    async def _list(self) -> None:
        self._state.begin()
        try:
            outcome = self._state.succeed(await self._client.object.list(**self._state.query))
        except Exception as error:
            outcome = self._state.fail(error)
        if outcome.page is not None:
            try:
                await self._call(self._callback, outcome.page)
            except Exception as error:
                await self._report(error)
        if outcome.error:
            await self._report(outcome.error)
        self._closed = self._closed or outcome.final

    async def _report(self, error: Exception) -> None:
        try:
            await self._call(self._on_error, error)
        except Exception as second:
            log_error(second)

    async def _call(self, function: Callable[[Any], object], argument: object) -> None:
        if self._closed:
            return
        self._calling = True
        try:
            result = function(argument)
            if inspect.isawaitable(result):
                await result
        finally:
            self._calling = False
