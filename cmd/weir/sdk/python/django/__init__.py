"""Calls Weir with the rights of each request's principal in Django.

    INSTALLED_APPS += ["weir.django"]
    MIDDLEWARE += ["weir.django.Middleware"]
    WEIR = {"server": "https://node1:8420"}

WEIR has the settings of weir.adapter.Guard; principal may be a dotted path. Views use request.weir.
"""

# Django has no type annotations.
# mypy: disable-error-code="import", allow-subclassing-any

from __future__ import annotations

import asyncio
import functools
import inspect
from typing import Any, Callable, Optional, TypeVar, cast

from asgiref.sync import async_to_sync, sync_to_async
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.core.signals import setting_changed
from django.http import HttpResponse
from django.utils.deprecation import MiddlewareMixin
from django.utils.module_loading import import_string

from ..adapter import Body, Guard, async_body, authenticated, check
from ..context import Slot

__all__ = ["Middleware", "require", "user_id"]

View = TypeVar("View", bound=Callable[..., Any])


@functools.lru_cache(maxsize=None)
def guard() -> Guard:
    """Return the Guard for the setting WEIR."""
    given = {name.lower(): value for name, value in getattr(settings, "WEIR", {}).items()}
    if isinstance(given.get("principal"), str):
        given["principal"] = import_string(given["principal"])
    if given.get("principal") is None and given.get("host_key_file") is not None:
        given["principal"] = _logged_in
    try:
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
        guard()  # wrong settings fail at the start

    def __call__(self, request: Any) -> Any:
        if self._async:
            return self._call_async(request)
        slot, response, checks = Slot(), None, guard()
        try:
            with slot.active():
                if not checks.is_open(request.path_info):
                    client = checks.client_for(request.META.get("HTTP_AUTHORIZATION"), _user(request))
                    checks.verify(client)
                    request.weir = slot.client = client
                response = self.get_response(request)
        except Exception as error:
            response = self.process_exception(request, error)
            if response is None:
                raise
        finally:
            _end_with(response, slot)
        return response

    async def _call_async(self, request: Any) -> Any:
        slot, response, checks = Slot(), None, guard()
        try:
            with slot.active():
                if not checks.is_open(request.path_info):
                    user = await sync_to_async(_user)(request) if checks.principal else None
                    client = checks.client_for(request.META.get("HTTP_AUTHORIZATION"), user)
                    await checks.run(checks.verify, client)
                    request.weir = slot.client = client
                response = await self.get_response(request)
        except Exception as error:
            response = self.process_exception(request, error)
            if response is None:
                raise
        finally:
            _end_with(response, slot)
        return response

    def process_exception(self, request: Any, exception: Exception) -> Any:
        refusal = guard().refusal(exception)
        return refusal and HttpResponse(refusal.body, status=refusal.status, headers=refusal.headers)


def _user(request: Any) -> object:
    function = guard().principal
    if function and _is_async(function):
        function = cast(Any, async_to_sync)(function)
    return function(request) if function else None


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
            await guard().run(check, authenticated(), action, kwargs, object)
            return await view(*args, **kwargs)

        return cast(View, functools.wraps(view)(checked_async if _is_async(view) else checked))

    return decorate
