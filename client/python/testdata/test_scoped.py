"""Uses every name of weir.scoped."""

import datetime
import os
import pathlib
import select
import subprocess
import sys
from typing import Iterator

import pytest

import weir
from weir.scoped.audit.query import AuditQuery
from weir.scoped.audit.writer import AuditWriter
from weir.scoped.identity.principal import PrincipalStore
from weir.scoped.objects.manager import ScopedManager
from weir.scoped.rules.engine import RuleEngine, RuleStore
from weir.scoped.rules.models import BindingTargetType, RuleEffect, RuleType
from weir.scoped.storage.sqlite import SQLiteBackend
from weir.scoped.temporal.reconstruction import StateReconstructor
from weir.scoped.temporal.rollback import RollbackExecutor
from weir.scoped.tenancy.engine import VisibilityEngine
from weir.scoped.tenancy.lifecycle import ScopeLifecycle
from weir.scoped.tenancy.models import AccessLevel, ScopeRole
from weir.scoped.tenancy.projection import ProjectionManager
from weir.scoped.testing import base
from weir.testing import Store


@pytest.fixture(scope="module")
def node() -> Iterator[Store]:
    with Store() as started:
        yield started


class World:
    def __init__(self) -> None:
        self.backend = SQLiteBackend("unused")
        self.backend.initialize()
        self.manager = ScopedManager(self.backend, audit_writer=AuditWriter(self.backend))
        self.alice, self.bob = self.user("user"), self.user("service")
        self.doc = self.manager.create(object_type="document", owner_id=self.alice, data={"v": 1})[0].id
        self.team = ScopeLifecycle(self.backend).create_scope(name="Team", owner_id=self.alice).id

    def user(self, kind: str = "user") -> str:
        return PrincipalStore(self.backend).create_principal(kind=kind, display_name="Name").id

    def write(self, v: int) -> None:
        self.manager.update(self.doc, principal_id=self.alice, data={"v": v})


@pytest.fixture(params=["first administrator", "least rights"])
def w(request: pytest.FixtureRequest, node: Store, monkeypatch: pytest.MonkeyPatch) -> World:
    key = node.root
    if request.param == "least rights":
        key = node.principal("application")
        for permission in "cluster.admin", "org.host":
            node.root.principal.permit(key.id, permission=permission)
    monkeypatch.setenv("WEIR_SERVER", node.url)
    monkeypatch.setenv("WEIR_TOKEN", key.token)
    return World()


def now() -> datetime.datetime:
    return datetime.datetime.now(datetime.timezone.utc)


def test_objects(w: World, node: Store) -> None:
    doc, version = w.manager.update(w.doc, principal_id=w.alice, data={"v": 2}, change_reason="review")
    assert (doc.id, doc.current_version, version.version, version.data) == (w.doc, 2, 2, {"v": 2})
    assert w.manager.get(w.doc, principal_id=w.alice) == doc
    assert w.manager.get(w.doc, principal_id=w.bob) is None
    assert w.manager.get("unknown", principal_id=w.alice) is None
    with pytest.raises(weir.Problem, match="404"):
        w.manager.update(w.doc, principal_id=w.bob, data={})
    w.manager.tombstone(w.doc, principal_id=w.alice, reason="obsolete")
    assert w.manager.get(w.doc, principal_id=w.alice) is None
    assert node.root.object.get_tombstone(w.doc)["reason"] == "obsolete"
    assert len(AuditQuery(w.backend).for_target("document", w.doc)) == 3
    assert not os.path.exists("unused")


@pytest.mark.parametrize("empty", ["", None])
def test_no_call_without_a_user(w: World, empty: str) -> None:
    with pytest.raises(ValueError):
        w.manager.create(object_type="document", owner_id=empty, data={})
    with pytest.raises(ValueError):
        w.manager.get(w.doc, principal_id=empty)
    with pytest.raises(ValueError):
        RuleStore(w.backend).create_rule(name="r", rule_type=RuleType.ACCESS, effect=RuleEffect.DENY, created_by=empty)
    with pytest.raises(ValueError):
        RuleEngine(w.backend).evaluate(action="read", principal_id=empty, scope_id=w.team)


