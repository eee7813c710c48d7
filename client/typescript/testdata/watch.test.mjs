// Tests Client.watch. Unless a test is about polling, the interval is so long that only an event can cause a list.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import test from "node:test";
import { Client, Session } from "weir";
import { Network, gate, newAccount, newUser, problem, root, until } from "./support.mjs";

const streamPath = "/v1/events/stream";
const titles = (page) => page.items.map(({ data }) => data.title).join(" ");
const newScope = async () => (await root.scope.create({ name: randomUUID() })).id;
const create = (type, title, scope_id, data) => root.object.create({ type, data: { title, ...data }, scope_id });

async function publicScope() {
    const id = await newScope();
    await root.scope.update(id, { public: { read: "anyone" } });
    return id;
}

/** Start a watch that ends with the test. shows waits until the last page gives a value. */
function watch(t, client, query, options) {
    const [pages, errors] = [[], []];
    const { close } = client.watch(query, (page) => pages.push(page), { interval: 600_000, onError: (error) => errors.push(error), ...options });
    t.after(close);
    const shows = (want, of = titles) => until(() => pages.length > 0 && of(pages.at(-1)) === want).catch(() => assert.deepEqual([pages.map(of), errors], want));
    return { pages, errors, close, shows };
}

/** Return a scope, and a viewer of it whose requests are recorded. */
async function viewer() {
    const network = new Network();
    const [scope_id, user] = [await newScope(), await newUser({ fetch: network.fetch })];
    await root.scope.add_member(scope_id, { principal_id: user.id, role: "viewer" });
    return { scope_id, user, network, lists: (type) => network.to("/v1/objects").filter(({ query }) => query.type === type).length };
}

test("wrong arguments are errors", () => {
    assert.throws(() => root.watch({ scopeId: "x" }, () => {}), /no option scopeId; did you mean scope_id\?/);
    assert.throws(() => root.watch({}, () => {}, { onerror() {} }), /did you mean onError\?/);
    for (const rest of [[], [() => {}, { interval: 0 }], [() => {}, { interval: Infinity }], [() => {}, { onError: 1 }]]) assert.throws(() => root.watch({}, ...rest), TypeError);
});

test("watches of a scope share a stream, and list only for their types", async (t) => {
    const { scope_id, user, network, lists } = await viewer();
    const [idea, memo] = [await create("idea", "a", scope_id), await create("memo", "m", scope_id)];
    const [ideas, memos] = [watch(t, user.inOrg("none"), { type: "idea", scope_id }), watch(t, user.inOrg("none"), { type: "memo", scope_id })];
    await ideas.shows("a");
    await memos.shows("m");
    const before = lists("memo");
    await root.object.patch(idea.id, { patch: { title: "b" } });
    await ideas.shows("b");
    await root.object.delete(idea.id);
    await ideas.shows("");
    assert.ok(lists("memo") <= before + 1, "only a stream that opens late lists the memos again");
    assert.equal(network.to(streamPath).length, 1);

    ideas.close();
    await root.object.restore(idea.id);
    await root.object.patch(memo.id, { patch: { title: "n" } });
    await memos.shows("n");
    assert.deepEqual([ideas.pages.map(titles), memos.pages.map(titles)], [["a", "b", ""], ["m", "n"]]);
});

test("a watch lists only for the objects in its filter, also beyond the lists of one stream", async (t) => {
    const { scope_id, user, network } = await viewer();
    const watches = Array.from({ length: 70 }, (_, n) => watch(t, user, { type: "idea", scope_id, filter: `data.n = ${n}`, limit: 5 }));
    const listsOf = (n) => network.to("/v1/objects").filter(({ query }) => query.filter === `data.n = ${n}`).length;
    await Promise.all(watches.map(({ shows }) => shows("")));
    await Promise.all([create("idea", "a", scope_id, { n: 0 }), create("idea", "z", scope_id, { n: 69 })]);
    await Promise.all([watches[0].shows("a"), watches[69].shows("z")]);
    for (const title of "bcd") {
        await create("idea", title, scope_id, { n: 0 });
        await watches[0].shows(title, (page) => page.items.at(-1).data.title);
    }
    assert.ok(listsOf(1) <= 2 && listsOf(68) <= 2, `${listsOf(1)} and ${listsOf(68)} lists without a matching object`);
    assert.equal(network.to(streamPath).length, 2);
});

