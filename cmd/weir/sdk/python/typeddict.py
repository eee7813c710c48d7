"""The TypedDict that pydantic accepts, so that the types of schema are models for FastAPI."""

from typing import TYPE_CHECKING

__all__ = ["NotRequired", "TypedDict"]

if TYPE_CHECKING:
    from typing_extensions import NotRequired, TypedDict
else:
    try:
        # Before Python 3.12, pydantic 2 rejects the TypedDict of typing. Each pydantic installs this package.
        from typing_extensions import NotRequired, TypedDict
    except ImportError:
        import typing

        NotRequired, TypedDict = getattr(typing, "NotRequired", typing.Optional), typing.TypedDict
