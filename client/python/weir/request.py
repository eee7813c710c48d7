"""Sends one call, with retries on all servers. client/DESIGN.md in the source of Weir has the rules."""

from __future__ import annotations

import asyncio
import dataclasses
import http.client
import random
import socket
import ssl
import time
from typing import Callable, Dict, NamedTuple, NoReturn, Optional, Tuple, TypeVar, Union

from .errors import Problem, Unreachable, read_problem
from .pool import Endpoint, Incarnation, Pool
from .upload import UploadBody

T = TypeVar("T")

#: The errors of a connection.
LOST = (OSError, http.client.HTTPException)

MIN_PAUSE, MAX_PAUSE, MAX_RETRY_AFTER = 0.025, 2.0, 60.0


class Response(NamedTuple):
    """A successful response."""

    media_type: str
    content: bytes
    #: The header Weir-Findings, which only a response without content has.
    findings: str = ""


class Pause(NamedTuple):
    """The time between a failed attempt and the next one."""

    seconds: float


@dataclasses.dataclass
class Progress:
    """The attempts of a call so far."""

    #: The index of the server of the first attempt.
    first: int
    done: int = 0
    #: The number of servers in a row whose certificates were rejected.
    untrusted: int = 0
    #: The last response.
    problem: Optional[Problem] = None


