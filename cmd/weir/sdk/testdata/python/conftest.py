"""The fixtures of the tests that TestPythonPackage runs. The tests share one node and one Django project."""

import socket

import django
import django.conf
import django.core.management
import pytest

import weir
import weir.adapter
import weir.testing


@pytest.fixture(scope="session")
def node():
    with weir.testing.Store() as started:
        yield started


@pytest.fixture
def alice(node):
    return node.principal("alice")


@pytest.fixture
def bob(node):
    return node.principal("bob")


@pytest.fixture
def note(alice):
    return alice.object.create(type="note", data={"title": "draft"})["id"]


@pytest.fixture
def host(node):
    return weir.Client(node.url, weir.adapter.read_key(node.host_key_file))


@pytest.fixture
def stopped():
    """The URL of a reserved port that refuses connections."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield "http://127.0.0.1:%d" % reserved.getsockname()[1]


@pytest.fixture(scope="session")
def project(tmp_path_factory):
    django.conf.settings.configure(
        SECRET_KEY="test",
        ALLOWED_HOSTS=["*"],
        ROOT_URLCONF="applications",
        INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions", "weir.django"],
        MIDDLEWARE=[
            "django.contrib.sessions.middleware.SessionMiddleware",
            "django.contrib.auth.middleware.AuthenticationMiddleware",
            "weir.django.Middleware",
        ],
        DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": tmp_path_factory.mktemp("django") / "db", "OPTIONS": {"timeout": 120}}},
    )
    django.setup()
    django.core.management.call_command("migrate", verbosity=0)
