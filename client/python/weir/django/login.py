"""Sends an anonymous browser to the login page."""

# Django has no type annotations.
# mypy: disable-error-code="import"

import urllib.parse
from typing import Any

from django.http import HttpResponseRedirect
from django.shortcuts import resolve_url
from django.utils.http import escape_leading_slashes


def redirect_to_login(request: Any, login_url: Any) -> Any:
    """Return a redirect with the URL of the request in next, or None for a program and for the login page itself.

    The function of this name in django.contrib.auth needs that app, which token mode does not."""
    if "text/html" not in request.headers.get("Accept", "").lower():
        return None
    login = urllib.parse.urlsplit(resolve_url(login_url))
    same_site = login.netloc in ("", request.get_host())
    if same_site and urllib.parse.unquote(login.path) == request.path:
        return None
    query = [(name, value) for name, value in urllib.parse.parse_qsl(login.query, keep_blank_values=True) if name != "next"]
    path = escape_leading_slashes(request.get_full_path())  # a browser reads //name as another site
    query.append(("next", path if same_site else request.build_absolute_uri()))
    response = HttpResponseRedirect(login._replace(query=urllib.parse.urlencode(query, safe="/")).geturl())
    response["Cache-Control"] = "no-store"
    return response
