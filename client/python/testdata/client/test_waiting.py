"""A call that waits delays no other call."""

import asyncio
import contextlib
import http.server
import json
import threading

import httpx
import pytest

import applications
import weir
import weir.pool

MANY = weir.pool.THREADS + 6


@pytest.fixture
def busy():
    """A server that answers with the status and code in the token, such as 429:rate-limited, and asks to wait for 30 s."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            status, _, code = self.headers["Authorization"].removeprefix("Bearer ").partition(":")
            server.calls.append(status)
            self.send_response(int(status))
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps({"id": "ann", "code": code, "retryable": True, "retry_after": 30}).encode())

        def log_message(self, *arguments):
            pass

    class Server(http.server.ThreadingHTTPServer):
        request_queue_size = 2 * MANY

    with Server(("127.0.0.1", 0), Handler) as server:
        server.calls, server.url = [], "http://127.0.0.1:%d" % server.server_port
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        yield server
        server.shutdown()


async def passes(server, waiting, other):
    """Start more waiting calls than there are threads, and check that another call ends before any of them is repeated."""
    tasks = [asyncio.ensure_future(waiting()) for _ in range(MANY)]
    while len(server.calls) < MANY:
        await asyncio.wait(tasks, timeout=0.01)
    await other()
    assert len(server.calls) == MANY + 1 and not any(task.done() for task in tasks)
    for task in tasks:
        task.cancel()


@pytest.mark.parametrize("refusal", ["429:rate-limited", "503:no-leader"])
def test_async_client_waits_without_a_thread(busy, refusal):
    client = weir.AsyncClient(busy.url, refusal)
    asyncio.run(passes(busy, client.principal.me, client.with_token("200").principal.me))


def test_adapter_waits_for_a_node_without_a_thread(busy):
    async def main():
        async with httpx.AsyncClient(app=applications.with_fastapi(server=busy.url), base_url="http://test") as web:
            await passes(busy, *(lambda token=token: web.get("/visitor", headers={"Authorization": "Bearer " + token}) for token in ("503:no-leader", "200")))

    asyncio.run(main())


def test_open_streams_leave_the_threads_to_calls(node):
    users = [weir.AsyncClient.from_client(node.root).with_token(node.principal("reader").token) for _ in range(5)]

    async def main():
        async with contextlib.AsyncExitStack() as stack:
            streams = [await stack.enter_async_context(users[n % 5].event.stream(type="object.created")) for n in range(MANY)]
            events = asyncio.gather(*map(anext, streams))
            for user in users:
                await user.object.create(type="note", data={})
            assert len(await events) == MANY

    asyncio.run(main())