def test_sharing(w: World, node: Store) -> None:
    scopes, shares, visible = ScopeLifecycle(w.backend), ProjectionManager(w.backend), VisibilityEngine(w.backend).visible_object_ids
    members = {role: w.user() for role in (ScopeRole.VIEWER, ScopeRole.EDITOR, ScopeRole.ADMIN, ScopeRole.OWNER)}
    for role, user in members.items():
        scopes.add_member(w.team, principal_id=user, role=role, granted_by=w.alice)
    viewer, owner = members[ScopeRole.VIEWER], members[ScopeRole.OWNER]
    for level in AccessLevel.READ, AccessLevel.WRITE, AccessLevel.ADMIN:
        shares.project(scope_id=w.team, object_id=w.doc, projected_by=w.alice, access_level=level)
        assert node.root.access.check(principal_id=owner, action="read", object_id=w.doc)["level"] == level.value
        assert (visible(viewer), visible(w.bob)) == ([w.doc], [])
        assert w.manager.get(w.doc, principal_id=viewer) is None
        assert shares.revoke_projection(scope_id=w.team, object_id=w.doc, revoked_by=w.alice)
        assert visible(viewer) == []


def test_records_stand_for_their_ids(w: World) -> None:
    scopes, carol = ScopeLifecycle(w.backend), PrincipalStore(w.backend).create_principal(kind="user")
    team = scopes.create_scope(name="records", owner_id=w.alice)
    scopes.add_member(team, principal_id=carol.id, granted_by=w.alice)
    ProjectionManager(w.backend).project(scope_id=team.id, object_id=w.doc, projected_by=w.alice)
    assert VisibilityEngine(w.backend).visible_object_ids(carol) == [w.doc]


def test_rules(w: World, node: Store) -> None:
    rules, engine, admin = RuleStore(w.backend), RuleEngine(w.backend), w.user()
    with pytest.raises(weir.Problem, match="403"):
        rules.create_rule(name="r", rule_type=RuleType.ACCESS, effect=RuleEffect.DENY, priority=10, created_by=admin)
    node.root.principal.permit(admin, permission="cluster.admin")
    allow, deny = (rules.create_rule(name="r", rule_type=RuleType.ACCESS, effect=e, priority=10, created_by=admin) for e in (RuleEffect.ALLOW, RuleEffect.DENY))
    assert not engine.evaluate(action="read", principal_id=w.bob, scope_id=w.team).allowed

    rules.bind_rule(allow.id, target_type=BindingTargetType.PRINCIPAL, target_id=w.bob, bound_by=admin)
    assert engine.evaluate(action="read", principal_id=w.bob, scope_id=w.team).allowed
    rules.bind_rule(deny.id, target_type=BindingTargetType.SCOPE, target_id=w.team, bound_by=admin)
    result = engine.evaluate(action="read", principal_id=w.bob, scope_id=w.team)
    assert (result.allowed, bool(result), result.deny_rules, result.allow_rules) == (False, False, (deny,), (allow,))

    rules.bind_rule(deny.id, target_type=BindingTargetType.OBJECT, target_id=w.doc, bound_by=admin)
    assert w.manager.get(w.doc, principal_id=w.alice) is None
    rules.bind_rule(deny.id, target_type=BindingTargetType.OBJECT_TYPE, target_id="banned", bound_by=admin)
    with pytest.raises(weir.Problem, match="403"):
        w.manager.create(object_type="banned", owner_id=w.alice, data={})


