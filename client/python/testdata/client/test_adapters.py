"""What the adapters do only in Python. tests/webapps has the cases that all frameworks share."""

import asyncio
import contextvars
import pathlib
import re
import threading
from concurrent.futures import ThreadPoolExecutor

import django.contrib.auth
import django.test
import fastapi
import fastapi.testclient
import httpx
import pydantic
import pytest
from starlette.websockets import WebSocketDisconnect

import applications
import weir
import weir.adapter
import weir.django
import weir.fastapi
import weir.schema


def bearer(user):
    return {"Authorization": "Bearer " + user.token}


def named_user(request):
    """Stands for the login of a host application."""
    return request.headers.get("Test-User")


everywhere = pytest.mark.parametrize("framework", ["django", "django-asgi", "flask", "fastapi"])


@everywhere
@pytest.mark.parametrize("mode", ["token", "host"])
def test_uncaught_problems(start, node, alice, framework, mode):
    web = start(framework, **({"host_key_file": node.host_key_file, "principal": named_user} if mode == "host" else {}))
    statuses = {403: 403, 404: 404, 409: 409, 422: 422, 429: 429, 401: 401 if mode == "token" else 500, 503: 503, 504: 503, 400: 400, 405: 500, 0: 500}
    for raised, expected in statuses.items():
        response = web.get(f"/fail/{raised}", headers={**bearer(alice), "Test-User": alice.id})
        assert response.status_code == expected, raised
        assert ("Retry-After" in response.headers) == (expected in (429, 503))
        if expected != 500:
            assert response.headers["Content-Type"] == "application/problem+json"
            assert response.json()["code"] == ("dependency-unavailable" if expected == 503 else "test")
        assert applications.user() == "none"


@everywhere
@pytest.mark.parametrize("path", ["/user", "/stream", "/fail/404", "/fail/0"])
def test_context_ends_with_the_response(start, alice, monkeypatch, framework, path):
    copies, user, fail = [], applications.user, applications.fail

    def copying(function):
        return lambda *args: (copies.append((contextvars.copy_context(), user())), function(*args))[1]

    monkeypatch.setattr(applications, "user", copying(user))
    monkeypatch.setattr(applications, "fail", copying(fail))
    response = start(framework).get(path, headers=bearer(alice))
    if path == "/stream":
        assert response.text == f"{alice.id} {alice.id}"
    assert copies and user() == "none"
    for context, during in copies:  # as in a task that the view started
        assert during == alice.id and context.run(user) == "none"


@everywhere
def test_open_path_has_no_client(start, alice, bob, framework):
    web = start(framework, open_paths=["/user", "/edit/"])
    with weir.use(bob):
        assert web.get("/user", headers=bearer(alice)).text == "none"
        assert web.get("/edit/any", headers=bearer(alice)).status_code == 401
        assert weir.current() is bob


@everywhere
def test_longest_entry_decides_between_open_and_optional(start, alice, framework):
    for settings, expected in [
        ({"open_paths": ["/"], "optional_paths": ["/user"]}, alice.id),
        ({"open_paths": ["/user"], "optional_paths": ["/"]}, "none"),
        ({"open_paths": ["/user"], "optional_paths": ["/user"]}, "none"),
    ]:
        assert start(framework, **settings).get("/user", headers=bearer(alice)).text == expected


@everywhere
@pytest.mark.parametrize("mode", ["token", "host"])
def test_visitor_has_no_principal(start, node, alice, framework, mode):
    host = {"host_key_file": node.host_key_file, "principal": named_user} if mode == "host" else {}
    web = start(framework, optional_paths=["/visitor", "/user"], open_paths=["/login"], **host)
    assert web.get("/visitor").text == "visitor"
    assert web.get("/visitor", headers={**bearer(alice), "Test-User": alice.id}).text == alice.id
    assert web.get("/user").status_code == 401
    assert web.get("/login", headers=bearer(alice)).json()["code"] == "unauthenticated"


