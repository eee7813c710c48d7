"""watch, in a thread and in a task. Where a test sets NEVER, only an event can bring a page."""

import asyncio
import contextlib
import datetime
import queue
import threading
import uuid

import pytest

import weir
import weir.stream
import weir.watch
import weir.watch_state

NEVER, OFTEN = 3600, 0.02
PATIENCE = 120


class Viewer:
    """Collects the pages and errors of a watch."""

    def __init__(self):
        self.pages, self.errors = queue.Queue(), queue.Queue()

    def page(self):
        return self.pages.get(timeout=PATIENCE)

    def sees(self, *titles):
        """Assert that the next page has objects with these titles."""
        assert [item["data"].get("title") for item in self.page()["items"]] == list(titles)

    def error(self):
        return self.errors.get(timeout=PATIENCE)


@pytest.fixture(params=["thread", "task"])
def watch(request):
    """Returns a function that starts a watch, and returns its Viewer."""

    def in_loop(function):
        async def call():
            return [function()]

        return asyncio.run_coroutine_threadsafe(call(), loop).result()[0]

    def start(client, interval=NEVER, callback=None, **query):
        viewer = Viewer()
        arguments = {"query": {"type": "note", **query}, "callback": callback or viewer.pages.put, "on_error": viewer.errors.put, "interval": interval}
        if request.param == "thread":
            viewer.client = client
            viewer.close = client.watch(**arguments).close
        else:
            viewer.client = weir.AsyncClient.from_client(client)
            running = in_loop(lambda: viewer.client.watch(**arguments))
            viewer.close = lambda: in_loop(running.close)
        stack.callback(viewer.close)
        return viewer

    loop = asyncio.new_event_loop()
    thread = threading.Thread(target=loop.run_forever, daemon=True)
    thread.start()
    with contextlib.ExitStack() as stack:
        yield start
    for thread in threading.enumerate():
        if thread.name.startswith("weir-watch"):
            thread.join(PATIENCE)
            assert not thread.is_alive()
    loop.call_soon_threadsafe(loop.stop)


@pytest.fixture(autouse=True)
def first_list_waits_for_the_stream(monkeypatch):
    monkeypatch.setattr("weir.watch.CONNECT_SECONDS", PATIENCE)


@pytest.fixture
def scope(alice):
    return alice.scope.create(name="Notes")["id"]


@pytest.fixture
def public(node):
    id = node.root.scope.create(name=uuid.uuid4().hex)["id"]
    node.root.scope.update(id, public={"read": "anyone"})
    return id


def write(client, title, scope=weir.OMIT, type="note", **data):
    return client.object.create(type=type, data={"title": title, **data}, scope_id=scope)["id"]


def test_changes(watch, alice):
    viewer = watch(alice, limit=1, count="exact")
    viewer.sees()
    id = write(alice, "draft")
    viewer.sees("draft")
    alice.object.update(id, data={"title": "final"})
    viewer.sees("final")
    write(alice, "second")
    assert viewer.page()["total"] == 2
    alice.object.delete(id)
    viewer.sees("second")


def test_branch(watch, alice, scope):
    branch = alice.in_branch(alice.environment.create(name="cleanup", branch=True)["id"])
    id = write(alice, "live", scope)
    outside, viewers = watch(alice), [watch(branch), watch(branch, scope_id=scope)]
    for viewer in [outside, *viewers]:
        viewer.sees("live")
    branch.object.update(id, data={"title": "draft"})
    for viewer in viewers:
        viewer.sees("draft")
    write(alice, "second", scope)
    for viewer in viewers:
        viewer.sees("draft", "second")
    outside.sees("live", "second")


def test_grants_and_revocations(watch, node, alice, bob):
    owner = node.root.acting_as(alice.id)
    org = owner.org.create(name=uuid.uuid4().hex)["org"]["id"]
    owner.org.add_member(org, usr_id=bob.id, role="member")
    scope, team = owner.scope.create(name="Notes", parent_id=org)["id"], owner.principal.create(kind="team", org_id=org)["id"]
    note = write(alice.in_org(org), "plan", scope)
    viewer = watch(bob, scope_id=scope)
    viewer.sees()

    def join():
        return owner.relationship.add(parent_id=team, child_id=bob.id)["id"]

    first = join()
    for change, titles in [
        (lambda: owner.scope.add_member(scope, principal_id=team, role="viewer"), ["plan"]),
        (lambda: owner.relationship.remove(first), []),
        (join, ["plan"]),
        (lambda: owner.scope.unproject(scope, note), []),
        (lambda: owner.scope.project(scope, object_id=note), ["plan"]),
        (lambda: owner.scope.remove_member(scope, team), []),
        (lambda: owner.scope.add_member(scope, principal_id=bob.id, role="viewer"), ["plan"]),
        (lambda: owner.scope.remove_member(org, bob.id), []),
    ]:
        change()
        viewer.sees(*titles)


