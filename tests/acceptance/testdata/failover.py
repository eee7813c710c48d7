"""Serves POST /notes in three frameworks, and prints their URLs. After an object of the type last, it prints for each of two streams the
IDs of the objects that were created before."""

import asyncio
import logging
import socket
import threading

import django.conf
import django.core.wsgi
import django.http
import django.urls
import fastapi
import flask
import uvicorn
import werkzeug.serving

import weir
import weir.fastapi
import weir.flask

django.conf.settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], SECRET_KEY="test", MIDDLEWARE=["weir.django.Middleware"])
urlpatterns = [django.urls.path("notes", lambda request: django.http.JsonResponse(request.weir.object.create(type="note", data={})))]

flask_app = flask.Flask(__name__)
weir.flask.Weir(flask_app)
flask_app.post("/notes")(lambda: flask.g.weir.object.create(type="note", data={}))

fastapi_app = fastapi.FastAPI()
fastapi_app.add_middleware(weir.fastapi.Middleware)


@fastapi_app.post("/notes")
async def create(store=fastapi.Depends(weir.fastapi.store)):
    return await store.object.create(type="note", data={})


def serve(app):
    listener = socket.create_server(("127.0.0.1", 0), backlog=256)
    if app is fastapi_app:
        server = uvicorn.Server(uvicorn.Config(app, log_level="warning"))
        threading.Thread(target=server.run, args=([listener],), daemon=True).start()
    else:
        server = werkzeug.serving.make_server("127.0.0.1", 0, app, threaded=True, fd=listener.fileno())
        threading.Thread(target=server.serve_forever, daemon=True).start()
    return "http://127.0.0.1:%d" % listener.getsockname()[1]


def collect(ids, event):
    """Add the object of an event, and report whether it is the last one."""
    if event["target_type"] == "last":
        return True
    ids.append(event["target_id"])
    return False


async def main():
    logging.getLogger("werkzeug").setLevel(logging.WARNING)
    first, second = [], []
    with weir.Client().event.stream(type="object.created") as stream:
        async with weir.AsyncClient().event.stream(type="object.created") as async_stream:
            print(*map(serve, (django.core.wsgi.get_wsgi_application(), flask_app, fastapi_app)), flush=True)
            reading = asyncio.create_task(asyncio.to_thread(any, (collect(first, event) for event in stream)))
            async for event in async_stream:
                if collect(second, event):
                    break
            await reading
    print(*first)
    print(*second, flush=True)


asyncio.run(main())