@everywhere
def test_token_can_be_a_coroutine_function(start, alice, framework):
    async def token(request):
        return request.headers.get("Test-Token")

    web = start(framework, token=token)
    assert web.get("/user", headers={"Test-Token": alice.token}).text == alice.id
    assert web.get("/user", headers=bearer(alice)).status_code == 401


@pytest.mark.parametrize(
    "peer, forwarded",
    [("203.0.113.9", "203.0.113.9"), ("fe80::1%eth0", "fe80::1"), ("::ffff:203.0.113.9", "::ffff:203.0.113.9"), ("[::1]:80", "[::1]:80")]
    + [(peer, None) for peer in (None, "", "testclient", "/run/app.sock", "203.0.113.9, 10.0.0.1")],
)
def test_only_an_address_is_forwarded(node, peer, forwarded):
    assert weir.adapter.Guard(node.url).anonymous_for(peer).forwarded_for == forwarded


@everywhere
def test_require(start, node, alice, bob, note, framework):
    web = start(framework)
    team = alice.scope.create(name="team")["id"]
    alice.scope.add_member(team, principal_id=bob.id, role="viewer")
    alice.scope.project(team, object_id=note, level="read")
    for user, id, status in (alice, note, 200), (bob, note, 403), (node.principal("eve"), note, 404), (alice, "malformed", 404):
        assert web.get("/edit/" + id, headers=bearer(user)).status_code == status


@pytest.mark.parametrize("framework", ["flask", "fastapi"])
def test_health_and_audit(start, stopped, alice, bob, note, framework):
    web = start(framework, open_paths=["/weir/health"])
    assert web.get("/weir/health").status_code == 200
    assert start(framework).get("/weir/health").status_code == 401
    assert start(framework, server=stopped, open_paths=["/weir/"]).get("/weir/health").status_code == 503

    def audit(user, **query):
        return web.get("/weir/audit", params=query, headers=bearer(user))

    assert [entry["action"] for entry in audit(alice, target_id=note).json()["items"]] == ["create"]
    assert note not in audit(bob).text and audit(bob).status_code == 200
    assert audit(alice, unknown="x").status_code == 422
    assert start(framework, open_paths=["/weir/"]).get("/weir/audit").status_code == 401


@pytest.mark.parametrize(
    "settings",
    [
        {"principal": named_user},
        {"host_key_file": "host.key"},
        {"host_key_file": "", "principal": "user"},
        {"open_paths": "/health"},
        {"open_paths": [""]},
        {"optional_paths": "/"},
        {"token": "weir_key"},
        {"token": named_user, "host_key_file": "host.key", "principal": named_user},
    ],
)
def test_wrong_settings(start, settings):
    with pytest.raises(ValueError):
        start("flask", **settings)


def test_concurrent_requests_keep_their_users(start, node):
    users = [node.root.user.create()["id"] for _ in range(50)]
    settings = {"server": node.url, "host_key_file": node.host_key_file, "principal": named_user}
    wsgi, together = [start("flask", **settings), start("django", **settings)], threading.Barrier(64)

    def thread(n):
        together.wait()
        for user in users[n % 50], users[(n + 1) % 50]:
            assert wsgi[n % 2].post("/notes", headers={"Test-User": user}).json()["owner_id"] == user
            assert applications.user() == "none"

    async def task(web, user):
        assert (await web.post("/notes", headers={"Test-User": user})).json()["owner_id"] == user
        assert applications.user() == "none"

    async def tasks():
        async with httpx.AsyncClient(app=applications.with_fastapi(**settings), base_url="http://test") as web:
            await asyncio.gather(*(task(web, user) for user in users * 20))

    with ThreadPoolExecutor(64) as pool:
        results = pool.map(thread, range(64))
        asyncio.run(tasks())
        list(results)


