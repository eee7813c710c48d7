"""Converts values to JSON and to the texts of a URL, and back. Numbers keep their digits."""

from __future__ import annotations

import datetime
import decimal
import json
import urllib.parse
import uuid
from typing import Any, Optional, Tuple, Union

from .errors import Problem
from .serializers import register_float

_PLAIN = frozenset({str, int, float, bool, type(None)})


class ExactFloat(float):
    """A number of a response that a float would write with other digits, such as 19.90 or 1e400."""

    __slots__ = ("digits",)
    digits: str

    def __new__(cls, value: Any = 0.0) -> ExactFloat:
        """Return a number with the digits of a float. Libraries such as statistics convert their results to the type of their input."""
        return exact_float(repr(float(value)))

    def __reduce__(self) -> Tuple[Any, Tuple[str]]:
        return exact_float, (self.digits,)


class ExactDecimal(decimal.Decimal):
    """A number of a response that a Decimal would write in another notation, such as 0.00000010."""

    __slots__ = ("digits",)
    digits: str

    def __new__(cls, value: Any = "0", context: Optional[decimal.Context] = None) -> ExactDecimal:
        """Return a number with the digits of a Decimal."""
        return exact_decimal(str(decimal.Decimal(value, context)))

    def __reduce__(self) -> Tuple[Any, Tuple[str]]:
        return exact_decimal, (self.digits,)


def exact_float(digits: str) -> ExactFloat:
    """Return a float that is written as the given JSON number."""
    register_float(ExactFloat)

    number = float.__new__(ExactFloat, digits)
    number.digits = digits
    return number


def exact_decimal(digits: str) -> ExactDecimal:
    """Return a Decimal that is written as the given JSON number."""
    number = decimal.Decimal.__new__(ExactDecimal, digits)
    number.digits = digits
    return number


def _read_float(digits: str) -> float:
    number = float(digits)
    return number if repr(number) == digits else exact_float(digits)


def _read_decimal(digits: str) -> Union[decimal.Decimal, float]:
    try:
        number = decimal.Decimal(digits)
    except decimal.InvalidOperation:  # the exponent has more than 18 digits
        return exact_float(digits)
    if number.is_nan():  # the same, if the context of the thread does not trap it
        return exact_float(digits)
    return number if str(number) == digits else exact_decimal(digits)


_FLOATS = json.JSONDecoder(parse_float=_read_float)
_DECIMALS = json.JSONDecoder(parse_float=_read_decimal)


def decode(content: bytes, decimals: bool) -> Any:
    """Return the value of a JSON text. With decimals, a number with a fraction or an exponent is a Decimal."""
    return (_DECIMALS if decimals else _FLOATS).decode(content.decode("utf-8-sig"))


def encode(value: object) -> str:
    """Return a value as JSON."""
    # The module json cannot write given digits. So they pass as a string between two markers, which are removed with the quotes.
    marker = ""

    def prepare(value: object) -> object:
        nonlocal marker
        if isinstance(value, dict):
            return {_key(name): member if type(member) in _PLAIN else prepare(member) for name, member in value.items()}
        if isinstance(value, (list, tuple)):
            return [item if type(item) in _PLAIN else prepare(item) for item in value]
        if isinstance(value, (decimal.Decimal, ExactFloat)):
            if isinstance(value, decimal.Decimal) and not value.is_finite():
                raise TypeError(f"JSON has no number {value}; send None or a text")
            marker = marker or uuid.uuid4().hex
            return marker + text(value) + marker
        return _key(value)

    encoded = json.dumps(prepare(value))
    return encoded.replace(f'"{marker}', "").replace(f'{marker}"', "") if marker else encoded


def _key(value: object) -> object:
    """Convert the values that are strings in JSON, and so can also be the name of a member."""
    if type(value) is not str and isinstance(value, (datetime.date, uuid.UUID)):
        return text(value)
    return value


def text(value: object) -> str:
    """Return a value as the text of a parameter or a header."""
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, (ExactFloat, ExactDecimal)):
        return value.digits
    if isinstance(value, datetime.datetime):
        offset = value.utcoffset()
        if offset and offset % datetime.timedelta(minutes=1):  # RFC 3339 has no seconds in an offset
            value = value.astimezone(datetime.timezone.utc)
        return value.isoformat()
    return str(value)


def instant(value: object) -> object:
    """Return the argument for a parameter that is a time. A date stands for its start in UTC, as in a filter."""
    if isinstance(value, datetime.date) and not isinstance(value, datetime.datetime):
        return datetime.datetime(value.year, value.month, value.day, tzinfo=datetime.timezone.utc)
    return value


def quote(value: object, *routes: str) -> str:
    """Return a value as one segment of a path. routes are the words that would select another operation there."""
    segment = text(value)
    if segment in routes:
        detail = f"the call was not sent: {segment} is not an ID"
        raise Problem(400, {"type": "/problems/invalid-id", "title": "Invalid id", "code": "invalid-id", "detail": detail})
    if segment in ("", ".", ".."):  # a server would resolve it to the path of another operation
        detail = "the call was not sent: an ID or key cannot be empty, . or .."
        raise Problem(422, {"type": "/problems/validation-failed", "title": "Validation failed", "code": "validation-failed", "detail": detail})
    return urllib.parse.quote(segment, safe="")
