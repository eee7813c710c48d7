"""The TypedDict that pydantic accepts, so that the types of schema are models for FastAPI."""

import functools
import sys
from typing import TYPE_CHECKING, Any, Iterable

__all__ = ["NotRequired", "TypedDict", "add_aliases"]

if TYPE_CHECKING:
    from typing_extensions import NotRequired, TypedDict
else:
    try:
        # Before Python 3.12, pydantic 2 rejects the TypedDict of typing. Each pydantic installs this package.
        from typing_extensions import NotRequired, TypedDict
    except ImportError:
        import typing

        NotRequired, TypedDict = getattr(typing, "NotRequired", typing.Optional), typing.TypedDict

#: pydantic 1 rejects fields with these names, because its models have such methods.
_RESERVED = {"construct", "copy", "dict", "json", "schema", "validate"}


def add_aliases(types: Iterable[Any]) -> None:
    """Make types with a reserved field name usable as pydantic 1 models."""
    for shape in types:
        if hasattr(shape, "__required_keys__") and _RESERVED & set(shape.__annotations__):
            shape.__get_validators__ = _Validators()


class _Validators:
    """An attribute that exists only for pydantic 1."""

    def __get__(self, instance: object, shape: Any) -> Any:
        if not getattr(sys.modules.get("pydantic"), "VERSION", "").startswith("1."):
            raise AttributeError("__get_validators__")
        model = _model(shape)
        return lambda: [lambda value: model.parse_obj(value).dict(by_alias=True, exclude_unset=True)]


@functools.lru_cache(maxsize=None)
def _model(shape: Any) -> Any:
    pydantic = sys.modules["pydantic"]
    fields = {
        name + "_": (member, pydantic.Field(... if name in shape.__required_keys__ else None, alias=name))
        for name, member in shape.__annotations__.items()
    }
    shape.__pydantic_model__ = pydantic.create_model(shape.__name__, **fields)  # the source of its JSON Schema
    return shape.__pydantic_model__