def expire_soon(owner, scope, member):
    """End a membership by its expiry. On a slow machine, a near time has passed when the call is applied."""
    for seconds in 3, 12, 48:
        soon = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds)
        try:
            return owner.scope.add_member(scope, principal_id=member.id, role="viewer", expires_at=soon)
        except weir.Problem as problem:
            if "in the past" not in problem.detail:
                raise
    pytest.fail("each expiry was in the past")


def test_tuples_transfers_and_expiry(watch, alice, bob, scope):
    note = write(alice, "plan", scope)
    viewer = watch(bob)
    viewer.sees()
    grant = alice.tuple.create(subject_type="usr", subject_id=bob.id, relation="viewer", object_type="obj", object_id=note)["id"]
    viewer.sees("plan")
    alice.tuple.delete(grant)
    viewer.sees()
    own = write(bob, "gift")
    viewer.sees("gift")
    bob.object.transfer(own, owner_id=alice.id)
    viewer.sees()
    alice.scope.add_member(scope, principal_id=bob.id, role="viewer")
    viewer.sees("plan")
    expire_soon(alice, scope, bob)
    viewer.sees()


def test_poll_finds_a_rule_that_the_user_cannot_see(watch, node, alice, bob, scope):
    note = write(alice, "plan", scope)
    alice.scope.add_member(scope, principal_id=bob.id, role="viewer")
    viewer = watch(bob, OFTEN, scope_id=scope)
    viewer.sees("plan")
    rule = node.root.rule.create(name=uuid.uuid4().hex, rule_type="access", effect="deny", conditions={"action": "read"})
    node.root.rule.bind(rule["id"], target_type="object", target_id=note)
    viewer.sees()


def test_public_scope(watch, node, relay, bob, public):
    user, visitor = watch(bob, scope_id=public), watch(weir.Client(relay.url), OFTEN, scope_id=public)
    for change, titles in [(lambda: None, []), (lambda: write(node.root, "news", public), ["news"]), (lambda: node.root.scope.update(public, public=None), [])]:
        change()
        user.sees(*titles)
        visitor.sees(*titles)
    assert visitor.error().status == 401 and relay.count("/v1/events/stream") == 0


def test_through_follows_the_referrers_of_a_target(watch, node, bob):
    post, comment = "post" + uuid.uuid4().hex, "comment" + uuid.uuid4().hex
    node.root.principal.permit("root", permission="data.read")
    node.root.contract.set(post, schema={}, grants={"reader": {"to": "data.reader"}})
    node.root.contract.set(comment, schema={}, references=[{"path": "data.post", "type": post, "inherit": True}])
    target = write(node.root, "p", type=post, reader=bob.id)
    viewers = [watch(bob, type=comment, through=target), watch(bob, type=comment, through=target[4:], expand="data.post")]
    steps = [(lambda: None, []), (lambda: write(node.root, "a", type=comment, post=target), ["a"])]
    for change, titles in [*steps, (lambda: node.root.object.update(target, data={}), [])]:
        change()
        for viewer in viewers:
            viewer.sees(*titles)


def test_key_without_streams_polls(watch, node, alice):
    viewer = watch(alice.with_token(node.root.key.create(alice.id, name="narrow", scopes=["object.read"])["token"]), OFTEN)
    viewer.sees()
    write(alice, "draft")
    viewer.sees("draft")
    assert viewer.errors.empty()


def test_related_objects(watch, alice, scope):
    author = write(alice, "Ann", type="author")  # outside the scope
    note = write(alice, "draft", scope, author=author)
    voted = watch(alice, scope_id=scope, referrers="vote:data.note")
    assert voted.page()["items"][0]["referrers"]["vote:data.note"]["count"] == 0
    expanded = watch(alice, scope_id=scope, expand="data.author")
    marked = watch(alice, scope_id=scope, filter="id in (select data.note from mark owned)")
    expanded.sees("draft")
    marked.sees()
    write(alice, "", scope, type="vote", note=note)
    assert voted.page()["items"][0]["referrers"]["vote:data.note"]["count"] == 1
    alice.object.update(author, data={"title": "Anna"})
    assert expanded.page()["included"][author]["data"] == {"title": "Anna"}
    write(alice, "", type="mark", note=note)
    marked.sees("draft")


