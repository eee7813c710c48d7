"""The connections and threads that a client shares with the clients derived from it."""

from __future__ import annotations

import base64
import collections
import functools
import http.client
import os
import ssl
import time
import urllib.parse
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Deque, Dict, Optional, Tuple

THREADS = 64
MAX_IDLE = 256  # connections to one server
IDLE_SECONDS = 90.0  # firewalls drop older connections without notice
CONNECT_SECONDS = 5.0


@functools.lru_cache(maxsize=64)
def split_servers(servers: str) -> Tuple[str, ...]:
    """Return the URLs in a list that is separated by commas."""
    urls = tuple(url.strip().rstrip("/") for url in servers.split(",") if url.strip())
    if not urls or not all(map(_is_server, urls)):
        # The value is not repeated, because it may be a token in the wrong argument.
        raise ValueError("server must be a URL such as https://node1:8420, or several separated by commas")
    return urls


def _is_server(url: str) -> bool:
    try:
        parts = urllib.parse.urlsplit(url)
        return parts.scheme in ("http", "https") and bool(parts.hostname) and parts.port != 0 and not set(url) & set("@?# ")
    except ValueError:
        return False


class Endpoint:
    """One server and its idle connections. It uses the proxy that the environment names."""

    def __init__(self, url: str, tls: Optional[ssl.SSLContext]):
        parts = urllib.parse.urlsplit(url)
        self._address = parts.netloc
        self._tls = (tls or ssl.create_default_context()) if parts.scheme == "https" else None
        self._idle: Deque[Tuple[http.client.HTTPConnection, float]] = collections.deque()
        self._proxy, self._proxy_headers = _proxy_for(parts)
        forwarded = self._proxy and not self._tls
        #: The start of each request target, and headers of each request.
        self.prefix = url if forwarded else parts.path
        self.headers = self._proxy_headers if forwarded else {}

    def connect(self, timeout: Optional[float]) -> http.client.HTTPConnection:
        """Open a new connection."""
        address, limit = self._proxy or self._address, min(timeout or CONNECT_SECONDS, CONNECT_SECONDS)
        connection = http.client.HTTPConnection(address, timeout=limit)
        if self._tls:
            connection = http.client.HTTPSConnection(address, timeout=limit, context=self._tls)
            if self._proxy:
                connection.set_tunnel(self._address, headers=self._proxy_headers)
        try:
            connection.connect()
        except BaseException:
            connection.close()
            raise
        return connection

    def take(self) -> Optional[http.client.HTTPConnection]:
        """Remove the newest idle connection and return it."""
        try:
            connection, since = self._idle.pop()
        except IndexError:
            return None
        if time.monotonic() - since < IDLE_SECONDS:
            return connection
        connection.close()
        self.close()
        return None

    def keep(self, connection: http.client.HTTPConnection) -> None:
        """Store a connection whose response was read to its end."""
        if connection.sock is None or len(self._idle) >= MAX_IDLE:
            connection.close()
        else:
            self._idle.append((connection, time.monotonic()))

    def close(self) -> None:
        """Close the idle connections."""
        try:
            while True:
                self._idle.pop()[0].close()
        except IndexError:
            return

    __del__ = close


def _proxy_for(server: urllib.parse.SplitResult) -> Tuple[str, Dict[str, str]]:
    """Return the address of the proxy, or "", and the headers with its credentials."""
    url = urllib.request.getproxies().get(server.scheme)
    if not url or urllib.request.proxy_bypass(server.netloc):
        return "", {}
    credentials, _, address = urllib.parse.urlsplit(url if "://" in url else "//" + url).netloc.rpartition("@")
    basic = base64.b64encode(urllib.parse.unquote_to_bytes(credentials)).decode()
    return address, {"Proxy-Authorization": "Basic " + basic} if basic else {}


class Pool:
    """The shared state of clients. It has no lock, which a fork could copy while it is held, and
    a child process uses neither the connections nor the threads of its parent."""

    def __init__(self, tls: Optional[ssl.SSLContext]):
        self._tls = tls
        self._endpoints: Dict[Tuple[int, str], Endpoint] = {}
        self._executors: Dict[int, ThreadPoolExecutor] = {}
        #: The index of the server that responded last.
        self.current = 0
        self.revision = 0
        #: The incarnation of the first response, or of the last refusal because of a restore.
        self.incarnation: Optional[str] = None

    def __reduce__(self) -> Tuple[Any, ...]:
        return Pool, (self._tls,), {"revision": self.revision, "incarnation": self.incarnation}

    def endpoint(self, url: str) -> Endpoint:
        key = os.getpid(), url
        return self._endpoints.get(key) or self._endpoints.setdefault(key, Endpoint(url, self._tls))

    def executor(self) -> ThreadPoolExecutor:
        pid = os.getpid()
        return self._executors.get(pid) or self._executors.setdefault(pid, ThreadPoolExecutor(THREADS, "weir"))

    def close(self) -> None:
        for endpoint in list(self._endpoints.values()):
            endpoint.close()


class Incarnation:
    """The incarnation in which one caller has read its versions. After a restore, each caller must get its own refusal."""

    def __init__(self, pool: Pool):
        self._pool = pool
        self._own: Optional[str] = None

    def __reduce__(self) -> Tuple[Any, ...]:
        """A copy starts with the pool's incarnation. With the original's, which no copy updates, every copy would be refused after a restore."""
        return Incarnation, (self._pool,)

    def get(self) -> Optional[str]:
        """Return the caller's incarnation, which defaults to the pool's."""
        self._own = self._own or self._pool.incarnation
        return self._own

    def set(self, value: Optional[str]) -> None:
        """Replace the incarnation, also for the callers that have none yet."""
        self._own = self._pool.incarnation = value

    def learn(self, sent: Optional[str], current: Optional[str]) -> None:
        """Note the incarnations of a request and of its response."""
        if sent and current and sent != current:
            self.set(current)
        self._own = self._own or current
        self._pool.incarnation = self._pool.incarnation or current