test("a watch judges events if the store does not know the parameter lists", async (t) => {
    const { scope_id, user, network } = await viewer();
    network.intercept = (request, pass) => (request.query.lists ? problem(400, "malformed-request") : pass());
    const { shows, errors } = watch(t, user, { type: "idea", scope_id });
    await shows("");
    await until(() => network.to(streamPath).length === 2);
    for (const want of ["a", "a a"]) {
        await create("idea", "a", scope_id);
        await shows(want);
    }
    assert.deepEqual(errors, []);
});

test("a watch follows referrers, subqueries and included objects, also outside its scope", async (t) => {
    const { scope_id, user } = await viewer();
    const author = await user.object.create({ type: "author", data: { name: "Ann" } });
    const idea = await create("idea", "a", scope_id, { author: author.id });
    const counted = watch(t, user, { type: "idea", scope_id, referrers: "vote:data.idea" });
    const voted = watch(t, user, { type: "idea", scope_id, filter: "id IN (SELECT data.idea FROM `up vote`)" });
    await voted.shows("");
    const vote = await create("vote", "v", scope_id, { idea: idea.id });
    const count = (page) => page.items[0].referrers["vote:data.idea"].count;
    await counted.shows(1, count);
    await root.object.delete(vote.id);
    await counted.shows(0, count);
    const upVote = await create("up vote", "v", scope_id, { idea: idea.id });
    await voted.shows("a");
    await root.object.delete(upVote.id);
    await voted.shows("");

    const expanded = watch(t, user, { type: "idea", scope_id, expand: "data.author", fields: "data.title" });
    const marked = watch(t, user, { type: "idea", scope_id, filter: "id in (select data.idea from favourite owned)" });
    const name = (page) => page.included?.[author.id]?.data.name;
    await expanded.shows("Ann", name);
    await user.object.patch(author.id, { patch: { name: "Anne" } });
    await expanded.shows("Anne", name);
    await user.object.delete(author.id);
    await expanded.shows(undefined, name);
    await user.object.restore(author.id);
    await expanded.shows("Anne", name);
    await user.object.create({ type: "favourite", data: { idea: idea.id } });
    await marked.shows("a");
});

test("a watch follows access", { concurrency: true }, async (t) => {
    const group = async () => (await root.principal.create({ kind: "group", display_name: "Sales" })).id;
    const join = (parent_id, child_id) => root.relationship.add({ parent_id, child_id, relationship: "member_of" });
    const admit = (scope, principal_id) => root.scope.add_member(scope, { principal_id, role: "viewer" });
    // Each way grants access, and returns a function that revokes it.
    const ways = {
        async membership({ scope, user }) {
            await admit(scope, user.id);
            return () => root.scope.remove_member(scope, user.id);
        },
        async "archived scope"({ scope, user }) {
            await admit(scope, user.id);
            return () => root.scope.archive(scope);
        },
        async share({ scope, user, object }) {
            await root.scope.unproject(scope, object);
            await admit(scope, user.id);
            await root.scope.project(scope, { object_id: object });
            return () => root.scope.unproject(scope, object);
        },
        async "member of a group"({ scope, user }) {
            const sales = await group();
            await admit(scope, sales);
            const { id } = await join(sales, user.id);
            return () => root.relationship.remove(id);
        },
        async "membership of a group"({ scope, user }) {
            const sales = await group();
            await join(sales, user.id);
            await admit(scope, sales);
            return () => root.scope.remove_member(scope, sales);
        },
        async "nested group"({ scope, user }) {
            const [all, sales] = [await group(), await group()];
            await join(sales, user.id);
            await admit(scope, all);
            const { id } = await join(all, sales);
            return () => root.relationship.remove(id);
        },
        async "suspended group"({ scope, user }) {
            const sales = await group();
            await join(sales, user.id);
            await admit(scope, sales);
            return () => root.principal.suspend(sales);
        },
    };
    const waysWithoutScope = {
        async tuple({ user, object }) {
            const { id } = await root.tuple.create({ subject_type: "usr", subject_id: user.id, relation: "viewer", object_type: "obj", object_id: object });
            return () => root.tuple.delete(id);
        },
        async transfer({ user, object }) {
            await root.object.transfer(object, { owner_id: user.id });
            return async () => user.object.transfer(object, { owner_id: (await newUser()).id });
        },
    };
    await Promise.all(Object.entries({ ...ways, ...waysWithoutScope }).map(([name, grant]) => t.test(name, async (t) => {
        const [scope, user] = [await newScope(), await newUser()];
        const object = (await create("idea", "a", scope)).id;
        const watches = [{}, ...(name in ways ? [{ scope_id: scope }] : [])].map((query) => watch(t, user, { type: "idea", ...query }));
        const allShow = (want) => Promise.all(watches.map(({ shows }) => shows(want)));
        await allShow("");
        const revoke = await grant({ scope, user, object });
        await allShow("a");
        await revoke();
        await allShow("");
    })));
});