def test_audit(w: World) -> None:
    query = AuditQuery(w.backend)
    w.write(2)
    w.write(3)
    ProjectionManager(w.backend).project(scope_id=w.team, object_id=w.doc, projected_by=w.alice)
    assert w.manager.get(w.doc, principal_id=w.bob) is None
    trail = query.for_target("document", w.doc)
    assert len(trail) == 3 and trail[0].sequence < trail[1].sequence and len(trail[2].hash) == len(trail[2].previous_hash) == 64
    assert query.for_target("invoice", w.doc) == []
    own = query.for_actor(w.alice)
    assert set(trail) < set(own) and query.for_actor(w.bob) == []
    linked = [b.previous_hash == a.hash for a, b in zip(own, own[1:]) if b.sequence == a.sequence + 1]
    assert linked and all(linked)
    with pytest.raises(NotImplementedError):
        AuditWriter(w.backend).record(actor_id=w.alice)
    with pytest.raises(NotImplementedError):
        w.backend.fetch_all("SELECT 1", ())


def test_history(w: World) -> None:
    executor, past, first = RollbackExecutor(w.backend, AuditWriter(w.backend)), StateReconstructor(w.backend), now()

    def state() -> object:
        return past.at_timestamp("document", w.doc, now()).state

    for v in 2, 3, 4:
        w.write(v)
    trail = AuditQuery(w.backend).for_target("document", w.doc)
    assert past.at_timestamp("document", w.doc, first).state == {"v": 1}
    assert not past.at_timestamp("document", w.doc, first - datetime.timedelta(days=1)).found
    with pytest.raises(weir.Problem):
        executor.rollback_action(trail[3].id, actor_id=w.bob, reason="not mine")
    assert executor.rollback_action(trail[3].id, actor_id=w.alice, reason="a mistake").rolled_back == (trail[3].id,)
    assert state() == {"v": 3}
    assert executor.rollback_cascade(trail[2], actor_id=w.alice)
    assert state() == {"v": 2}
    assert executor.rollback_to_timestamp("document", w.doc, at=first, actor_id=w.alice)
    assert state() == {"v": 1}
    assert executor.rollback_to_timestamp("document", w.doc, at=first - datetime.timedelta(days=1), actor_id=w.alice)
    assert state() is None


def test_wrong_settings(node: Store, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("WEIR_SERVER", node.url)
    with pytest.raises(ValueError, match="set both"):
        SQLiteBackend(":memory:")
    with pytest.raises(ValueError, match="is a file"):
        SQLiteBackend(__file__)
    user = node.principal("not a host")
    monkeypatch.setenv("WEIR_TOKEN", user.token)
    with pytest.raises(weir.Problem, match="org.host"):
        ScopedManager(SQLiteBackend(":memory:")).get(user.object.create(type="a", data={})["id"], principal_id=user.id)


class TestCase(base.ScopedTestCase):
    def test_isolation(self) -> None:
        doc = self.create_object("doc", self.user_a, {"title": "Private"})
        self.manager.update(doc.id, principal_id=self.user_a.id, data={})
        assert self.read_object(doc.id, as_principal=self.user_b) is None
        assert self.read_object(doc.id, as_principal=self.user_a) == ScopedManager(self.backend).get(doc.id, principal_id=self.user_a.id) is not None


FIRST_RUN = """
import sys
from weir.scoped.identity.principal import PrincipalStore
from weir.scoped.objects.manager import ScopedManager
from weir.scoped.storage.sqlite import SQLiteBackend
backend = SQLiteBackend(sys.argv[1])
alice = PrincipalStore(backend).create_principal(kind="user", display_name="Alice")
doc, _ = ScopedManager(SQLiteBackend(sys.argv[1])).create(object_type="doc", owner_id=alice.id, data={})
print(alice.id, doc.id, flush=True)
input()
"""


def test_second_run_after_kill(tmp_path: pathlib.Path) -> None:
    path = tmp_path / "app.db"
    with subprocess.Popen([sys.executable, "-c", FIRST_RUN, path], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as first:
        assert first.stdout
        alice, doc = first.stdout.readline().split()
        child = pathlib.Path(f"/proc/{first.pid}/task/{first.pid}/children").read_text()
        node = os.pidfd_open(int(child))
        first.kill()
    assert ScopedManager(SQLiteBackend(path)).get(doc, principal_id=alice) is not None
    assert select.select([node], [], [], 60)[0], "the node outlived its program"
