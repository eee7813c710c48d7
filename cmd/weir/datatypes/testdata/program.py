"""A correct program, and then mistakes. mypy --strict fails unless each line with an ignored error has that error."""

import asyncio
import decimal
import json
import os
from typing import Optional

import weir
from model import AsyncModel, Contact, Model

client = weir.Client()
db = Model(client)

acme = db.company.create(data={"name": "Acme"}, reason="a test")
ann = db.contact.create(
    data={
        "name": "Ann",
        "email": "ann@example.com",
        "plan": "pro",
        "salary": 100,
        "company": acme["id"],
        "nickname": None,
        "serial": 10**25,
        "balance": decimal.Decimal("19.90"),
        "home": {"city": "Bern", "zip": 3000},
        "payment": {"kind": "card", "last4": "1234"},
        "first-name": "Ann",
    }
)
assert ann["data"]["home"]["zip"] + 1 == 3001 and ann["data"]["serial"] == 10**25
payment = ann["data"]["payment"]
assert payment["kind"] == "card" and payment["last4"] == "1234"

patched = db.contact.patch(ann["id"], patch={"home": {"zip": 3001}, "nickname": None, "phone": None}, version=ann["version"])
assert patched["data"]["home"] == {"city": "Bern", "zip": 3001}

data = db.company.get(acme["id"])["data"]
data["employees"] = 2
db.company.update(acme["id"], data=data)
assert db.company.upsert(key="name", data={"name": "Acme", "employees": 3})["existing"]

page = db.contact.list(filter=weir.Filter("data.name = ?", "Ann"), expand="data.company")
assert [page["included"][item["data"]["company"]]["data"]["employees"] for item in page["items"]] == [3]
assert db.contact.get(ann["id"], expand="data.company")["included"][acme["id"]]["data"]["name"] == "Acme"
assert [item["data"]["name"] for item in db.company.all(limit=1)] == ["Acme"]
assert db.contact.count()["count"] == 1
try:
    db.contact.get(acme["id"])
    raise AssertionError("a company was read as a contact")
except weir.Problem as problem:
    assert problem.code == "not-found"

other = db.tree.create(data={"value": 1})["id"]
for verb, arguments in ("patch", {"patch": {"name": "X"}}), ("update", {"data": {"name": "X"}}), ("modify", {"set": {"name": "X"}}):
    try:
        getattr(db.company, verb)(other, **arguments)
        raise AssertionError("a tree was written as a company")
    except weir.Problem as problem:
        assert problem.code == "not-found"
assert db.tree.get(other)["version"] == 1

modified = db.contact.modify(ann["id"], if_="data.name = 'Ann'", set={"mobile": "1"}, add={"data.home.zip": 1}, insert={"data.tags": ["a"]})
assert (modified["data"]["mobile"], modified["data"]["home"]["zip"], modified["data"]["tags"]) == ("1", 3002, ["a"])

first = {"$result": [0, "id"]}
results = client.batch(
    [
        db.company.batch.create(data={"name": "Batch"}, reason="a test"),
        db.company.batch.update(first, data={"name": "Batch", "employees": 1}),
        db.company.batch.patch(first, patch={"employees": 2}, version=2),
        db.company.batch.modify(first, if_="data.employees = 2", add={"data.employees": 3}),
        db.company.batch.upsert(key="name", data={"name": "Batch 2"}),
        db.contact.batch.patch(ann["id"], patch={}, ids={"/patch/company": 0}),
    ]
)["results"]
assert results[5]["data"]["company"] == results[0]["id"]
assert (results[3]["data"]["employees"], results[4]["type"]) == (5, "company")

tree = db.tree.create(data={"value": 1, "flag": True, "children": [{"value": 2, "next": None}]})
assert tree["data"]["children"][0]["value"] == 2
odd = db.x2_awkward_names.create(data={"class": "a", "2fa": True, "": "b", "same": {"kind": "b", "value": 1}, "pair": ["a", 1]})
assert odd["data"]["2fa"]
db.class_.create(data={"anything": [1]})


async def hidden() -> None:
    contacts = AsyncModel(weir.AsyncClient()).contact
    assert (await contacts.get(ann["id"]))["data"].get("salary") == "[REDACTED]"
    assert [item["data"].get("email") async for item in contacts.all()] == [None]


client.rule.create(**json.loads(os.environ["REDACTION"]))
asyncio.run(hidden())
assert db.contact.create(data={"name": "Ben", "email": "ben@example.com", "salary": 1})["data"]["plan"] == "free"


async def mistakes(contact: Contact, other: AsyncModel) -> Optional[int]:
    db.contcat  # type: ignore
    db.contact.create(data={"name": "a", "email": "a", "salary": 1, "moblie": "1"})  # type: ignore
    db.contact.create(data={"name": "a", "email": "a", "salary": "1"})  # type: ignore
    db.contact.create(data={"name": "a"})  # type: ignore
    db.contact.create(data={"name": "a", "email": "a", "salary": 1, "plan": "gold"})  # type: ignore
    db.contact.create(data={"name": "a", "email": "a", "salary": 1, "phone": "1"})  # type: ignore
    db.contact.update("", data={"name": "a", "email": "a", "salary": 1})  # type: ignore
    db.company.update("", data={"name": "a", "employes": 1})  # type: ignore
    db.company.create(data={"name": "a"}, scopeid="a")  # type: ignore
    db.contact.patch("", patch={"home": {"ctiy": "a"}})  # type: ignore
    db.contact.patch("", patch={"name": None})  # type: ignore
    db.contact.patch("", patch={"offices": [{"city": "a"}]})  # type: ignore
    db.company.upsert(key="name", data={"name": 1})  # type: ignore
    db.tree.create(data={"value": "1"})  # type: ignore
    db.contact.modify("", set={"moblie": "1"})  # type: ignore
    db.contact.modify("", add={"data.slary": 1})  # type: ignore
    db.contact.modify("", add={"data.salary": 1.5})  # type: ignore
    db.contact.modify("", remove={"data.tags": [1]})  # type: ignore
    db.company.batch.create(data={"name": "a", "employes": 1})  # type: ignore
    other.contact.batch.patch(first, patch={"name": 1})  # type: ignore
    db.contact.batch.modify(first, insert={"data.tgas": ["a"]})  # type: ignore
    db.company.batch.create(data={"name": "a"}, scope_id=first)
    db.contact.get("")["data"]["nmae"]  # type: ignore
    db.contact.list()["items"][0]["data"]["nmae"]  # type: ignore
    next(db.contact.all())["data"]["nmae"]  # type: ignore
    (await other.contact.get(""))["data"]["nmae"]  # type: ignore
    db.contact.watch({}, lambda page: page["items"][0]["data"]["nmae"])  # type: ignore
    page["included"][""]["data"]["email"]  # type: ignore
    return contact.get("salary")  # type: ignore
