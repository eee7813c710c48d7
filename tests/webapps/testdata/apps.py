"""Serves the application that adapters_test.go describes: apps.py FRAMEWORK [HOST_KEY_FILE]. It prints its port."""

import socket
import socketserver
import sys
import wsgiref.simple_server

import weir

settings = {"open_paths": ["/health", "/public/"]}
if len(sys.argv) > 2:
    settings.update(host_key_file=sys.argv[2], principal=lambda request: request.headers.get("X-Login"))
calls = []


def report():
    try:
        return f"client of {weir.current().principal.me()['id']}"
    except weir.NoClient:
        return f"{len(calls)} calls"


def view(client):
    calls.append(None)
    return client.principal.me()["id"]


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

    me = route(lambda request: view(request.weir))
    globals()["urlpatterns"] = [
        re_path(r"^(?:health|public/.*)$", route(lambda request: report())),
        path("checked", route(lambda request: "")),
        path("notes/<id>", require("write", object="id")(me)),
        re_path("", me),
    ]
    return get_asgi_application() if asynchronous else get_wsgi_application()


def flask_app():
    import flask
    from weir.flask import Weir, require

    app = flask.Flask(__name__)
    Weir(app, **settings)
    app.add_url_rule("/health", "health", report)
    app.add_url_rule("/public/<path:rest>", "public", lambda rest: report())
    app.add_url_rule("/checked", "checked", lambda: "")
    app.add_url_rule("/notes/<id>", "note", require("write", object="id")(lambda id: view(flask.g.weir)))
    app.add_url_rule("/<path:rest>", "me", lambda rest: view(flask.g.weir))
    return app


def fastapi_app():
    import fastapi
    from weir.fastapi import Middleware, require, store

    async def me(client=fastapi.Depends(store)):
        calls.append(None)
        return (await client.principal.me())["id"]

    app = fastapi.FastAPI(default_response_class=fastapi.responses.PlainTextResponse)
    app.add_middleware(Middleware, **settings)
    app.get("/health")(report)
    app.get("/public/{rest:path}")(report)
    app.get("/checked")(lambda: "")
    app.get("/notes/{id}", dependencies=[fastapi.Depends(require("write", object="id"))])(me)
    app.get("/{rest:path}")(me)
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
}[sys.argv[1]]()