test("a watch follows the objects of an environment", async (t) => {
    const user = await newUser();
    const environment_id = (await user.environment.create({ name: "draft" })).id;
    const drafts = watch(t, user, { type: "idea", environment_id });
    await drafts.shows("");
    await user.object.create({ type: "idea", data: { title: "a" }, environment_id });
    await drafts.shows("a");
});

test("a watch in a branch follows drafts, new objects and live objects, and one outside only these", async (t) => {
    const user = await newUser();
    const [scope_id, branch] = [(await user.scope.create({ name: "Ideas" })).id, user.inBranch((await user.environment.create({ name: "b", branch: true })).id)];
    const add = (client, title, more) => client.object.create({ type: "idea", data: { title }, ...more });
    const { id } = await add(user, "a", { scope_id });
    const [live, all, scoped] = [watch(t, user, { type: "idea" }), watch(t, branch, { type: "idea" }), watch(t, branch, { type: "idea", scope_id })];
    await Promise.all([live, all, scoped].map(({ shows }) => shows("a")));
    await branch.object.update(id, { data: { title: "draft" } });
    await Promise.all([all, scoped].map(({ shows }) => shows("draft")));
    await add(user, "b", { scope_id });
    await Promise.all([live.shows("a b"), all.shows("draft b"), scoped.shows("draft b")]);
    await add(branch, "new");
    await all.shows("draft b new");
    assert.deepEqual(live.pages.map(titles), ["a", "a b"]);
});

test("a watch with through follows the referrers of a target, until that is withdrawn", async (t) => {
    const [post, comment] = [`post${randomUUID().slice(0, 8)}`, `comment${randomUUID().slice(0, 8)}`];
    await root.principal.permit("root", { permission: "data.read" });
    await root.contract.set(post, { schema: {}, grants: { reader: { to: "data.reader" } } });
    await root.contract.set(comment, { schema: {}, references: [{ path: "data.post", type: post, inherit: true }] });
    const user = await newUser();
    const { id } = await create(post, "p", undefined, { reader: user.id });
    const queries = [{}, { expand: "data.post" }];
    const watches = queries.map((query, i) => watch(t, user, { type: comment, through: id.slice(4 * i), ...query }));
    await Promise.all(watches.map(({ shows }) => shows("")));
    await create(comment, "a", undefined, { post: id });
    await Promise.all(watches.map(({ shows }) => shows("a")));
    await root.object.update(id, { data: {} });
    await Promise.all(watches.map(({ shows }) => shows("")));
});

test("polls find the effects of rules, and a page is emptied by the end of public access", async (t) => {
    const scope_id = await publicScope();
    await create("idea", "a", scope_id);
    const network = new Network();
    const clients = [await newUser(), new Client(root.server, "", { fetch: network.fetch })];
    const watches = clients.map((client) => watch(t, client, { type: "idea", scope_id }, { interval: 50 }));
    const allShow = (want) => Promise.all(watches.map(({ shows }) => shows(want)));
    await allShow("a");
    const rule = await root.rule.create({ name: randomUUID(), rule_type: "access", effect: "deny", conditions: { object_type: "idea", action: "read" } });
    await root.rule.bind(rule.id, { target_type: "scope", target_id: scope_id });
    await allShow("");
    await root.rule.archive(rule.id);
    await allShow("a");
    watches[1].errors.length = 0;
    const announced = watch(t, clients[0], { type: "idea", scope_id });
    await announced.shows("a");
    await root.scope.update(scope_id, { public: null });
    await announced.shows("");
    await allShow("");
    const refused = network.requests.length;
    await until(() => network.requests.length > refused + 2);
    assert.deepEqual([watches[1].errors.map(({ status }) => status), network.to(streamPath)], [[401], []]);
});

test("an equal page is not passed on, although its cursor differs", async (t) => {
    const { scope_id, user, lists } = await viewer();
    for (const title of "abc") await create("idea", title, scope_id);
    const { pages } = watch(t, user, { type: "idea", scope_id, limit: 2 }, { interval: 10 });
    await until(() => lists("idea") > 4);
    assert.deepEqual(pages.map(titles), ["a b"]);
});

