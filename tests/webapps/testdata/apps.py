"""Serves the application that apps_test.go describes: apps.py FRAMEWORK MODE SERVER. It prints its port."""

import inspect
import socket
import socketserver
import sys
import wsgiref.simple_server

import weir

framework, mode, server = sys.argv[1:]
settings = {"server": server, "attempts": 2, "open_paths": ["/health", "/public/"], "optional_paths": ["/maybe/", "/public/maybe"]}
if mode == "host":
    settings.update(host_key_file="host.key", principal=lambda request: request.headers.get("X-Login"))
if mode == "function":
    settings.update(token=lambda request: request.headers.get("X-Token"))
GUARDED = {"/notes/": "write", "/read/": "read", "/maybe/notes/": "write", "/maybe/read/": "read"}
METHODS = ["GET", "OPTIONS"]
calls = []


def report():
    try:
        return f"client of {weir.current().principal.me()['id']}"
    except weir.NoClient:
        return f"{len(calls)} calls"


def view(client, principal, query):
    """Return a record with an ID, or with an AsyncClient a coroutine for it."""
    calls.append(None)
    if "get" in query:
        return client.object.get(query["get"])
    if "login" in query:
        return client.auth.login(identifier=query["login"], password="wrong")
    if "who" in query:
        return principal or {"id": "anonymous"}
    return client.principal.me()


def django_app(asynchronous):
    from django.conf import settings as configuration

    configuration.configure(SECRET_KEY="test", ALLOWED_HOSTS=["*"], ROOT_URLCONF=__name__, MIDDLEWARE=["weir.django.Middleware"], WEIR=settings)
    from django.core.asgi import get_asgi_application
    from django.core.wsgi import get_wsgi_application
    from django.http import HttpResponse
    from django.urls import path, re_path
    from weir.django import require

    def route(function):
        async def coroutine(request, **parameters):
            return HttpResponse(function(request))

        return coroutine if asynchronous else lambda request, **parameters: HttpResponse(function(request))

    me = route(lambda request: view(request.weir, request.weir_principal, request.GET)["id"])
    globals()["urlpatterns"] = [
        path("public/maybe", me),
        re_path(r"^(?:health|public/.*)$", route(lambda request: report())),
        path("checked", route(lambda request: "")),
        *(path(folder[1:] + "<id>", require(action, object="id")(me)) for folder, action in GUARDED.items()),
        re_path("", me),
    ]
    return get_asgi_application() if asynchronous else get_wsgi_application()


def flask_app():
    import flask
    from weir.flask import Weir, require

    def me(**parameters):
        return view(flask.g.weir, flask.g.weir_principal, flask.request.args)["id"]

    app = flask.Flask(__name__)
    Weir(app, **settings)
    app.add_url_rule("/health", "health", report)
    app.add_url_rule("/public/<path:rest>", "public", lambda rest: report())
    app.add_url_rule("/checked", "checked", lambda: "")
    for folder, action in GUARDED.items():
        app.add_url_rule(folder + "<id>", folder, require(action, object="id")(me), methods=METHODS)
    for rule in "/public/maybe", "/<path:rest>":
        app.add_url_rule(rule, rule, me, methods=METHODS)
    return app


def fastapi_app():
    import fastapi
    from weir.fastapi import Middleware, optional_principal, require, store

    async def me(request: fastapi.Request, client=fastapi.Depends(store), principal=fastapi.Depends(optional_principal)):
        result = view(client, principal, request.query_params)
        return (await result if inspect.isawaitable(result) else result)["id"]

    app = fastapi.FastAPI(default_response_class=fastapi.responses.PlainTextResponse)
    app.add_middleware(Middleware, **settings)
    app.get("/health")(report)
    app.get("/public/maybe")(me)
    app.get("/public/{rest:path}")(report)
    app.get("/checked")(lambda: "")
    for folder, action in GUARDED.items():
        app.api_route(folder + "{id}", methods=METHODS, dependencies=[fastapi.Depends(require(action, object="id"))])(me)
    app.api_route("/{rest:path}", methods=METHODS)(me)
    return app


def serve_wsgi(app):
    class Server(socketserver.ThreadingMixIn, wsgiref.simple_server.WSGIServer):
        pass

    server = wsgiref.simple_server.make_server("127.0.0.1", 0, app, Server)
    print(server.server_port, flush=True)
    server.serve_forever()


def serve_asgi(app):
    import uvicorn

    listener = socket.create_server(("127.0.0.1", 0))
    listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    print(listener.getsockname()[1], flush=True)
    uvicorn.Server(uvicorn.Config(app, log_level="warning", lifespan="off", timeout_keep_alive=600)).run([listener])


{
    "Django": lambda: serve_wsgi(django_app(False)),
    "Django-ASGI": lambda: serve_asgi(django_app(True)),
    "Flask": lambda: serve_wsgi(flask_app()),
    "FastAPI": lambda: serve_asgi(fastapi_app()),
}[framework]()