def test_watches_share_a_stream_and_a_burst_needs_few_lists(watch, relay, alice, bob, scope):
    client = weir.Client(relay.url, alice.token)
    notes, others, gone = watch(client, scope_id=scope, count="exact"), watch(client, scope_id=scope, type="other"), watch(client, scope_id=scope)
    for viewer in notes, others, gone:
        viewer.sees()
    gone.close()
    alice.object.create_many(items=[{"type": "note", "data": {}}] * 100, scope_id=scope)
    while notes.page()["total"] < 100:
        pass
    assert relay.count("/v1/objects") < 26 and gone.pages.empty()
    lists_of_others = sum(line.startswith("GET /v1/objects") and "type=other" in line for line in relay.requests)
    assert lists_of_others <= 4  # once for each opening of the stream, which a late watch causes
    watch(client.with_token(bob.token), scope_id=scope, type="other").sees()
    tokens = [key.token for key, _ in list(weir.watch_stream._shared.streams) if key.scope == scope]
    assert sorted(tokens) == sorted([alice.token, bob.token])


def test_watch_lists_only_for_the_objects_in_its_filter(watch, relay, alice):
    client = weir.Client(relay.url, alice.token)
    matching, other = watch(client, filter="data.title = 'a'", limit=5), watch(client, filter="data.title = 'other'")
    matching.sees()
    other.sees()
    for count in range(1, 6):
        write(alice, "a")
        matching.sees(*["a"] * count)
    assert sum(line.startswith("GET /v1/objects") and "other" in line for line in relay.requests) <= 3


def test_watch_judges_events_if_its_list_is_too_long_for_a_stream(watch, relay, alice):
    viewer = watch(weir.Client(relay.url, alice.token), filter="data.title != '" + "x" * 7000 + "'")
    viewer.sees()
    for titles in ["one"], ["one", "two"]:
        write(alice, titles[-1])
        viewer.sees(*titles)


def test_change_during_the_callback_is_not_lost(watch, alice):
    totals = queue.Queue()

    def callback(page):
        totals.put(len(page["items"]))
        if len(page["items"]) < 2:
            write(alice, "next")
        raise KeyError

    viewer = watch(alice, callback=callback)
    assert [totals.get(timeout=PATIENCE) for _ in range(3)] == [0, 1, 2]
    assert isinstance(viewer.error(), KeyError)


def test_failover(watch, node, relay, stopped, alice):
    viewer = watch(weir.Client(f"{stopped},{relay.url}", alice.token))
    viewer.sees()
    relay.cut()
    write(alice, "draft")
    viewer.sees("draft")


def test_gap_causes_a_list(watch, alice, monkeypatch):
    read = weir.stream.Stream.__next__

    def lose(stream):
        read(stream)
        raise weir.Gap("pruned", 1)

    monkeypatch.setattr(weir.stream.Stream, "__next__", lose)
    viewer = watch(alice)
    viewer.sees()
    for titles in ["one"], ["one", "two"]:
        write(alice, titles[-1])
        viewer.sees(*titles)


def test_watch_continues_with_a_new_token(watch, node, alice, note):
    key = node.root.key.create(alice.id, name="short")
    viewer = watch(alice.with_token(key["token"]), OFTEN)
    viewer.sees("draft")
    node.root.key.revoke(key["key"]["id"])
    viewer.sees()
    assert viewer.error().status == 401
    viewer.client.token = alice.token
    viewer.sees("draft")
    assert viewer.errors.empty()


def test_invalid_query_ends_the_watch(watch, alice):
    viewer = watch(alice, filter="data.a = ")
    assert viewer.error().status == 422
    for thread in threading.enumerate():
        if thread.name.startswith("weir-watch"):
            thread.join(PATIENCE)
            assert not thread.is_alive()


def test_wrong_arguments(watch, stopped):
    client = weir.Client(stopped)
    with pytest.raises(TypeError, match="did you mean 'scope_id'"):
        watch(client, scopeId="x")
    with pytest.raises(TypeError):
        watch(client, callback="print")
    for interval in 0, -1, float("nan"), float("inf"):
        with pytest.raises(ValueError):
            watch(client, interval)


def test_async_callback_can_close_its_watch(alice, note):
    async def main():
        client, titles = weir.AsyncClient.from_client(alice), []

        async def callback(page):
            running.close()
            titles.append((await client.object.get(page["items"][0]["id"]))["data"]["title"])

        running = client.watch({"type": "note"}, callback)
        await running
        return titles

    assert asyncio.run(main()) == ["draft"]


def test_pauses():
    state = weir.watch_state.WatchState({}, (), None)
    pauses = []
    for outdated in [True] * 5 + [False, False]:
        pauses.append(state.pause())
        state.quiet_time(outdated, live=True)
    assert pauses == [0.1, 0.2, 0.4, 0.8, 1, 1, 0.1]
    assert [state.quiet_time(False, live) for live in (True, False)] == [29.9, 4.9]
    state.fail(weir.Unreachable("refused"))
    assert state.quiet_time(False, live=True) == 0.9
    state.fail(weir.Problem(429, {"code": "rate-limited", "retryable": True, "retry_after": 7}))
    assert state.pause() == 7