test("a burst causes few lists", async (t) => {
    const { scope_id, user, lists } = await viewer();
    const { shows } = watch(t, user, { type: "idea", scope_id, order: "-created_at", limit: 1 });
    await shows("");
    await root.object.create_many({ scope_id, items: Array.from({ length: 100 }, (_, n) => ({ type: "idea", data: { title: `${n}` } })) });
    await create("idea", "last", scope_id);
    await shows("last");
    assert.ok(lists("idea") < 12, `${lists("idea")} lists for 202 events`);
});

test("a change during a list is not lost", async (t) => {
    const { scope_id, user, network } = await viewer();
    const [executed, delivered] = [gate(), gate()];
    const probe = watch(t, user, { type: "probe", scope_id });
    await probe.shows("");
    network.intercept = async (request, send) => {
        const response = await send();
        if (request.query.type !== "idea") return response;
        executed.open();
        return delivered.then(() => response);
    };
    const { shows } = watch(t, user, { type: "idea", scope_id });
    await executed;
    await create("idea", "a", scope_id);
    await create("probe", "p", scope_id);
    await probe.shows("p"); // so the event of the idea has arrived
    delivered.open();
    await shows("a");
});

test("a watch continues after a gap, an outage and an error of its callback", async (t) => {
    const { scope_id, user, network } = await viewer();
    let stream;
    const send = (text) => stream.enqueue(new TextEncoder().encode(text));
    const scripted = () => new Response(new ReadableStream({ start: (controller) => (stream = controller) }), { headers: { "Content-Type": "text/event-stream" } });
    network.intercept = (request, pass) => (request.path === streamPath ? scripted() : pass());
    const { shows, errors } = watch(t, user, { type: "idea", scope_id });
    await shows(""); // although the stream has not started
    await create("idea", "a", scope_id);
    send("event: position\ndata: {}\n\n");
    await shows("a");
    await create("idea", "b", scope_id);
    send('event: gap\ndata: {"reason":"pruned"}\n\n');
    await shows("a b");

    network.intercept = () => problem(503, "no-leader");
    send('data: {"type":"membership.revoked"}\n\n');
    await until(() => errors.length > 0);
    await create("idea", "c", scope_id);
    network.intercept = undefined;
    stream.close();
    await shows("a b c");

    const thrown = [];
    t.after(user.watch({ type: "idea", scope_id }, async (page) => Promise.reject(titles(page)), { onError: (error) => thrown.push(error) }).close);
    await until(() => thrown.length === 1);
    await create("idea", "d", scope_id);
    await until(() => thrown.at(-1) === "a b c d");
});

test("an invalid query ends its watch, and a revoked key empties it", async (t) => {
    const user = await newUser();
    await user.object.create({ type: "idea", data: { title: "a" } });
    const [invalid, valid] = [watch(t, user, { filter: "(" }, { interval: 10 }), watch(t, user, {})];
    await valid.shows("a");
    await root.key.revoke((await root.key.list(user.id)).items[0].id);
    await valid.shows("");
    assert.deepEqual([invalid, valid].map(({ errors }) => errors.map(({ status }) => status)), [[422], [401]]);
});

test("the watch of a session follows logins, refreshes and logouts", async (t) => {
    const scope_id = await publicScope();
    await root.scope.update(scope_id, { public: { read: "anyone", share: "users" } });
    await create("idea", "public", scope_id);
    const network = new Network();
    const session = new Session(root.server, { fetch: network.fetch });
    const [shared, own] = [watch(t, session.client, { scope_id }), watch(t, session.client, { owned_only: true })];
    await shared.shows("public");
    await session.login(await newAccount());
    await own.shows("");
    network.expire();
    await session.client.object.create({ type: "idea", data: { title: "mine" }, scope_id });
    await own.shows("mine");
    await create("idea", "later", scope_id);
    await shared.shows("public mine later");
    await session.login(await newAccount());
    await own.shows("");
    await session.client.object.create({ type: "idea", data: { title: "other" } });
    await own.shows("other");
    await session.logout();
    await own.shows("");
});

test("a rate limit of a user does not keep their page after the logout", async (t) => {
    const network = new Network();
    const session = new Session(root.server, { fetch: network.fetch });
    await session.login(await newAccount());
    await session.client.object.create({ type: "idea", data: { title: "private" } });
    const own = watch(t, session.client, { owned_only: true });
    await own.shows("private");
    const limited = () => new Response(JSON.stringify({ code: "rate-limited", retryable: true, retry_after: 3000 }), { status: 429 });
    network.intercept = ({ path, method, headers }, send) => (path === "/v1/objects" && method === "GET" && headers.Authorization ? limited() : send());
    await session.client.object.create({ type: "idea", data: { title: "unseen" } });
    await until(() => own.errors.length > 0);
    await session.logout();
    await own.shows("");
});
