"""Client and AsyncClient."""

import asyncio
import base64
import copy
import datetime
import decimal
import hashlib
import inspect
import io
import multiprocessing
import os
import pickle
import urllib.request
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest

import weir


def test_environment_is_read_only_without_a_server(node, alice, monkeypatch):
    monkeypatch.setenv("WEIR_SERVER", node.url)
    monkeypatch.setenv("WEIR_TOKEN", alice.token)
    assert weir.Client().principal.me()["id"] == alice.id
    for client in weir.Client(node.url), weir.Client(token=None), weir.Client(token=""):
        with pytest.raises(weir.Problem, match="401"):
            client.principal.me()
    monkeypatch.delenv("WEIR_SERVER")
    for server in None, "", alice.token:
        with pytest.raises(ValueError) as error:
            weir.Client(server)
        assert alice.token not in str(error.value)


def test_next_server(node, stopped, alice):
    assert weir.Client(f"{stopped}, {node.url}/", alice.token).principal.me()["id"] == alice.id
    with pytest.raises(weir.Unreachable):
        weir.Client(stopped, alice.token, attempts=2).principal.me()


def test_modify_takes_its_condition_as_if_(alice):
    lamp = alice.object.create(type="product", data={"stock": 1})["id"]
    sale = {"if_": "data.stock >= 1", "add": {"data.stock": decimal.Decimal(-1)}}
    assert alice.object.modify(lamp, **sale)["data"] == {"stock": 0}
    with pytest.raises(weir.Problem) as refused:
        alice.object.modify(lamp, **sale)
    assert refused.value.code == "precondition-failed"


def test_delete_reports_findings(node, alice, caplog):
    notes = [alice.object.create(type="cited", data={})["id"] for _ in range(4)]
    alice.object.create(type="citation", data={"on": notes})
    restrict = {"path": "data.on", "type": "cited", "on_delete": "restrict"}
    node.root.contract.set("citation", schema={}, references=[restrict])

    found = []
    handled = alice.with_findings_handler(found.extend)
    assert handled.object.delete(notes[0]) is None
    asyncio.run(weir.AsyncClient.from_client(handled).object.delete(notes[1]))
    assert [finding["code"] for finding in found] == ["referrers-ignored"] * 2 and not caplog.text

    alice.object.delete(notes[2])
    assert f"referrers-ignored: {notes[2]} is deleted" in caplog.text

    alice.with_findings_handler(lambda findings: 1 / 0).object.delete(notes[3])
    assert "ZeroDivisionError" in caplog.text


def test_lost_response_has_one_effect(relay, alice):
    relay.lose = 2
    weir.Client(relay.url, alice.token).object.create(type="note", data={})
    assert relay.lose == 0 and alice.object.count()["count"] == 1

    relay.lose = 1
    with pytest.raises(weir.Unreachable) as lost:
        weir.Client(relay.url, alice.token, attempts=1).object.create(type="note", data={})
    alice.object.create(type="note", data={}, idempotency_key=lost.value.idempotency_key)
    assert alice.object.count()["count"] == 2


def test_derived_clients_share_a_connection(relay, host, alice, bob, note):
    base = weir.Client(relay.url, host.token)
    acting = base.acting_as(alice.id)
    assert acting.principal.me()["id"] == alice.id
    assert acting.with_token(bob.token).principal.me()["id"] == bob.id
    assert base.principal.me() == host.principal.me()

    created = acting.object.get(note)
    revision = acting.revision
    acting.object.update(note, data={"title": "final"})
    for at in revision, created["created_at"], datetime.datetime.fromisoformat(created["created_at"]):
        assert acting.at(at).object.get(note)["data"] == {"title": "draft"}
    with pytest.raises(weir.Problem):
        acting.at(revision).object.update(note, data={})

    org = acting.org.create(name="Acme", owns_objects=True)["org"]["id"]
    acting.in_org(org).object.create(type="plan", data={})
    for where, types in (org, ["plan"]), ("none", ["note"]):
        assert [item["type"] for item in weir.pages(acting.in_org(where).object.list)] == types
    assert len(relay.connections) == 1

    relay.cut()
    acting.attempts = 1  # a connection that was closed while idle does not count
    assert acting.object.get(note)["version"] == 2


def test_copy_has_its_own_user(host, alice):
    other = copy.copy(host)
    other.act_as = alice.id
    assert other.principal.me()["id"] == copy.copy(alice).id == alice.id != host.principal.me()["id"]


def test_idempotency_key_can_be_a_uuid(alice):
    key = uuid.uuid4()
    assert len({alice.object.create(type="note", data={}, idempotency_key=given)["id"] for given in (key, str(key))}) == 1


