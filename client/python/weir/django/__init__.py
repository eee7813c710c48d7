"""Calls Weir with the rights of each request's principal in Django.

    INSTALLED_APPS += ["weir.django"]
    MIDDLEWARE += ["weir.django.Middleware"]
    WEIR = {"server": "https://node1:8420"}

WEIR has the settings of weir.adapter.Guard; principal and token may be dotted paths. With login_url,
an anonymous browser is redirected to that page. Views use request.weir and request.weir_principal.
"""

# Django has no type annotations.
# mypy: disable-error-code="import", allow-subclassing-any

from __future__ import annotations

import asyncio
import functools
import inspect
from typing import Any, Callable, Dict, Optional, TypeVar, cast

from asgiref.sync import async_to_sync, sync_to_async
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.core.signals import setting_changed
from django.http import HttpResponse
from django.utils.deprecation import MiddlewareMixin
from django.utils.module_loading import import_string

from ..adapter import Access, Guard, Reply, preflight_reply
from ..api import Client
from ..checks import authenticated, check, check_async
from ..context import Body, Slot, async_body
from ..errors import Problem
from ..options import check_names, names_of
from .login import redirect_to_login

__all__ = ["Middleware", "anonymous", "require", "user_id"]

View = TypeVar("View", bound=Callable[..., Any])


def _settings() -> Dict[str, Any]:
    return {name.lower(): value for name, value in getattr(settings, "WEIR", {}).items()}


@functools.lru_cache(maxsize=None)
def guard() -> Guard:
    """Return the Guard for the setting WEIR."""
    given = _settings()
    for name in "principal", "token":
        if isinstance(given.get(name), str) and "." in given[name]:  # the error for another text would show it, and it may be a token
            given[name] = import_string(given[name])
    if given.get("principal") is None and given.get("host_key_file") is not None:
        given["principal"] = _logged_in
    try:
        check_names("Middleware", given, names_of(Guard.__init__) | {"login_url"})
        if isinstance(given.pop("login_url", None), bool):
            raise ValueError("login_url must be a URL or the name of a route, such as the value of LOGIN_URL")
        return Guard(**given)
    except (OSError, TypeError, ValueError) as error:
        raise ImproperlyConfigured(f"the setting WEIR is invalid: {error}") from error


def _reload(setting: str, **arguments: Any) -> None:
    if setting == "WEIR":
        guard.cache_clear()


setting_changed.connect(_reload)  # override_settings in tests


def user_id(user: Any) -> str:
    """Return the ID of the Weir user for a user of Django, for example to share an object. The first call creates it."""
    from .models import WeirUser  # models cannot be imported while Django loads its apps

    if user.pk is None:  # SQLite would give the row the key of another user
        raise ValueError("the user is anonymous or not saved; check user.is_authenticated before the call")
    host = guard().host
    if host is None:
        raise ImproperlyConfigured("users are mapped only in host mode; add host_key_file to the setting WEIR")
    return WeirUser.id_for(user, host)


def anonymous(request: Any) -> Client:
    """Return a client without a token that sends the address of the visitor, for example to log in. It works on any path."""
    return guard().anonymous_for(request.META.get("REMOTE_ADDR"))


def _logged_in(request: Any) -> Optional[str]:
    if not hasattr(request, "user"):
        raise ImproperlyConfigured("the request has no user; list weir.django.Middleware after AuthenticationMiddleware")
    return user_id(request.user) if request.user.is_authenticated and request.user.is_active else None


def _is_async(function: Any) -> bool:
    return inspect.iscoroutinefunction(function) or asyncio.iscoroutinefunction(function)


