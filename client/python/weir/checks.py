"""What require and the routes of the adapters ask of the store."""

from __future__ import annotations

import contextlib
from typing import Any, Iterator, Mapping

from .adapter import Unauthenticated
from .api import Client
from .async_api import AsyncClient
from .context import NoClient, current
from .errors import Problem


def authenticated() -> Client:
    """Return the client of the request. On an open path, the response is 401."""
    try:
        return current()
    except NoClient as error:
        raise Unauthenticated() from error


def check(client: Client, action: str, parameters: Mapping[str, Any], name: str) -> None:
    """Raise Problem unless the client may perform an action on the object that a path parameter names."""
    id = _object_id(parameters, name)
    with _checking():
        if client.access.check(action=action, object_id=id, admit="objects")["allowed"]:
            return
    client.object.get(id)  # raises the 404 of the store unless the principal may know that the object exists
    raise _denied(client)


async def check_async(client: Client, action: str, parameters: Mapping[str, Any], name: str) -> None:
    """Like check."""
    id, store = _object_id(parameters, name), AsyncClient.from_client(client)
    with _checking():
        if (await store.access.check(action=action, object_id=id, admit="objects"))["allowed"]:
            return
    await store.object.get(id)
    raise _denied(client)


def _object_id(parameters: Mapping[str, Any], name: str) -> str:
    if name not in parameters:
        raise LookupError(f"the route has no path parameter {name}; name one in require(object=...)")
    return str(parameters[name])


@contextlib.contextmanager
def _checking() -> Iterator[None]:
    try:
        yield
    except Problem as problem:
        if any(item.get("pointer") == "/action" for item in problem.errors):
            raise ValueError(f"require has an unknown action: {problem.detail}") from problem
        if problem.status not in (400, 422):
            raise
        detail = "there is nothing here that you can see; check the id and the key you use"
        raise Problem(404, {"type": "/problems/not-found", "title": "Not found", "code": "not-found", "detail": detail}) from problem


def _denied(client: Client) -> Problem:
    if not client.token:
        return Unauthenticated(anonymous=True)
    detail = "you may not do this with the object; ask its owner"
    return Problem(403, {"type": "/problems/permission-denied", "title": "Permission denied", "code": "permission-denied", "detail": detail})


@contextlib.contextmanager
def audit_query() -> Iterator[str]:
    """Return the path of audit.entries, for a call with the query parameters of a request."""
    try:
        yield "/v1/audit/entries"
    except Problem as problem:
        if problem.status != 400:
            raise
        raise Problem(422, problem.members) from problem