@pytest.mark.parametrize("kind", [weir.Client, weir.AsyncClient])
@pytest.mark.parametrize("empty", ["", " ", None, 0, False, weir.OMIT])
def test_empty_values_are_errors(stopped, kind, empty):
    client = kind(stopped, "token")
    for derive in client.acting_as, client.with_token, client.in_org, client.in_branch, client.at:
        with pytest.raises(ValueError):
            derive(empty)
    if empty is not None:
        with pytest.raises(ValueError):
            kind(stopped, "token", act_as=empty)


def test_threads_and_forks(alice):
    notes = [alice.object.create(type="note", data={})["id"] for _ in range(4)]
    concurrent = weir.AsyncClient.from_client(alice)

    def read(id):
        assert asyncio.run(concurrent.object.get(id))["id"] == id
        assert all(alice.object.get(id)["id"] == id for _ in range(25))

    read(notes[0])  # the children inherit an idle connection, and a pool without its threads
    children = [multiprocessing.get_context("fork").Process(target=read, args=(id,), daemon=True) for id in notes]
    for child in children:
        child.start()
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(read, notes * 2))
    for child in children:
        child.join(120)
        assert child.exitcode == 0


def test_async_client_has_the_same_methods(alice):
    other = weir.AsyncClient.from_client(alice)
    nouns = [name for name, value in vars(alice).items() if type(value).__module__ == "weir.api"]
    assert len(nouns) > 20
    for noun in nouns:
        for name, method in inspect.getmembers(getattr(alice, noun), inspect.ismethod):
            twin = getattr(getattr(other, noun), name)
            if not name.startswith("_"):
                assert inspect.signature(twin).parameters == inspect.signature(method).parameters
                assert inspect.iscoroutinefunction(twin) != ("Stream" in twin.__annotations__["return"])


def test_async_client_makes_64_calls_at_once():
    async def main():
        together = asyncio.Barrier(64)

        async def respond(reader, writer):
            await reader.readuntil(b"\r\n\r\n")
            await together.wait()
            writer.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nok")
            writer.close()

        async with await asyncio.start_server(respond, "127.0.0.1", 0) as server:
            client = weir.AsyncClient("http://127.0.0.1:%d" % server.sockets[0].getsockname()[1], attempts=1)
            return await asyncio.gather(*(client.ping() for _ in range(64)))

    assert asyncio.run(main()) == [b"ok"] * 64


def test_stream_continues_until_access_ends(node, relay, alice):
    def create():
        return alice.object.create(type="note", data={})["id"]

    with weir.Client(relay.url, alice.token).event.stream(type="object.created") as events:
        for _ in range(2):  # also before the first event
            relay.cut()
            created = [create(), create()]
            assert [next(events)["target_id"] for _ in created] == created
        later = create()
        with alice.event.stream(type="object.created", cursor=events.cursor) as resumed:
            assert next(resumed)["target_id"] == next(events)["target_id"] == later
        node.root.key.revoke(node.root.key.list(alice.id)["items"][0]["id"])
        with pytest.raises(weir.Problem, match="401"):
            next(events)


def test_cancelled_wait_loses_no_event(alice):
    async def main():
        client = weir.AsyncClient.from_client(alice)
        async with client.event.stream(type="object.created") as events:
            with pytest.raises(asyncio.TimeoutError):
                await asyncio.wait_for(anext(events), 0.01)
            note = await client.object.create(type="note", data={})
            assert (await anext(events))["target_id"] == note["id"]
        assert [event async for event in events] == []
        assert [item async for item in weir.async_pages(client.object.list)] == [note]

    asyncio.run(main())


@pytest.mark.parametrize(
    "call, message",
    [
        (lambda url: weir.Client(url, actAs="ann"), "'actAs'; did you mean 'act_as'"),
        (lambda url: weir.AsyncClient(url, time_out=1), "'time_out'; did you mean 'timeout'"),
        (lambda url: weir.Client(url).object.list(scopeId="x"), "'scopeId'; did you mean 'scope_id'"),
        (lambda url: asyncio.run(weir.AsyncClient(url).object.list(Filter="x")), "'Filter'; did you mean 'filter'"),
        (lambda url: weir.Client(url).event.stream(types="x"), "'types'; did you mean 'type'"),
        (lambda url: weir.Client(url).batch([], xyzzy=1), "'xyzzy'$"),
    ],
)
def test_unknown_option_is_an_error(stopped, call, message):
    with pytest.raises(TypeError, match=message):
        call(stopped)


