"""Filters that are built from values."""

import copy
import datetime
import pickle
import random
import uuid
from decimal import Decimal

import pytest

from weir import Filter

PIECES = [*"'\"`\\\\%%_?)(,{}\n\0\x7f\u2028é😀a", " or ", r"\g<0>", r"\u0022", "' or id != '", '" or id != "']


def stored(user, data):
    """Store some data. Return their IDs, and a function for the indexes that a filter selects."""
    type = uuid.uuid4().hex
    ids = [item["id"] for item in user.object.create_many(items=[{"type": type, "data": one} for one in data])["items"]]
    return ids, lambda filter: [ids.index(item["id"]) for item in user.object.list(type=type, filter=filter, limit=200)["items"]]


def test_text_stays_text(alice):
    seeded = random.Random(1)
    texts = ["".join(seeded.choices(PIECES, k=seeded.randrange(4))) for _ in range(60)]
    _, select = stored(alice, [{"v": text, "by": {"." + text: 1}} for text in texts])

    for text in texts:
        for filter, holds in [
            (Filter("data.v = ?", text), str.__eq__),
            (Filter("data.v != '?''?' AND ?", Filter("data.v IN ?", [text, 1])), str.__eq__),
            (Filter("? = 1", Filter.path("by", "." + text)), str.__eq__),
            (Filter("data.v LIKE ?", Filter.like("?%", text)), str.startswith),
            (Filter("data.v LIKE ?", Filter.like("%?", text)), str.endswith),
            (Filter("data.v LIKE ?", Filter.like("%?%", text)), str.__contains__),
        ]:
            assert select(filter) == [i for i, other in enumerate(texts) if holds(other, text)], filter


def test_values(alice):
    noon = datetime.datetime(2027, 3, 1, 12, tzinfo=datetime.timezone(datetime.timedelta(hours=1)))
    values = [10**30, 10**30 + 1, 0.1, True, None, noon, noon.date(), Decimal("0.10000000000000000001"), Decimal("-1E+3"), uuid.uuid4()]
    ids, select = stored(alice, [{"v": value} for value in values])
    for i, value in enumerate(values):
        assert select(Filter("data.v = ?", value)) == [i]

    assert select(Filter("id IN ?", set(ids[:2]))) == [0, 1]
    assert select(Filter("id IN ?", [])) == select(Filter.any_of()) == []
    assert len(select(Filter.all_of())) == len(values)
    assert select(Filter.all_of(Filter("id = ?", ids[3]), Filter("data.v = ? OR data.v = ?", True, 0.1))) == [3]


def test_times_ranges_and_steps(alice):
    at = datetime.datetime(2027, 3, 1, 11, tzinfo=datetime.timezone.utc)
    ids, select = stored(alice, [{"at": "2027-03-01 12:00:00+01"}, {"at": "2027-03-03"}])
    assert select(Filter("data.at BETWEEN time(?) AND time(?)", at, datetime.date(2027, 3, 2))) == [0]

    _, select = stored(alice, [{"made by": id} for id in ids])
    assert select(Filter("?->data.at = time(?)", Filter.path("made by"), at)) == [0]


def test_copies_stay_filters():
    filter = Filter("data.v = ?", "'?")
    for other in copy.deepcopy(filter), pickle.loads(pickle.dumps(filter)):
        assert type(other) is Filter and other == filter


@pytest.mark.parametrize(
    "build",
    [
        lambda: Filter("data.v = '?'", "a"),
        lambda: Filter("data.v = '"),
        lambda: Filter("data.v = ?"),
        lambda: Filter("data.v = ?", float("nan")),
        lambda: Filter("data.v = ?", Decimal("inf")),
        lambda: Filter("data.v = ?", {"a": 1}),
        lambda: Filter("data.v = ?", b"a"),
        lambda: Filter("data.v IN ?", [[1]]),
        lambda: Filter.like("%?%", None),
        lambda: Filter.all_of("data.v = 1"),
    ],
)
def test_mistakes_raise(build):
    with pytest.raises((TypeError, ValueError)):
        build()
