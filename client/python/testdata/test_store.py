"""Tests of weir.testing, which TestPythonStore runs."""

import os
import select
import subprocess
import sys
from pathlib import Path

import pytest

import weir
from weir.testing import Store, store

__all__ = ["store"]


def test_assertions_follow_access(store: Store, monkeypatch: pytest.MonkeyPatch) -> None:
    alice, bob, carl = (store.principal(name) for name in ("alice", "bob", "carl"))
    assert weir.Client(store.url, bob.token).principal.me()["id"] == bob.id
    note = alice.object.create(type="note", data={"title": "draft"})
    team = alice.scope.create(name="team")["id"]
    alice.scope.add_member(team, principal_id=bob.id, role="viewer")
    alice.scope.project(team, object_id=note["id"], level="write")

    for actor, reads, writes in (alice, True, True), (bob, True, False), (carl, False, False):
        for assertion, holds in (
            (store.can_read, reads),
            (store.cannot_read, not reads),
            (store.isolated, not reads),
            (store.can_write, writes),
            (store.cannot_write, not writes),
        ):
            if holds:
                assert assertion(note, actor) and assertion(note["id"], actor)
            else:
                with pytest.raises(AssertionError, match=actor.id):
                    assertion(note, actor)
    with pytest.raises(AssertionError, match=bob.id):
        store.isolated(note, carl, bob)
    assert alice.object.get(note["id"])["version"] == 1
    assert store.can_read(note, alice.in_org("none")) and store.cannot_read(note, store.root.acting_as(carl.id))

    store.audited(note, "create")
    with pytest.raises(AssertionError, match="no entry for update"):
        store.audited(note, "update")

    store.chain_valid()
    broken = {**store.root.audit.verify(), "valid": False}  # no call can break the trail of a running node
    monkeypatch.setattr(store.root.audit, "verify", lambda: broken)
    with pytest.raises(AssertionError, match="does not verify"):
        store.chain_valid()

    host = weir.Client(store.url, Path(store.host_key_file).read_text(), act_as=bob.id)
    assert host.object.get(note["id"])["data"] == {"title": "draft"}

    store.close()
    assert not store.data.exists()
    with pytest.raises(weir.Unreachable):  # a stopped node is not a proof of isolation
        store.cannot_read(note, carl)


def test_data_is_kept(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("WEIR_ROOT_KEY", "a setting for another node")
    data = tmp_path / "my data (é)"
    with Store(data) as first:
        note = first.root.object.create(type="note", data={"n": 1})
        with pytest.raises(RuntimeError, match="in use"):
            Store(data)
    with Store(str(data)) as second:
        assert second.root.object.get(note["id"])["data"] == {"n": 1}


def test_model_is_applied(tmp_path: Path) -> None:
    model = tmp_path / "model.yaml"
    model.write_text("app: crm\ntypes:\n  note: {schema: {required: [title]}}\n")
    with Store(model=model) as started, pytest.raises(Exception, match="title"):
        started.root.object.create(type="note", data={})

    model.write_text("app: crm\ntipes: {}\n")
    with pytest.raises(RuntimeError, match="line 2"):
        Store(model=model)


def test_missing_program(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("WEIR_BINARY", str(tmp_path / "weir"))
    with pytest.raises(FileNotFoundError, match="WEIR_BINARY"):
        Store()


KILLED = """
import sys
sys.modules["pytest"] = None  # as if it were not installed
import weir.testing
store = weir.testing.Store()
print(store._node.pid, store.data, flush=True)
input()
"""


@pytest.mark.skipif(sys.platform != "linux", reason="waits with pidfd_open")
def test_node_ends_with_a_killed_python() -> None:
    with subprocess.Popen([sys.executable, "-c", KILLED], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as python:
        assert python.stdout
        pid, data = python.stdout.readline().strip().split(" ", 1)
        node = os.pidfd_open(int(pid))
        assert os.path.isdir(data) and not select.select([node], [], [], 0)[0]
        python.kill()
    assert select.select([node], [], [], 120)[0], "the node still runs"
    assert not os.path.exists(data)
