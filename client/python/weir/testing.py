"""A node for the tests of an application, with assertions about access and the audit trail.

    with weir.testing.Store() as store:
        alice, bob = store.principal("alice"), store.principal("bob")
        note = alice.object.create(type="note", data={})
        store.isolated(note, bob)

With pytest, `from weir.testing import store` provides a fixture with a new node for each test.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
import threading
from pathlib import Path
from typing import Any, Callable, Iterator, Mapping, Optional, Sequence, Union

from .api import Client
from .runtime import Problem, pages

#: An object or another record, or its ID.
Target = Union[str, Mapping[str, Any]]

_READY = re.compile(r"export WEIR_SERVER=(\S+) WEIR_TOKEN=\$\(cat (.+)\)")
_PATIENCE = 120  # seconds for a node to start or stop


class Actor(Client):
    """The client of a user with an API key."""

    #: The ID of the user. It hides the operations id.encode and id.decode.
    id: str  # type: ignore[assignment]
    token: str

    def _derive(self, **changes: Optional[str]) -> Actor:
        derived = super()._derive(**changes)
        if "token" not in changes:
            derived.id = changes.get("act_as") or self.id
        return derived


class Store:
    """Starts `weir dev` on a free loopback port. The node stops with close, or when this process ends in any way.

    The program is WEIR_BINARY, or weir in the path. data names a folder that is kept; without it, the node removes its
    data when it stops. model names the file of a model, which the node applies at its start. flags are further
    flags of `weir dev`. The other WEIR_ variables do not reach the node.

    An assertion raises AssertionError if it does not hold, and otherwise returns True."""

    def __init__(
        self,
        data: Union[str, os.PathLike[str], None] = None,
        *,
        flags: Sequence[str] = (),
        model: Union[str, os.PathLike[str], None] = None,
    ):
        name = os.environ.get("WEIR_BINARY") or "weir"
        program = shutil.which(name)
        if program is None:
            raise FileNotFoundError(f"the program {name} was not found; add weir to the path, or set WEIR_BINARY to it")
        command = [program, "dev", "--until-eof", "--listen=127.0.0.1:0", "--min-free-share=0", *flags]
        if data is not None:
            command.append(f"--data={os.path.abspath(data)}")
        if model is not None:
            command.append(f"--model={os.path.abspath(model)}")
        env = {key: value for key, value in os.environ.items() if not key.startswith("WEIR_")}
        self._owner = os.getpid()
        self._log = tempfile.TemporaryFile()
        # In its own session, the node outlives Ctrl-C until the test has cleaned up.
        self._node = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._log, env=env, start_new_session=True
        )
        try:
            url, root_key_file = self._wait_until_ready()
            #: The base URL of the API.
            self.url = url
            #: The folder with the data of the node.
            self.data = root_key_file.parent
            #: The file with the token of the first host, for the setting host_key_file of the adapters.
            self.host_key_file = str(self.data / "host.key")
            #: The first administrator.
            self.root = self._actor("root", root_key_file.read_text().strip())
        except BaseException:
            self.close()
            raise

    def _wait_until_ready(self) -> tuple[str, Path]:
        watchdog = threading.Timer(_PATIENCE, self._node.kill)
        watchdog.start()
        try:
            for line in self._node.stdout or ():
                if ready := _READY.search(os.fsdecode(line)):
                    return ready[1], Path(ready[2])
        finally:
            watchdog.cancel()
        status = self._node.wait()
        self._log.seek(0)
        raise RuntimeError(f"weir dev ended with status {status} before it was ready:\n{self._log.read().decode(errors='replace')}")

    def close(self) -> None:
        """Stop the node, and wait until it has ended. In a forked process, the node keeps running."""
        if os.getpid() != self._owner or self._log.closed:
            return
        with self._log, self._node:
            self._node.terminate()  # closing the input is not enough while a forked process has a copy of it
            try:
                self._node.wait(_PATIENCE)
            finally:
                self._node.kill()

    def __enter__(self) -> Store:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def principal(self, name: str) -> Actor:
        """Create a user with this display name and an API key. Return its client, which has id and token."""
        user = self.root.user.create(display_name=name)
        return self._actor(user["id"], self.root.key.create(user["id"], name="test")["token"])

    def _actor(self, id: str, token: str) -> Actor:
        actor = Actor(self.url, token)
        actor.id = id
        return actor

    def can_read(self, object: Target, actor: Actor) -> bool:
        """Assert that the actor can read the object, according to a read, an access check and its list of objects."""
        return self._reads(_id(object), actor, True)

    def cannot_read(self, object: Target, actor: Actor) -> bool:
        """Assert that a read, an access check and the actor's list of objects all withhold the object."""
        return self._reads(_id(object), actor, False)

    def isolated(self, object: Target, *actors: Actor) -> bool:
        """Assert that none of the actors can read the object."""
        return all(self.cannot_read(object, actor) for actor in actors)

    def can_write(self, object: Target, actor: Actor) -> bool:
        """Assert that the actor can change the object, according to an access check."""
        return _expect(self._allowed(actor, "write", _id(object)), f"{actor.id} cannot write {_id(object)}")

    def cannot_write(self, object: Target, actor: Actor) -> bool:
        """Assert that the actor cannot change the object, according to an access check and an attempt."""
        id = _id(object)
        writes = self._allowed(actor, "write", id) or _permitted(lambda: bool(actor.object.update(id, data={})))
        return _expect(not writes, f"{actor.id} can write {id}")

    def audited(self, target: Target, action: str) -> bool:
        """Assert that the audit trail has an entry for the action on the target, by any principal."""
        entries = pages(self.root.audit.entries, target_id=_id(target), action=action)
        return _expect(any(entries), f"the audit trail has no entry for {action} of {_id(target)}")

    def chain_valid(self) -> bool:
        """Assert that the whole audit trail verifies."""
        report = self.root.audit.verify()
        return _expect(report["valid"], f"the audit trail does not verify: {report}")

    def _allowed(self, actor: Actor, action: str, id: str) -> bool:
        return self.root.access.check(principal_id=actor.id, action=action, object_id=id)["allowed"]

    def _reads(self, id: str, actor: Actor, expected: bool) -> bool:
        results = {
            "read": _permitted(lambda: bool(actor.object.get(id))),
            "access check": self._allowed(actor, "read", id),
            "list": _permitted(lambda: any(item["id"] == id for item in pages(actor.object.list))),
        }
        wish = "can" if expected else "cannot"
        return _expect(set(results.values()) == {expected}, f"expected that {actor.id} {wish} read {id}, but got {results}")


def _id(target: Target) -> str:
    return target if isinstance(target, str) else str(target["id"])


def _permitted(call: Callable[[], bool]) -> bool:
    """Return the result of the call, or False if the caller lacks the rights for it."""
    try:
        return call()
    except Problem as problem:
        if problem.status in (401, 403, 404):
            return False
        raise


def _expect(holds: bool, failure: str) -> bool:
    if not holds:
        raise AssertionError(failure)
    return True


try:
    import pytest
except ImportError:
    pass  # only the fixture needs it
else:

    @pytest.fixture
    def store() -> Iterator[Store]:
        """A new node for one test."""
        with Store() as started:
            yield started
