"""Preflights, with the usual CORS middleware of each framework before and after the adapter."""

import django.http
import fastapi
import fastapi.middleware.cors
import fastapi.testclient
import flask
import flask_cors
import pytest

import applications
import weir.django
import weir.fastapi
import weir.flask

ORIGIN = "https://app.example"
PREFLIGHT = {"Origin": ORIGIN, "Access-Control-Request-Method": "GET", "Access-Control-Request-Headers": "authorization"}

both_orders = pytest.mark.parametrize("order", [1, -1])


@pytest.fixture
def calls(monkeypatch):
    """The calls of the view /user."""
    calls = []
    monkeypatch.setattr(applications, "user", lambda: calls.append(None) or "closed")
    return calls


def check(web, calls):
    allowed = web.options("/user", headers=PREFLIGHT)
    assert allowed.status_code in (200, 204) and allowed.headers["Access-Control-Allow-Origin"] == ORIGIN
    assert "authorization" in allowed.headers["Access-Control-Allow-Headers"].lower()
    assert web.options("/unknown", headers=PREFLIGHT).status_code == allowed.status_code
    assert "Access-Control-Allow-Origin" not in web.options("/user", headers={**PREFLIGHT, "Origin": "https://other.example"}).headers
    assert web.options("/user", headers={"Origin": ORIGIN}).status_code == 401
    assert not calls


@both_orders
def test_flask_cors(node, calls, order):
    app = flask.Flask(__name__)
    for extend in [lambda: weir.flask.Weir(app, server=node.url), lambda: flask_cors.CORS(app, origins=[ORIGIN])][::order]:
        extend()
    app.add_url_rule("/user", "user", applications.user, methods=["GET", "OPTIONS"])
    check(app.test_client(), calls)


@both_orders
@pytest.mark.parametrize("framework", ["django", "django-asgi"])
def test_django_cors_headers(start, calls, framework, order):
    middleware = ["corsheaders.middleware.CorsMiddleware", "weir.django.Middleware"][::order]
    check(start(framework, {"MIDDLEWARE": middleware, "CORS_ALLOWED_ORIGINS": [ORIGIN]}), calls)


def fallback(get_response):
    """Serves content for unknown paths, as django.contrib.flatpages does."""

    def respond(request):
        response = get_response(request)
        return django.http.HttpResponse("closed", headers={"ETag": "closed"}) if response.status_code == 404 else response

    return respond


@pytest.mark.parametrize("framework", ["django", "django-asgi"])
@pytest.mark.parametrize("path", ["/user", "/unknown"])
def test_preflight_gets_no_content(start, calls, framework, path):
    response = start(framework, {"MIDDLEWARE": ["weir.django.Middleware", "test_cors.fallback"]}).options(path, headers=PREFLIGHT)
    assert response.is_success and not response.content and "ETag" not in response.headers and not calls


class WithOwnHook(weir.django.Middleware):
    def process_view(self, request, *view):
        return django.http.HttpResponse(status=418) if request.method == "GET" else None


@pytest.mark.parametrize("framework", ["django", "django-asgi"])
def test_subclass_keeps_its_hook_and_runs_no_view(start, alice, calls, framework):
    web = start(framework, {"MIDDLEWARE": ["test_cors.WithOwnHook"]})
    assert web.get("/user", headers={"Authorization": "Bearer " + alice.token}).status_code == 418
    assert web.options("/user", headers=PREFLIGHT).status_code == 204 and not calls


def starlette_cors(app):
    app.add_middleware(fastapi.middleware.cors.CORSMiddleware, allow_origins=[ORIGIN], allow_headers=["Authorization"])


def own_cors(app):
    @app.middleware("http")
    async def add_headers(request, call_next):
        response = await call_next(request)
        if request.headers["Origin"] == ORIGIN:
            response.headers.update({"Access-Control-Allow-Origin": ORIGIN, "Access-Control-Allow-Headers": "Authorization"})
        return response


@both_orders
@pytest.mark.parametrize("cors", [starlette_cors, own_cors])
def test_fastapi(node, calls, cors, order):
    app = fastapi.FastAPI()
    for extend in [lambda app: app.add_middleware(weir.fastapi.Middleware, server=node.url), cors][::order]:
        extend(app)
    app.api_route("/user", methods=["GET", "OPTIONS"])(applications.user)
    check(fastapi.testclient.TestClient(app), calls)
