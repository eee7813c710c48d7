"""Numbers, times and UUIDs."""

import asyncio
import copy
import datetime
import io
import json
import os
import pickle
import random
import sqlite3
import statistics
import subprocess
import sys
import uuid
import xmlrpc.client
from decimal import Decimal

import pytest
import ruamel.yaml
import yaml

import weir
import weir.values

NUMBERS = ["0.1234567890123456789012345", "1e400", "-1E-400", "1e9999999999999999999999", "9" * 60, "19.90", "1e2", "0.00000010", "-0.0", "0.5"]


def stored(client, id):
    """Return the data of an object, with its numbers as texts."""
    return json.loads(client.call("GET", "/v1/objects/" + id, raw=True), parse_float=str, parse_int=str)["data"]


@pytest.fixture
def numbers(alice):
    return alice.object.create(type="numbers", data={"list": [{"n": weir.values.exact_float(digits)} for digits in NUMBERS]})["id"]


@pytest.mark.parametrize("decimals", [False, True])
@pytest.mark.parametrize("clone", [lambda data: data, copy.deepcopy, lambda data: pickle.loads(pickle.dumps(data))])
def test_get_and_update_change_no_number(node, alice, numbers, decimals, clone):
    client = weir.Client(node.url, alice.token, decimals=decimals)
    data = clone(client.object.get(numbers)["data"])
    client.object.update(numbers, data={**data, "updated": True})
    client.batch([{"op": "object.patch", "input": {"id": numbers, "patch": {"again": tuple(data["list"])}}}])
    expected = [{"n": digits} for digits in NUMBERS]
    assert stored(alice, numbers) == {"list": expected, "updated": True, "again": expected}


def test_default_answers_are_those_of_the_module_json(alice, numbers):
    answer, plain = alice.object.get(numbers), json.loads(alice.call("GET", "/v1/objects/" + numbers, raw=True))
    assert answer == plain and repr(answer) == repr(plain) and json.dumps(answer) == json.dumps(plain)
    long, ordinary = answer["data"]["list"][0]["n"], answer["data"]["list"][-1]["n"]
    assert isinstance(long, float) and type(long + 0) is type(ordinary) is float


def dump_with_ruamel(value, kind):
    text = io.StringIO()
    ruamel.yaml.YAML(typ=kind).dump(value, text)
    return text.getvalue()


@pytest.mark.parametrize(
    "dump",
    [
        yaml.safe_dump,
        yaml.dump,
        lambda value: yaml.dump(value, Dumper=yaml.CSafeDumper),
        lambda value: dump_with_ruamel(value, "safe"),
        lambda value: dump_with_ruamel(value, "rt"),
        lambda value: xmlrpc.client.dumps((value,)),
        lambda value: sqlite3.connect(":memory:").execute("select ?, ?", value[:2]).fetchone(),
    ],
)
def test_other_libraries_write_numbers_like_floats(alice, numbers, dump):
    floats = [item["n"] for item in alice.object.get(numbers)["data"]["list"] if isinstance(item["n"], float)]
    assert dump(floats * 2) == dump([float(number) for number in floats] * 2)


@pytest.mark.parametrize("prelude", ["", "import yaml; yaml.SafeDumper.add_representer(complex, None)"])
def test_a_pickled_number_works_in_another_process(prelude):
    program = f"""{prelude}
import pickle, sys, weir.values
data = pickle.load(sys.stdin.buffer)
import yaml
print(yaml.safe_dump(data), weir.values.encode(data))"""

    pickled = pickle.dumps(weir.values.decode(b"[19.90]", False))
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    output = subprocess.check_output([sys.executable, "-c", program], input=pickled, env=environment)
    assert output.split() == [b"-", b"19.9", b"[19.90]"]


@pytest.mark.parametrize("file, code", [("yaml.py", "print('ran')"), ("yaml/__init__.py", "raise RuntimeError")])
def test_another_module_named_yaml_does_not_affect_a_read(tmp_path, file, code):
    (tmp_path / file).parent.mkdir(exist_ok=True)
    (tmp_path / file).write_text(code)

    program = "import weir.values; print(weir.values.decode(b'19.90', False))"
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join([str(tmp_path), *sys.path])}
    assert subprocess.check_output([sys.executable, "-c", program], env=environment).split() == [b"19.9"]


@pytest.mark.parametrize("decimals", [False, True])
def test_any_number_keeps_its_text(decimals):
    generator = random.Random(1)

    def digits():
        return "".join(generator.choices("0019", k=generator.choice([1, 2, 15, 17, 30])))

    for _ in range(3000):
        fraction, exponent = generator.choice(["", "." + digits()]), generator.choice(["", "", "e", "E+", "e-"])
        number = generator.choice(["", "-"]) + str(int(digits())) + fraction + (exponent and exponent + digits())
        if number != "-0":
            assert weir.values.encode(weir.values.decode(number.encode(), decimals)) == number


@pytest.mark.parametrize("decimals", [False, True])
def test_results_with_the_type_of_a_read_number_are_written_as_usual(decimals):
    prices = weir.values.decode(b"[1e1, 2e1, 7.5e0]", decimals)
    kind = type(prices[0])
    assert weir.values.encode([statistics.mean(prices), kind(" .5"), kind(0.25)]) == "[12.5, 0.5, 0.25]"


def test_decimals_in_sums_and_events(node, alice):
    client, price = weir.Client(node.url, alice.token, decimals=True), Decimal("12345678901234567890.10")
    for _ in range(2):
        client.object.create(type="price", data={"net": price})
    assert client.object.count(filter=f"data.net = {price}")["count"] == 2
    assert client.object.count(type="price", sum="data.net")["sum"] == {"data.net": Decimal("24691357802469135780.20")}

    async def main():
        store = weir.AsyncClient.from_client(client)
        scope = (await store.scope.create(name="Shop"))["id"]
        async with store.event.stream(type="custom.*") as events:
            await store.event.emit(type="custom.paid", scope_id=scope, data={"net": price})
            return (await anext(events))["data"]["net"]

    assert repr(asyncio.run(main())) == repr(price)


def test_times_and_uuids(alice, note):
    id, day = uuid.uuid4(), datetime.date(2020, 3, 1)
    noon = datetime.datetime(2020, 3, 1, 12, tzinfo=datetime.timezone(datetime.timedelta(hours=2)))
    odd = noon.replace(tzinfo=datetime.timezone(datetime.timedelta(seconds=30)))
    data = {"id": id, "times": [day, noon, odd, noon.replace(tzinfo=None)], id: 1}
    times = ["2020-03-01", "2020-03-01T12:00:00+02:00", "2020-03-01T11:59:30+00:00", "2020-03-01T12:00:00"]
    expected = {"id": str(id), "times": times, str(id): 1}
    assert alice.batch([{"op": "object.create", "input": {"type": "event", "data": data}}])["results"][0]["data"] == expected
    assert alice.file.put(note, "a", content=b"", metadata=data)["data"]["metadata"] == expected
    for time in day, noon:
        assert len(alice.object.list(type="event", created_after=time)["items"]) == 1
        assert len(alice.object.list(type="event", created_before=time)["items"]) == 0
    with pytest.raises(weir.Problem, match="created_after"):
        alice.object.list(created_after=noon.replace(tzinfo=None))


@pytest.mark.parametrize("value", [Decimal("NaN"), Decimal("-Infinity"), {1}, b""])
def test_value_without_json_is_an_error(stopped, value):
    with pytest.raises(TypeError):
        weir.Client(stopped).object.create(type="note", data={"value": value})
