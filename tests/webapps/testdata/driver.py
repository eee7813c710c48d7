"""The driver that drivers_test.go describes: driver.py Client, or driver.py AsyncClient. It prints its port."""

import asyncio
import http.server
import json
import keyword
import sys
import threading

import weir

kind = getattr(weir, sys.argv[1])
clients = {}
loop = asyncio.new_event_loop()


def wait(result):
    """Return the result of a call. All calls of an AsyncClient share one loop."""
    return asyncio.run_coroutine_threadsafe(result, loop).result() if asyncio.iscoroutine(result) else result


def run(call):
    config = call["client"]
    if config["id"] not in clients:
        clients[config["id"]] = kind(config["server"], config["token"], **config.get("options", {}))
    id, client = config["id"], clients[config["id"]]
    for method, argument in call.get("derive", []):
        id += f" {method} {argument}"
        client = clients.setdefault(id, getattr(client, method)(argument))
    arguments = {name + "_" * keyword.iskeyword(name): value for name, value in call["input"].items()}
    arguments.update({name: call[name] for name in ("if_match", "idempotency_key") if name in call})
    if call["op"] == "rewrite":
        return wait(client.object.update(arguments["id"], data=wait(client.object.get(arguments["id"]))["data"]))
    if call["op"] == "file.put":
        arguments["content"] = arguments["content"].encode()
    method = client
    for name in call["op"].split("."):
        method = getattr(method, name + "_" * keyword.iskeyword(name))
    return wait(method(**arguments))


def outcome(call):
    try:
        return {"output": run(call)}
    except weir.Problem as problem:
        pointers = [item.get("pointer", "") for item in problem.errors]
        return {"problem": {**problem.members, "status": problem.status, "code": problem.code, "retry_after": problem.retry_after, "pointers": pointers}}
    except weir.Unreachable:
        return {"unknown": True}
    except Exception as error:
        return {"error": str(error)}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.dumps(outcome(json.loads(self.rfile.read(int(self.headers["Content-Length"])))), default=str).encode()
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(body)


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 256


threading.Thread(target=loop.run_forever, daemon=True).start()
server = Server(("127.0.0.1", 0), Handler)
print(server.server_port, flush=True)
server.serve_forever()
