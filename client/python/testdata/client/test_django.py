"""The user table, the login redirect and the commands of weir.django."""

import io
import json
import threading
import uuid
from concurrent.futures import ThreadPoolExecutor

import django.contrib.auth
import django.test
import pytest
from django.core.exceptions import ImproperlyConfigured
from django.core.management import CommandError, call_command

import weir
import weir.django


@pytest.fixture(autouse=True)
def host_mode(node, project, monkeypatch):
    monkeypatch.delenv("WEIR_TOKEN", raising=False)
    with django.test.override_settings(WEIR={"server": node.url, "host_key_file": node.host_key_file}):
        yield


@pytest.fixture
def account():
    return django.contrib.auth.get_user_model().objects.create_user(uuid.uuid4().hex)


def logged_in(account):
    web = django.test.Client()
    web.force_login(account)
    return web


def manage(*arguments):
    output = io.StringIO()
    call_command(*arguments, stdout=output)
    return output.getvalue()


def users_named(node, account):
    return [user["id"] for user in weir.pages(node.root.principal.admin_list) if user.get("display_name") == account.username]


def test_concurrent_first_requests_get_one_user(node, account):
    browsers, together = [logged_in(account) for _ in range(16)], threading.Barrier(16)

    def first(web):
        together.wait()
        return web.get("/user").content.decode()

    with ThreadPoolExecutor(16) as pool:
        seen = set(pool.map(first, browsers))
    assert list(seen) == users_named(node, account) == [weir.django.user_id(account)]


def test_user_is_created_once_after_a_crash(node, account):
    from weir.django.models import WeirUser

    id = weir.django.user_id(account)
    WeirUser.objects.filter(user=account).update(weir_id=None)  # the state before the response of user.create
    assert logged_in(account).get("/user").content.decode() == id
    assert users_named(node, account) == [id]


def test_user_without_a_primary_key_gets_no_row(account):
    from django.contrib.auth.models import AnonymousUser, User
    from weir.django.models import WeirUser

    rows = WeirUser.objects.count()
    for user in AnonymousUser(), User(username="unsaved"):
        with pytest.raises(ValueError):
            weir.django.user_id(user)
    assert WeirUser.objects.count() == rows


def test_only_active_users_are_let_in(node, account):
    assert django.test.Client().get("/user").status_code == 401
    web = logged_in(account)
    assert web.get("/user").status_code == 200
    node.root.principal.suspend(weir.django.user_id(account))
    assert web.get("/user").status_code == 401


@pytest.mark.parametrize("framework", ["django", "django-asgi"])
@pytest.mark.parametrize(
    "settings, path, headers, location",
    [
        ({"login_url": "login"}, "/user?a=1&b=%26", {}, "/login?next=/user%3Fa%3D1%26b%3D%2526"),
        ({"login_url": "/login?next=x&theme=dark", "optional_paths": ["/"]}, "/user", {}, "/login?theme=dark&next=/user"),
        ({"login_url": "https://id.example/"}, "/user", {"Host": "app.example"}, "https://id.example/?next=http%3A//app.example/user"),
        ({"login_url": "login"}, "/%2Fother.example/", {}, "/login?next=/%252Fother.example/"),
        ({}, "/user", {}, None),
        ({"login_url": "login"}, "/user", {"Accept": "*/*"}, None),
        ({"login_url": "login"}, "/user", {"Authorization": "Bearer wrong"}, None),
        ({"login_url": "login"}, "/login", {}, None),
    ],
)
def test_anonymous_browser_is_sent_to_the_login(start, framework, settings, path, headers, location):
    response = start(framework, **settings).get(path, headers={"Accept": "text/html,*/*;q=0.8", **headers}, follow_redirects=False)
    assert (response.status_code, response.headers.get("Location")) == (302 if location else 401, location)


@pytest.mark.parametrize("settings, message", [({"loginurl": "/"}, "did you mean 'login_url'"), ({"token": "weir_canary"}, "must be a function")])
def test_wrong_setting_fails_at_the_start(start, settings, message):
    with pytest.raises(ImproperlyConfigured, match=message) as error:
        start("django", **settings)
    assert "canary" not in str(error.value)


def test_migration_matches_the_model():
    assert "No changes" in manage("makemigrations", "weir", "--check", "--dry-run")


def test_health(node, stopped, tmp_path):
    assert manage("weir_health") == "ok\n"
    (tmp_path / "key").write_text("unknown")
    for settings, error in ({"server": stopped}, "unreachable"), ({"server": node.url, "host_key_file": tmp_path / "key"}, "401"):
        with django.test.override_settings(WEIR=settings), pytest.raises(CommandError, match=error):
            manage("weir_health")


def test_audit(node, alice, bob, note, monkeypatch, tmp_path):
    alice.object.update(note, data={})
    (tmp_path / "key").write_text(alice.token + "\n")
    monkeypatch.setenv("WEIR_TOKEN", bob.token)

    def actions(*flags):
        return [json.loads(line)["action"] for line in manage("weir_audit", "--target-id", note, *flags).splitlines()]

    assert actions() == []
    assert actions("--token-file", str(tmp_path / "key")) == ["update", "create"]
    monkeypatch.setenv("WEIR_TOKEN", alice.token)
    assert actions("--limit", "1") == ["update"]
    assert actions("--limit", "1000") == ["update", "create"]
    monkeypatch.delenv("WEIR_TOKEN")
    with django.test.override_settings(WEIR={"server": node.url}), pytest.raises(CommandError, match="no API key"):
        actions()


def test_compliance(node, alice, monkeypatch):
    monkeypatch.setenv("WEIR_TOKEN", node.root.token)
    assert "PASS" in manage("weir_compliance").upper()
    monkeypatch.setenv("WEIR_TOKEN", alice.token)
    with pytest.raises(CommandError, match="permission-denied"):
        manage("weir_compliance")
