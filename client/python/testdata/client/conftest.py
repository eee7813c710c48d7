"""The fixtures of the tests that TestPythonPackage runs. The tests share one node and one Django project."""

import contextlib
import socket
import threading
import urllib.parse

import django
import django.conf
import django.core.asgi
import django.core.management
import django.core.wsgi
import django.test
import fastapi.testclient
import httpx
import pytest

import applications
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


class Relay:
    """Forwards connections to the node."""

    def __init__(self, node):
        self._target = "127.0.0.1", urllib.parse.urlsplit(node.url).port
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.url = "http://127.0.0.1:%d" % self._listener.getsockname()[1]
        self.connections = []
        #: The first lines of the requests.
        self.requests = []
        #: The number of responses at which the connection is closed instead.
        self.lose = 0
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        while True:
            client, server = self._listener.accept()[0], socket.create_connection(self._target)
            self.connections.append(client)
            for ends in (client, server, False), (server, client, True):
                threading.Thread(target=self._copy, args=ends, daemon=True).start()

    def _copy(self, source, target, response):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if response and self.lose:
                    self.lose -= 1
                    break
                if data.startswith((b"GET ", b"POST ")):
                    self.requests.append(data.partition(b"\r")[0].decode())
                target.sendall(data)
            target.shutdown(socket.SHUT_RDWR)

    def count(self, path):
        return sum(f" {path}?" in line for line in self.requests)

    def cut(self):
        for connection in self.connections:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)


@pytest.fixture
def relay(node):
    return Relay(node)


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


@pytest.fixture
def start(node, project):
    """Returns a function that starts the application in a framework, and returns an HTTP client for it."""

    def client(framework, django_settings=(), **settings):
        settings = {"server": node.url, **settings}
        stack.enter_context(django.test.override_settings(WEIR=settings, **dict(django_settings)))
        if framework == "flask":
            return httpx.Client(app=applications.with_flask(**settings), base_url="http://test")
        if framework == "django":
            return httpx.Client(app=django.core.wsgi.get_wsgi_application(), base_url="http://test")
        app = applications.with_fastapi(**settings) if framework == "fastapi" else django.core.asgi.get_asgi_application()
        return fastapi.testclient.TestClient(app, raise_server_exceptions=False)

    with contextlib.ExitStack() as stack:
        yield client