class Middleware(MiddlewareMixin):
    """Sets request.weir and weir.current(), under WSGI and ASGI."""

    def __init__(self, get_response: Callable[[Any], Any]):
        super().__init__(get_response)
        self._async = _is_async(get_response)
        self._has_view_hook = False
        guard()  # wrong settings fail at the start

    @property
    def process_view(self) -> Callable[..., Any]:
        """Return the hook that keeps preflights from the views. Until Django has taken it, for example because
        a subclass has its own, a preflight does not pass this middleware."""
        self._has_view_hook = True
        # Under ASGI, a synchronous hook would make each request wait for the thread of the synchronous views.
        return _skip_preflight_async if self._async else _skip_preflight

    def __call__(self, request: Any) -> Any:
        if self._async:
            return self._call_async(request)
        slot, response, checks = Slot(), None, guard()
        access = request._weir_access = checks.access(request.method, request.path_info, request.headers)
        if access is Access.PREFLIGHT and not self._has_view_hook:
            return HttpResponse(status=204)
        try:
            with slot.active():
                if access in (Access.OPTIONAL, Access.CLOSED):
                    client = checks.client_for(access, _credential(request), request.META.get("REMOTE_ADDR"))
                    request.weir_principal = checks.verify(client)
                    request.weir = slot.client = client
                response = self.get_response(request)
        except Exception as error:
            response = self.process_exception(request, error)
            if response is None:
                raise
        finally:
            _end_with(response, slot)
        return _only_cors(response) if access is Access.PREFLIGHT else response

    async def _call_async(self, request: Any) -> Any:
        slot, response, checks = Slot(), None, guard()
        access = request._weir_access = checks.access(request.method, request.path_info, request.headers)
        if access is Access.PREFLIGHT and not self._has_view_hook:
            return HttpResponse(status=204)
        try:
            with slot.active():
                if access in (Access.OPTIONAL, Access.CLOSED):
                    credential = await sync_to_async(_credential)(request) if checks.credential else _credential(request)
                    client = checks.client_for(access, credential, request.META.get("REMOTE_ADDR"))
                    request.weir_principal = await checks.verify_async(client)
                    request.weir = slot.client = client
                response = await self.get_response(request)
        except Exception as error:
            response = self.process_exception(request, error)
            if response is None:
                raise
        finally:
            _end_with(response, slot)
        return _only_cors(response) if access is Access.PREFLIGHT else response

    def process_exception(self, request: Any, exception: Exception) -> Any:
        refusal = guard().refusal(exception)
        if refusal is None:
            return None
        login_url = _settings().get("login_url")
        if login_url and refusal.status == 401 and isinstance(exception, Problem) and exception.anonymous:
            return redirect_to_login(request, login_url) or _response(refusal)
        return _response(refusal)


def _response(reply: Reply) -> Any:
    return HttpResponse(reply.body, status=reply.status, headers=reply.headers)


def _skip_preflight(request: Any, *view: Any) -> Any:
    """Answer a preflight in place of its view, after the inner middleware has seen it."""
    return HttpResponse(status=204) if getattr(request, "_weir_access", None) is Access.PREFLIGHT else None


async def _skip_preflight_async(request: Any, *view: Any) -> Any:
    return _skip_preflight(request)


def _only_cors(response: Any) -> Any:
    return _response(preflight_reply(response.status_code, response.items()))


def _credential(request: Any) -> object:
    function = guard().credential
    if function is None:
        return request.META.get("HTTP_AUTHORIZATION")
    if _is_async(function):
        return cast(Any, async_to_sync)(function)(request)
    return function(request)


def _end_with(response: Any, slot: Slot) -> None:
    """Remove the client now, or at the end of a streamed response."""
    if response is None or not response.streaming or getattr(response, "file_to_stream", None):
        slot.client = None
    elif getattr(response, "is_async", False):
        response.streaming_content = async_body(slot, response.streaming_content)
    else:
        response.streaming_content = Body(slot, response.streaming_content)


def require(action: str, object: str = "id") -> Callable[[View], View]:
    """Return a decorator that responds with 404 or 403 unless the principal may perform the action on the
    object whose ID is in a path parameter."""

    def decorate(view: View) -> View:
        def checked(*args: Any, **kwargs: Any) -> Any:
            check(authenticated(), action, kwargs, object)
            return view(*args, **kwargs)

        async def checked_async(*args: Any, **kwargs: Any) -> Any:
            await check_async(authenticated(), action, kwargs, object)
            return await view(*args, **kwargs)

        return cast(View, functools.wraps(view)(checked_async if _is_async(view) else checked))

    return decorate