def test_websocket(node, alice, note):
    app = applications.with_fastapi(server=node.url)

    @app.websocket("/socket")
    async def socket(connection: fastapi.WebSocket, store=fastapi.Depends(weir.fastapi.store)):
        await connection.accept()
        async for id in connection.iter_text():
            await connection.send_json((await store.object.get(id))["data"])

    web = fastapi.testclient.TestClient(app)
    for headers in {}, {"Authorization": "Bearer unknown"}, {"X-Act-As": alice.id}:
        with pytest.raises(WebSocketDisconnect), web.websocket_connect("/socket", headers=headers):
            pass
    with web.websocket_connect("/socket", headers=bearer(alice)) as connection:
        connection.send_text(note)
        assert connection.receive_json() == {"title": "draft"}
        node.root.key.revoke(node.root.key.list(alice.id)["items"][0]["id"])
        connection.send_text(note)
        with pytest.raises(WebSocketDisconnect) as closed:
            connection.receive_json()
        assert closed.value.code == 1008


def test_types_are_models(node, alice, note):
    app = applications.with_fastapi(server=node.url)

    @app.post("/objects")
    async def create(input: weir.schema.ObjectCreateInput, store=fastapi.Depends(weir.fastapi.store)) -> weir.schema.Object:
        return await store.object.create(**input)

    @app.get("/objects")
    def page() -> weir.schema.ObjectPage:
        return weir.current().object.list()

    web = fastapi.testclient.TestClient(app, headers=bearer(alice))
    created = web.post("/objects", json={"type": "note", "data": {"n": 1, "list": [None]}}).json()
    assert created == alice.object.get(created["id"])
    assert web.get("/objects").json() == alice.object.list()
    assert [error["loc"][-1] for error in web.post("/objects", json={"data": {}}).json()["detail"]] == ["type"]


def test_every_type_is_a_model():
    types = {name: (value, ...) for name, value in vars(weir.schema).items() if isinstance(value, type) and issubclass(value, dict)}
    assert len(pydantic.create_model("All", **types).__fields__) > 100


def test_member_with_the_name_of_a_method_of_pydantic():
    app = fastapi.FastAPI()

    @app.post("/")
    def echo(contract: weir.schema.ContractSetInput) -> weir.schema.ContractSetInput:
        return contract

    web, contract = fastapi.testclient.TestClient(app), {"schema": {"type": "object"}}
    assert web.post("/", json=contract).json() == contract
    assert [error["loc"] for error in web.post("/", json={}).json()["detail"]] == [["body", "schema"]]
    assert "schema" in app.openapi()["components"]["schemas"]["ContractSetInput"]["required"]


def test_examples_of_the_guide(node, project, alice, note, monkeypatch):
    docs = pathlib.Path(__file__).parents[4] / "docs"
    page = "".join((docs / part / "clients/applications.md").read_text() for part in ("tasks", "reference"))
    monkeypatch.setenv("WEIR_SERVER", node.url)
    monkeypatch.chdir(node.data)  # it has host.key

    def example(heading):
        names = {"__name__": __name__}
        exec(re.search(f"(?s)### {heading}\n.*?```python\n(.*?)```", page)[1], names)
        return names

    web = fastapi.testclient.TestClient(example("FastAPI")["app"], headers=bearer(alice))
    assert web.post("/objects", json={"type": "note", "data": {}}).json()["owner_id"] == alice.id
    assert web.post(f"/objects/{note}/print").json() == f"printing {note} for {alice.id}"
    assert {"Object", "ObjectCreateInput"} <= set(web.get("/openapi.json").json()["components"]["schemas"])

    app = example("Flask")["app"]
    app.secret_key, web = "test", app.test_client()
    assert web.get("/notes/" + note).status_code == 401
    with web.session_transaction() as session:
        session["weir_user"] = alice.id
    assert web.get("/notes/" + note).json == {"title": "draft"}

    with django.test.override_settings(**{name: value for name, value in example("Django").items() if name.isupper()}):
        web, account = django.test.Client(), django.contrib.auth.get_user_model().objects.create_user("reader")
        web.force_login(account)
        assert web.get("/user").content.decode() == weir.django.user_id(account)
