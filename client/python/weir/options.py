"""Reports unknown options together with the name that was probably meant."""

from __future__ import annotations

import difflib
import functools
import inspect
from typing import Any, Callable, Collection, FrozenSet, Iterable, TypeVar, cast

Function = TypeVar("Function", bound=Callable[..., Any])


def check_names(owner: str, given: Iterable[str], known: Collection[str]) -> None:
    """Raise TypeError for the first name that is not known."""
    for name in given:
        if name not in known:
            near = difflib.get_close_matches(str(name).lower(), known, n=1)
            hint = f"; did you mean {near[0]!r}?" if near else ""
            raise TypeError(f"{owner}() got an unexpected keyword argument {name!r}{hint}")


def names_of(function: Callable[..., Any]) -> FrozenSet[str]:
    """Return the names of the arguments of a method, without self."""
    code = inspect.unwrap(function).__code__
    return frozenset(code.co_varnames[1 : code.co_argcount + code.co_kwonlyargcount])


def checked(method: Function) -> Function:
    """Return a method that calls check_names first."""
    owner, known = method.__qualname__, names_of(method)

    def call(*args: Any, **arguments: Any) -> Any:
        check_names(owner, arguments, known)
        return method(*args, **arguments)

    async def call_async(*args: Any, **arguments: Any) -> Any:
        check_names(owner, arguments, known)
        return await method(*args, **arguments)

    return cast(Function, functools.wraps(method)(call_async if inspect.iscoroutinefunction(method) else call))