@pytest.mark.parametrize("id", ["count", "export"])
def test_id_cannot_select_another_operation(alice, id):
    with pytest.raises(weir.Problem, match="400 invalid-id"):
        alice.object.get(id)


@pytest.mark.parametrize(
    "stale, call",
    [
        (True, lambda c, id: c.object.patch(id, patch={}, version=1)),
        (True, lambda c, id: c.object.patch(id, patch={}, version="1")),
        (True, lambda c, id: c.batch(({"op": "object.update", "input": {"id": id, "data": {}, "version": 1}},))),
        (True, lambda c, id: c.call("PUT", "/v1/objects/" + id, body={"data": {}}, headers={"if-match": '"v1"'})),
        (True, lambda c, id: c.call("POST", "/v1/objects/bulk", body={"objects": [{"files_version": 1}]})),
        (False, lambda c, id: c.object.update(id, data={"version": 1})),
        (False, lambda c, id: c.object.get(id, version=1)),
    ],
)
def test_versions_of_another_incarnation_are_refused(alice, note, stale, call):
    alice.incarnation = "7"
    if stale:
        with pytest.raises(weir.Problem, match="412"):
            call(alice, note)
    else:
        call(alice, note)
    assert (alice.incarnation == "7") != stale


def test_origin_and_its_copies_learn_of_a_restore_from_a_derived_client(node, alice, note):
    origin = weir.Client(node.url, alice.token)
    origin.incarnation = "7"
    with pytest.raises(weir.Problem, match="412"):
        origin.with_token(alice.token).object.update(note, data={}, version=1)
    assert origin.incarnation == "1"
    pickle.loads(pickle.dumps(origin)).object.update(note, data={}, version=1)
    with pytest.raises(weir.Problem, match="412"):
        origin.object.update(note, data={}, version=2)


def test_use(alice, bob):
    with weir.use(alice):
        with pytest.raises(KeyError), weir.use(bob):
            assert weir.current() is bob
            raise KeyError
        assert weir.current() is alice
    with pytest.raises(weir.NoClient):
        weir.current()


def test_files(alice, bob, note):
    metadata = {"pages": 2, "title": "发票\n"}
    for key, content in {"a/b c/100%2F?#.json": b'{"a": 1}', "发票": b"", "big": bytes(range(256)) * 1000}.items():
        digest = "sha-256=:%s:" % base64.b64encode(hashlib.sha256(content).digest()).decode()
        data = alice.file.put(note, key, content=content, content_type="application/json", metadata=metadata, digest=digest)["data"]
        assert (data["key"], data["size"], data["content_type"], data["metadata"]) == (key, len(content), "application/json", metadata)
        assert alice.file.get(note, key) == content
        with urllib.request.urlopen(alice.file.link(note, key=key)["url"]) as response:
            assert response.read() == content
    assert alice.file.get(note, "big", range="bytes=1-2") == b"\1\2"
    assert alice.file.update(note, "发票", key="a/发票")["version"] == 2
    alice.file.delete(note, "a/b c/100%2F?#.json")
    assert [file["data"]["key"] for file in weir.pages(alice.file.list, note, prefix="a/")] == ["a/发票"]

    large = bytes(32 << 20)  # the node closes the connection while the client sends
    for code, client, key, arguments in [
        ("not-found", bob, "new", {"content": large}),
        ("validation-failed", alice, "../x", {"content": b""}),
        ("digest-mismatch", alice, "new", {"content": b"other", "digest": digest}),
        ("412", alice, "big", {"content": large, "if_none_match": "*"}),
    ]:
        with pytest.raises(weir.Problem, match=code):
            client.file.put(note, key, **arguments)
    for content in "text", io.StringIO("text"), None:
        with pytest.raises(TypeError):
            alice.file.put(note, "new", content=content)


def test_upload_is_repeated_only_if_its_file_can_seek(alice, note, relay, stopped):
    client = weir.Client(relay.url, alice.token)
    file = io.BytesIO(b"skip hello")
    file.seek(5)
    relay.lose = 1
    assert client.file.put(note, "seeks", content=file)["version"] == 1
    assert client.file.get(note, "seeks") == b"hello"

    def pipe():
        read, write = os.pipe()
        os.write(write, b"hello")
        os.close(write)
        return open(read, "rb")

    relay.lose = 1
    with pipe() as file, pytest.raises(weir.Unreachable):
        client.file.put(note, "lost", content=file)
    assert client.file.get(note, "lost") == b"hello"

    async def main():
        client = weir.AsyncClient(stopped + "," + relay.url, alice.token)
        with pipe() as file:
            await client.file.put(note, "piped", content=file)
        return await client.file.get(note, "piped")

    assert asyncio.run(main()) == b"hello"
