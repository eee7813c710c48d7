"""Calls Weir with the rights of each request's principal in Flask.

    weir.flask.Weir(app, server="https://node1:8420")

    @app.get("/notes/<id>")
    def read(id):
        return g.weir.object.get(id)
"""

from __future__ import annotations

import functools
from typing import Any, Callable, Dict, Iterable, Optional, TypeVar, cast

from flask import Blueprint, Flask, Response, current_app, g, request

from .adapter import Access, Guard
from .api import Client
from .checks import audit_query, authenticated, check
from .context import Body, Slot
from .errors import Problem, Unreachable
from .options import check_names, names_of

__all__ = ["Weir", "admin", "anonymous", "require"]

View = TypeVar("View", bound=Callable[..., Any])

#: The settings that can be keys of app.config. Other keys that begin with WEIR_, such as WEIR_TOKEN, belong to the application.
_KEYS = ("server", "open_paths", "optional_paths", "host_key_file", "principal")


class Weir:
    """An extension with the settings of weir.adapter.Guard. Those that are not arguments come from the
    dictionary app.config["WEIR"], or from keys such as WEIR_SERVER. principal and token run after the
    functions for before_request that the application registered earlier."""

    def __init__(self, app: Optional[Flask] = None, **settings: Any):
        check_names("Weir", settings, names_of(Guard.__init__))
        self._settings = settings
        if app is not None:
            self.init_app(app)

    def init_app(self, app: Flask, **settings: Any) -> None:
        """Protect all routes of an application."""
        if "weir" in app.extensions:
            raise RuntimeError("the application has the Weir extension already; set it up once")
        keys = {k: v for k, v in app.config.get_namespace("WEIR_").items() if k in _KEYS}
        configured = {name.lower(): value for name, value in app.config.get("WEIR", {}).items()}
        app.extensions["weir"] = Guard(**{**keys, **configured, **self._settings, **settings})
        setattr(app, "wsgi_app", functools.partial(_serve, app.wsgi_app))
        app.before_request(_authenticate)
        app.teardown_request(_forget)
        app.register_error_handler(Problem, _refuse)
        app.register_error_handler(Unreachable, _refuse)


def _serve(application: Callable[..., Iterable[bytes]], environ: Dict[str, Any], start_response: Any) -> Iterable[bytes]:
    """Keep a slot active until the end of the response, which is later than any hook of Flask."""
    slot = environ["weir.slot"] = Slot()
    try:
        with slot.active():
            chunks = application(environ, start_response)
    except BaseException:
        slot.client = None
        raise
    if type(chunks) is environ.get("wsgi.file_wrapper"):  # the server sends a file faster without a wrapper
        slot.client = None
        return chunks
    return Body(slot, chunks)


def _guard() -> Guard:
    guard: Optional[Guard] = current_app.extensions.get("weir")
    if guard is None:
        raise RuntimeError("the application has no Weir extension; call weir.flask.Weir(app, server=...)")
    return guard


def _authenticate() -> Optional[Response]:
    guard = _guard()
    access = guard.access(request.method, request.path, request.headers)
    if access is Access.PREFLIGHT:
        return Response(status=204)  # the functions for after_request add the headers of CORS
    if access is not Access.OPEN:
        credential = current_app.ensure_sync(guard.credential)(request) if guard.credential else request.headers.get("Authorization")
        client = guard.client_for(access, credential, request.remote_addr)
        g.weir_principal = guard.verify(client)
        g.weir = request.environ.get("weir.slot", Slot()).client = client
    return None


def _forget(error: Optional[BaseException]) -> None:
    # g outlives the request if an application context was pushed before it.
    g.pop("weir", None)
    g.pop("weir_principal", None)


def _refuse(error: Exception) -> Response:
    refusal = _guard().refusal(error)
    if refusal is None:
        raise error
    return Response(refusal.body, refusal.status, refusal.headers)


def anonymous() -> Client:
    """Return a client without a token that sends the address of the visitor, for example to log in. It works on any path."""
    return _guard().anonymous_for(request.remote_addr)


def require(action: str, object: str = "id") -> Callable[[View], View]:
    """Return a decorator that responds with 404 or 403 unless the principal may perform the action on the
    object whose ID is in a path parameter. It belongs below the decorator of the route."""

    def decorate(view: View) -> View:
        @functools.wraps(view)
        def checked(*args: Any, **kwargs: Any) -> Any:
            _guard()
            check(authenticated(), action, request.view_args or {}, object)
            return current_app.ensure_sync(view)(*args, **kwargs)

        return cast(View, checked)

    return decorate


#: Serves /weir/health and /weir/audit: app.register_blueprint(weir.flask.admin).
admin = Blueprint("weir", __name__, url_prefix="/weir")


@admin.get("/health")
def health() -> Dict[str, Any]:
    """Report whether a node of the store is ready."""
    return _guard().health()


@admin.get("/audit")
def audit() -> Any:
    """List the audit entries that the principal can see, with the parameters of audit.entries."""
    with audit_query() as path:
        return authenticated().call("GET", path, request.args.to_dict())