@dataclasses.dataclass(repr=False)  # the headers contain the token
class Request:
    """A call as an HTTP request for any server. All attempts share its idempotency key."""

    pool: Pool
    incarnation: Incarnation
    servers: Tuple[str, ...]
    attempts: int
    timeout: float
    wait_for_limits: bool
    method: str
    target: str
    headers: Dict[str, str]
    body: Union[bytes, UploadBody, None]
    key: Optional[str]
    #: Whether an attempt may have taken effect.
    unknown: bool = False

    def fetch(self) -> Response:
        """Return the successful response."""
        return self._retry(self._fetch, time.sleep)

    async def fetch_async(self) -> Response:
        """Like fetch. Only the attempts need a thread; the pauses pass in the event loop."""
        loop, progress = asyncio.get_running_loop(), Progress(self.pool.current)
        while True:
            outcome = await loop.run_in_executor(self.pool.executor(), lambda: self._attempt(self._fetch, progress))
            if not isinstance(outcome, Pause):
                return outcome
            await asyncio.sleep(outcome.seconds)

    def open(self, sleep: Callable[[float], None]) -> Tuple[http.client.HTTPResponse, socket.socket]:
        """Return the successful response unread, on its own connection. Close both. sleep makes the pauses."""
        return self._retry(self._open, sleep)

    def _retry(self, send: Callable[[Endpoint], T], sleep: Callable[[float], None]) -> T:
        progress = Progress(self.pool.current)
        while True:
            outcome = self._attempt(send, progress)
            if not isinstance(outcome, Pause):
                return outcome
            sleep(outcome.seconds)

    def _attempt(self, send: Callable[[Endpoint], T], progress: Progress) -> Union[T, Pause]:
        """Make the next attempt. Raise the error of the call if it fails and is the last one."""
        count = len(self.servers)
        index = (progress.first + progress.done) % count
        progress.done += 1
        try:
            result = send(self.pool.endpoint(self.servers[index]))
            self.pool.current = index
            return result
        except Problem as error:
            error.anonymous = "Authorization" not in self.headers
            if not self._may_succeed(error):
                self.pool.current = index
                if self.unknown and self.key:
                    error.members["earlier_attempt"] = "unknown"
                raise
            self.unknown = self.unknown or _may_have_taken_effect(error)
            last: Exception = error
            progress.problem = error
            wait = error.retry_after if progress.done % count == 0 or error.status == 429 else 0
        except LOST as error:
            last, wait = error, 0
        progress.untrusted = progress.untrusted + 1 if isinstance(last, ssl.SSLCertVerificationError) else 0
        if progress.done >= self.attempts or progress.untrusted == count or wait > min(self.timeout or MAX_RETRY_AFTER, MAX_RETRY_AFTER):
            self._give_up(progress.problem, last)
        if isinstance(self.body, UploadBody) and self.body.spent:
            self.pool.current = (index + 1) % count
            self._give_up(progress.problem, last)
        if progress.done >= count:
            wait += jitter(min(MAX_PAUSE, MIN_PAUSE * 2 ** min(progress.done // count - 1, 16)))
        return Pause(wait)

    def _give_up(self, problem: Optional[Problem], last: Exception) -> NoReturn:
        # A response such as no-leader would report that a command had no effect.
        if problem and (not (self.unknown and self.key) or _may_have_taken_effect(problem)):
            raise problem
        raise Unreachable(last, self.key) from last

    def _may_succeed(self, problem: Problem) -> bool:
        if problem.status == 429 and not self.wait_for_limits or _repeats_a_guess(problem):
            return False
        if problem.code == "quota-exceeded" and "window" in problem.members:
            return False  # the caller must make room, or decide to wait for the next day or month
        if problem.code or problem.retryable:
            return problem.retryable and "endpoints" not in problem.members  # the node has tried those of a connector
        return problem.status in (429, 502, 504) or problem.status >= 500 and len(self.servers) > 1

    def _fetch(self, endpoint: Endpoint) -> Response:
        once = isinstance(self.body, UploadBody) and self.body.size is None
        idle = None if once else endpoint.take()  # the server may have closed it
        if idle:
            try:
                return self._fetch_on(endpoint, idle)
            except (ConnectionError, ssl.SSLEOFError, ssl.SSLZeroReturnError):
                endpoint.close()  # the server has closed its connections, which does not count as an attempt
        return self._fetch_on(endpoint, endpoint.connect(self.timeout))

    def _fetch_on(self, endpoint: Endpoint, connection: http.client.HTTPConnection) -> Response:
        try:
            with self._send(endpoint, connection) as response:
                content = response.read()
        except BaseException:
            self.unknown = True
            connection.close()
            raise
        endpoint.keep(connection)
        if response.status >= 300:  # a redirect would send the token to another server
            raise read_problem(response.status, content, response.headers.get("Retry-After", ""), self.key)
        return Response(response.headers.get_content_type(), content, response.headers.get("Weir-Findings", ""))

    def _open(self, endpoint: Endpoint) -> Tuple[http.client.HTTPResponse, socket.socket]:
        connection = endpoint.connect(self.timeout)
        sock = connection.sock
        try:
            response = self._send(endpoint, connection)
            if response.status >= 300:
                with response:
                    raise read_problem(response.status, response.read(), response.headers.get("Retry-After", ""))
        except BaseException:
            connection.close()
            raise
        return response, sock

    def _send(self, endpoint: Endpoint, connection: http.client.HTTPConnection) -> http.client.HTTPResponse:
        connection.sock.settimeout(self.timeout)
        try:
            connection.request(self.method, endpoint.prefix + self.target, self.body, {**self.headers, **endpoint.headers})
        except (BrokenPipeError, ConnectionResetError, ssl.SSLEOFError):
            if not isinstance(self.body, UploadBody):  # a server refuses an upload without reading it
                raise
        response = connection.getresponse()
        pool, revision = self.pool, response.headers.get("Weir-Revision", "")
        self.incarnation.learn(self.headers.get("Weir-Incarnation"), response.headers.get("Weir-Incarnation"))
        if revision.isdecimal() and response.status < 300:
            pool.revision = max(int(revision), pool.revision)
        return response


def _repeats_a_guess(problem: Problem) -> bool:
    """Report whether a retry would count as another wrong password or code. Released nodes mark these problems as retryable."""
    return problem.code == "account-locked" or problem.code == "rate-limited" and problem.detail.startswith("too many wrong passwords")


def _may_have_taken_effect(problem: Problem) -> bool:
    return problem.status == 504 or problem.code == "dependency-unavailable" or not problem.code and problem.status >= 500


def jitter(seconds: float) -> float:
    """Shorten a pause by up to half, so that clients do not retry at the same time."""
    return seconds * random.uniform(0.5, 1.0)
