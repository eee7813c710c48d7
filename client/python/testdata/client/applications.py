"""The same application in each framework."""

import json
import uuid

import django.http
import django.urls
import fastapi
import fastapi.responses
import flask

import weir
import weir.django
import weir.fastapi
import weir.flask


def user():
    """Return the ID of the current principal, or "none"."""
    try:
        return weir.current().principal.me()["id"]
    except weir.NoClient:
        return "none"


def chunks():
    yield user()
    yield " " + user()


def fail(status):
    raise weir.Problem(status, {"code": "test", "retry_after": 7}) if status else KeyError("a fault of the view")


def create(client):
    return client.object.create(type="note", data={})


def name_of(principal):
    return principal["id"] if principal else "visitor"


def log_in(client):
    """Log in with a wrong password."""
    return client.auth.login(identifier=f"{uuid.uuid4()}@example.org", password="wrong")


def with_fastapi(**settings):
    app = fastapi.FastAPI()
    app.add_middleware(weir.fastapi.Middleware, **settings)
    app.include_router(weir.fastapi.router)
    app.get("/user")(lambda: fastapi.Response(user()))
    app.get("/stream")(lambda: fastapi.responses.StreamingResponse(chunks()))
    app.get("/fail/{status}")(lambda status: fail(int(status)))
    app.get("/edit/{note}", dependencies=[fastapi.Depends(weir.fastapi.require("write", object="note"))])(lambda: {})
    app.get("/visitor")(lambda principal=fastapi.Depends(weir.fastapi.optional_principal): fastapi.Response(name_of(principal)))

    @app.get("/login")
    async def login(client=fastapi.Depends(weir.fastapi.anonymous)):
        await log_in(client)

    @app.post("/notes")
    async def post(store=fastapi.Depends(weir.fastapi.store), principal=fastapi.Depends(weir.fastapi.principal)):
        note = await create(store)
        assert weir.current().act_as in (None, principal["id"]) and note["owner_id"] == principal["id"]
        return note

    return app


def with_flask(**settings):
    app = flask.Flask(__name__)
    app.config["WEIR"] = settings
    weir.flask.Weir().init_app(app)
    app.register_blueprint(weir.flask.admin)
    app.add_url_rule("/user", "user", lambda: user())
    app.add_url_rule("/stream", "stream", chunks)
    app.add_url_rule("/fail/<int:status>", "fail", lambda status: fail(status))
    app.add_url_rule("/edit/<note>", "edit", weir.flask.require("write", object="note")(lambda note: {}))
    app.add_url_rule("/notes", "notes", lambda: create(flask.g.weir), methods=["POST"])
    app.add_url_rule("/visitor", "visitor", lambda: name_of(flask.g.weir_principal))
    app.add_url_rule("/login", "login", lambda: log_in(weir.flask.anonymous()))
    return app


@weir.django.require("write", object="note")
async def edit(request, note):
    return django.http.JsonResponse({})


async def post(request):
    return django.http.HttpResponse(json.dumps(await create(weir.AsyncClient.from_client(request.weir))))


urlpatterns = [
    django.urls.path("user", lambda request: django.http.HttpResponse(user())),
    django.urls.path("stream", lambda request: django.http.StreamingHttpResponse(chunks())),
    django.urls.path("fail/<int:status>", lambda request, status: fail(status)),
    django.urls.path("edit/<note>", edit),
    django.urls.path("notes", post),
    django.urls.path("visitor", lambda request: django.http.HttpResponse(name_of(request.weir_principal))),
    django.urls.path("login", lambda request: log_in(weir.django.anonymous(request)), name="login"),
]
