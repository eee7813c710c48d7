"""Builds filters from values, so that the text of a user cannot change their meaning."""

from __future__ import annotations

import datetime
import decimal
import json
import math
import re
import uuid
from typing import Any, Collection, List, Sequence, Tuple, Type, TypeVar, Union

from .values import ExactFloat, encode

#: A value in a filter.
Value = Union[str, int, float, decimal.Decimal, datetime.date, uuid.UUID, None]

_Text = TypeVar("_Text", bound=str)

#: A text or a name in quotes, in which a question mark is not a placeholder, or else a placeholder or an unclosed quote.
_TOKEN = re.compile(r"""'[^']*'|`[^`]*`|"(?:\\.|[^"\\])*"|[?'"`]""", re.DOTALL)


class Filter(str):
    """A filter with a value in the place of each question mark: Filter("data.name = ? AND data.tag IN ?", name, tags).

    A list, tuple or set becomes the list of IN, and another Filter is put in parentheses. The template must not contain
    the text of a user."""

    __slots__ = ()

    def __new__(cls, template: str, *values: Union[Value, Collection[Value]]) -> Filter:
        return str.__new__(cls, _interleave(_split(template), [_write(value) for value in values]))

    def __reduce__(self) -> Tuple[Any, ...]:
        return _verbatim, (type(self), str(self))

    @staticmethod
    def all_of(*filters: Filter) -> Filter:
        """Return a filter that matches if all of some filters do."""
        return _join(filters, " AND ", "id IS NOT NULL")

    @staticmethod
    def any_of(*filters: Filter) -> Filter:
        """Return a filter that matches if one of some filters does."""
        return _join(filters, " OR ", "id IS NULL")

    @staticmethod
    def like(template: str, *texts: str) -> Part:
        """Return a pattern for LIKE in which only the % of the template are wildcards: Filter.like("%?%", words)."""
        literals = [re.sub(r"[\\%]", r"\\\g<0>", text) for text in texts]
        pattern = _interleave(template.replace("\\", "\\\\").split("?"), literals)
        return Part(json.dumps(pattern, ensure_ascii=False) + (" ESCAPE '\\'" if "\\\\" in pattern else ""))

    @staticmethod
    def path(*names: str) -> Part:
        """Return the path of a field of the data: Filter.path("address", "zip code")."""
        return Part("data" + "".join(".`" + name.replace("`", "``") + "`" for name in names))


class Part(str):
    """A pattern or a path for a place in a filter."""

    __slots__ = ()


def _verbatim(cls: Type[_Text], text: str) -> _Text:
    return str.__new__(cls, text)


def _split(template: str) -> List[str]:
    """Return the texts between the placeholders."""
    texts, start = [], 0
    for token in _TOKEN.finditer(template):
        if token[0] == "?":
            texts.append(template[start : token.start()])
            start = token.end()
        elif len(token[0]) == 1:
            raise ValueError("the filter has a quote that is not closed")
    return texts + [template[start:]]


def _interleave(texts: Sequence[str], values: Sequence[str]) -> str:
    if len(values) != len(texts) - 1:
        raise ValueError(f"the template has {len(texts) - 1} placeholders for {len(values)} values; write a ? for each, without quotes")
    return texts[0] + "".join(value + text for value, text in zip(values, texts[1:]))


def _join(filters: Sequence[Filter], operator: str, of_none: str) -> Filter:
    if not all(isinstance(item, Filter) for item in filters):
        raise TypeError("build each condition with weir.Filter")
    return _verbatim(Filter, operator.join(map(_scalar, filters)) or of_none)


def _write(value: object) -> str:
    if isinstance(value, Collection) and not isinstance(value, (str, bytes, bytearray, dict)):
        return "(" + ", ".join(map(_scalar, value)) + ")"
    return _scalar(value)


def _scalar(value: object) -> str:
    if isinstance(value, Filter):
        return f"({value})"
    if isinstance(value, Part):
        return str(value)
    if isinstance(value, str):
        return json.dumps(value, ensure_ascii=False)
    if isinstance(value, float) and not isinstance(value, ExactFloat) and not math.isfinite(value):
        raise TypeError(f"a filter has no number {value}; check it before the call")
    if value is None or isinstance(value, (int, float, decimal.Decimal, datetime.date, uuid.UUID)):
        return encode(value)
    raise TypeError(f"a filter cannot compare with a {type(value).__name__}; pass a text, a number, a time, a boolean or None")
