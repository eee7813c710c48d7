// Tests the package of weir sdk typescript against three nodes. The last test kills one of them.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { createServer } from "node:http";
import test from "node:test";
import { inspect } from "node:util";
import { Client, Problem, Unreachable, middleware, pages } from "weir";
import { until } from "./support.mjs";

const root = new Client();
const servers = root.server.split(",");
const user = async () => root.actingAs((await root.user.create()).id);

/** Serve responses in turn, and record the requests. null closes the connection. */
async function scripted(t, ...responses) {
    const requests = [];
    const server = createServer((request, response) => {
        const next = responses[Math.min(requests.push(request.headers), responses.length) - 1];
        if (next === null) return request.socket.destroy();
        response.writeHead(next.status ?? 200, { "Content-Type": "application/json", Connection: "close" }).end(JSON.stringify(next));
    });
    await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
    t.after(() => server.close());
    return { url: `http://127.0.0.1:${server.address().port}`, requests };
}

test("a client with a server or a token reads no token from the environment", async () => {
    assert.equal((await root.principal.me()).id, "root");
    for (const client of [new Client(servers[0]), new Client(undefined, null), new Client(undefined, "")]) await assert.rejects(client.principal.me(), { status: 401 });
    assert.ok(!inspect(root, { depth: 5 }).includes(process.env.WEIR_TOKEN));
});

test("a client works through a proxy, as in the reactive state of Vue", async () => {
    const reactive = (value) => (value && typeof value === "object" ? new Proxy(value, { get: (...access) => reactive(Reflect.get(...access)) }) : value);
    for (const client of [reactive(root), reactive(root).inOrg("none")]) assert.equal((await client.principal.me()).id, "root");
});

test("an empty or missing value derives no client", () => {
    for (const method of ["actingAs", "withToken", "inOrg", "at"]) {
        for (const value of ["", " ", undefined, null, 0, NaN, new Date(NaN), {}]) assert.throws(() => root[method](value), TypeError);
    }
});

test("an unknown option is named with the one that is meant, before any request", async () => {
    const client = new Client(root.server, "k", { fetch: assert.fail });
    await assert.rejects(client.object.list({ scopeId: undefined }), /^TypeError: object.list has no option scopeId; did you mean scope_id\?$/);
    await assert.rejects(client.object.update("x", { data: {}, ifMatch: '"v1"' }), /did you mean if_match/);
    await assert.rejects(client.cluster.checks({ all: true }), /no option all; it has no options/);
    await assert.rejects(client.call("GET", "/v1/objects", { params: {} }), /no option params/);
    for (const input of ["note", 3, [], new Map([["type", "note"]]), new URLSearchParams("type=note")]) await assert.rejects(client.object.list(input), TypeError);
    assert.throws(() => client.event.stream({ scope: "x" }), /did you mean scope_id/);
    assert.throws(() => new Client(root.server, "k", { act_as: "ann" }), /did you mean actAs/);
    assert.throws(() => middleware({ optionalPath: ["/"] }), /no option optionalPath;/);
});

test("a deletion reports its findings", async (t) => {
    const alice = await user();
    const notes = [];
    for (let i = 0; i < 3; i++) notes.push((await alice.object.create({ type: "cited", data: {} })).id);
    await alice.object.create({ type: "citation", data: { on: notes } });
    await root.contract.set("citation", { schema: {}, references: [{ path: "data.on", type: "cited", on_delete: "restrict" }] });
    const [warn, error] = ["warn", "error"].map((name) => t.mock.method(console, name, () => undefined).mock);

    const found = [];
    assert.equal(await alice.withFindingsHandler((findings) => found.push(...findings)).object.delete(notes[0]), undefined);
    assert.deepEqual(found.map(({ code }) => code), ["referrers-ignored"]);

    await alice.object.delete(notes[1]);
    await alice.withFindingsHandler(assert.fail).object.delete(notes[2]);
    assert.deepEqual([warn.callCount(), error.callCount()], [1, 1]);
    assert.match(warn.calls[0].arguments[0], /referrers-ignored/);
});

test("a resource that was read can be the input of a call about it", async () => {
    const alice = await user();
    const note = await alice.object.create({ type: "note", data: { v: 1 } });
    assert.equal((await alice.object.update(note.id, { ...note, data: { v: 2 } })).version, 2);
    await assert.rejects(alice.object.update(note.id, note), { code: "version-conflict" });
    await assert.rejects(alice.object.update(note.id, { ...note, ifMatch: '"v2"' }), /did you mean if_match/);
    await assert.rejects(alice.object.update(note.id, { id: note.id, data: {}, verison: 2 }), TypeError);
    await assert.rejects(alice.object.list(note), TypeError);
    const scope = await alice.scope.create({ name: "Old" });
    assert.equal((await alice.scope.update(scope.id, { ...scope, name: "New" })).name, "New");
});

test("a response can be the input of a call about another resource", async () => {
    const alice = await user();
    const note = await alice.object.create({ type: "note", data: { v: 1 } });
    const { id, created_at, updated_at, ...rest } = note;
    for (const input of [{ ...note }, rest, structuredClone(note), JSON.parse(JSON.stringify(note)), { ...note, isSelected: true, field_of_a_newer_node: 1 }]) {
        const copy = await alice.object.create(input);
        assert.notEqual(copy.id, id);
        assert.deepEqual([copy.type, copy.data], ["note", { v: 1 }]);
        assert.equal((await alice.object.update(copy.id, { ...note, data: { v: 2 } })).version, 2);
    }

    await assert.rejects(alice.object.create({ ...note, idempotencyKey: "k" }), /did you mean idempotency_key/);
    for (const mistake of [{ id }, { owner_id: "bob" }, { version: 1 }]) {
        await assert.rejects(alice.object.create({ type: "note", data: {}, ...mistake }), /has no option/);
    }
});

test("each operation but a list accepts the examples of its noun's responses", async () => {
    const { paths } = await root.call("GET", "/v1/openapi.json");
    const operations = Object.values(paths).flatMap(Object.values).filter((o) => o.operationId === o["x-operation"]);
    const examples = operations.flatMap((o) => {
        const example = Object.values(o.responses)[0].content?.["application/json"]?.example;
        return (example?.items ?? [example]).filter((item) => item?.constructor === Object).map((item) => ({ noun: o.tags[0], from: o.operationId, item }));
    });

    const client = new Client(root.server, "k", { fetch: async () => new Response(null, { status: 204 }) });
    const refused = [];
    let calls = 0;
    for (const o of operations) {
        const [noun, verb] = o.operationId.split(".");
        const body = o.requestBody?.content["application/json"]?.schema.properties;
        if (!client[noun]?.[verb] || !body || (body.cursor && o["x-kind"] !== "command")) continue;
        const ids = o.parameters.filter((p) => p.in === "path").map(() => "x");
        for (const { from, item } of examples.filter((example) => example.noun === noun && Object.keys(body).some((name) => name in example.item))) {
            calls++;
            await client[noun][verb](...ids, { ...item }).catch((error) => refused.push(`${from}: ${error.message}`));
        }
        await assert.rejects(client[noun][verb](...ids, { ...o.requestBody.content["application/json"].example, misspelled: 1 }), /no option misspelled/);
    }
    assert.deepEqual(refused, []);
    assert.ok(calls > 300, `only ${calls} calls`);
});

test("derived clients leave their origin unchanged", async () => {
    const alice = await user();
    const note = await alice.object.create({ type: "note", data: { v: 1 } });
    const { revision } = (await alice.audit.entries({ target_id: note.id })).items[0];
    const time = new Date(Date.parse(note.created_at) + 1);
    const { org } = await alice.org.create({ name: "Acme", slug: "acme" });
    await alice.object.update(note.id, { data: { v: 2 } });
    for (const moment of [revision, String(revision), time]) assert.deepEqual((await alice.at(moment).object.get(note.id)).data, { v: 1 });
    await assert.rejects(alice.at(revision).object.create({ type: "note", data: {} }), { status: 400 });
    await assert.rejects(alice.inOrg(org.id).object.get(note.id), { status: 404 });
    assert.equal((await alice.withToken(root.token).principal.me()).id, "root");
    assert.deepEqual((await alice.object.get(note.id)).data, { v: 2 });
    await assert.rejects(root.object.get(note.id), { status: 404 });
});

test("the incarnation of a client shows the restore that a derived one has met", async () => {
    const origin = new Client();
    const { id } = await origin.object.create({ type: "note", data: {} });
    origin.incarnation = "7";
    for (const client of [origin.withToken(origin.token), origin]) {
        await assert.rejects(client.object.update(id, { data: {}, version: 1 }), { status: 412 });
        assert.equal(origin.incarnation, "1");
    }
});

test("all attempts have one idempotency key, and the next call starts at the server that responded", async (t) => {
    const [lost, draining, good] = [await scripted(t, null), await scripted(t, { status: 503, code: "draining", retryable: true }), await scripted(t, { id: "x" })];
    const client = new Client([lost.url, draining.url, good.url].join(", "), "k");
    await client.object.create({ type: "a", data: {} });
    await client.actingAs("bob").object.get("x");
    assert.deepEqual([lost, draining, good].map(({ requests }) => requests.length), [1, 1, 2]);
    assert.equal(new Set([lost, draining, good].map(({ requests }) => requests[0]["idempotency-key"])).size, 1);
});

test("an error reports that an attempt may have taken effect", async (t) => {
    const create = async (...responses) => new Client((await scripted(t, ...responses)).url, "k").object.create({ type: "a", data: {} });
    await assert.rejects(create(null, { status: 503, code: "no-leader", retryable: true }), (e) => e instanceof Unreachable && e.idempotencyKey.length >= 32);
    await assert.rejects(create(null, { status: 409, code: "already-exists" }), (e) => e instanceof Problem && e.members.earlier_attempt === "unknown");
    await assert.rejects(create({ status: 429, code: "rate-limited", retryable: true, retry_after: 86400 }, { id: "x" }), { status: 429 });
    await assert.rejects(create({ status: 429, code: "quota-exceeded", retryable: true, retry_after: 1, window: "day" }, { id: "x" }), { status: 429 });
});

test("the middleware rejects settings that would select the wrong mode", () => {
    for (const options of [{ principal: () => "alice" }, { hostKeyFile: "host.key" }, { hostKeyFile: "host.key", principal: null }, { hostKey: "k" }, { openPaths: "/health" }, { server: "" }]) {
        assert.throws(() => middleware(options), TypeError);
    }
});

test("a stream ends when it is closed, and throws when its access ends", async () => {
    const { key, token } = await root.key.create((await root.user.create()).id, { name: "test" });
    const [closed, revoked] = await Promise.all([1, 2].map(() => root.withToken(token).event.stream({ type: "object.created" }).open()));
    const waiting = closed.next();
    closed.close();
    assert.ok((await waiting).done);
    await root.key.revoke(key.id);
    await assert.rejects(revoked.next(), { status: 401 });
});

test("files keep their keys and bytes", async () => {
    const [alice, bob] = [await user(), await user()];
    const { id } = await alice.object.create({ type: "note", data: {} });
    const metadata = { pages: 2, title: "发票😀\n" };
    const hello = new TextEncoder().encode('{"a": 1}');
    const digest = (bytes) => `sha-256=:${createHash("sha256").update(bytes).digest("base64")}:`;
    for (const [key, content, bytes] of [["a/b c/100%2F?#.json", hello, hello], ["发票", new Blob([]), new Uint8Array()], ["stream", new Blob([hello]).stream(), hello]]) {
        const { data } = await alice.file.put(id, key, { content, content_type: "application/json", metadata, digest: digest(bytes) });
        assert.deepEqual([data.key, data.size, data.content_type, data.metadata], [key, bytes.length, "application/json", metadata]);
        assert.deepEqual(await alice.file.get(id, key), bytes);
        assert.deepEqual(new Uint8Array(await (await fetch((await alice.file.link(id, { key })).url)).arrayBuffer()), bytes);
    }
    assert.deepEqual(await alice.file.get(id, "stream", { range: "bytes=1-2" }), hello.slice(1, 3));
    await alice.file.update(id, "发票", { key: "a/发票" });
    await alice.file.delete(id, "a/b c/100%2F?#.json");
    assert.deepEqual((await alice.file.list(id, { prefix: "a/" })).items.map((file) => file.data.key), ["a/发票"]);

    await assert.rejects(bob.file.put(id, "new", { content: hello }), { status: 404 });
    await assert.rejects(alice.file.put(id, "new", { content: hello, digest: digest("other") }), { code: "digest-mismatch" });
    await assert.rejects(alice.file.put(id, "stream", { content: hello, if_none_match: "*" }), { status: 412 });
    for (const key of [".", "..", "../x"]) await assert.rejects(alice.file.delete(id, key), { status: 422 });
    for (const content of ["text", {}, undefined]) await assert.rejects(alice.file.put(id, "new", { content }), TypeError);
});

test("an upload is repeated unless it is a stream", async (t) => {
    const [lost, good] = [await scripted(t, null), await scripted(t, { id: "x" })];
    const [first, second] = [1, 2].map(() => new Client(`${lost.url},${good.url}`, "k"));
    await first.file.put("x", "a", { content: new Blob(["hello"]) });
    const stream = () => second.file.put("x", "a", { content: new Blob(["hello"]).stream() });
    await assert.rejects(stream(), Unreachable);
    assert.equal(good.requests.length, 1);
    await stream();
});

test("a stream, a watch and a writer survive the death of their node", async () => {
    const { options } = await user();
    const [reader, writer] = [1, 2].map(() => new Client(root.server, root.token, options)); // both start at the first server, the leader
    const events = await reader.event.stream({ type: "object.created" }).open();
    let newest;
    const watch = reader.watch({ order: "-created_at", limit: 1 }, (page) => (newest = page.items[0]?.type ?? "none"), { interval: 600_000, onError() {} });
    await until(() => newest === "none");
    const created = [];
    const writing = (async () => {
        for (let n = 0; n < 100; n++) {
            const note = writer.object.create({ type: "note", data: { n } });
            if (n === 50) process.kill(Number(process.env.LEADER_PID), "SIGKILL");
            created.push((await note).id);
        }
        await writer.object.create({ type: "last", data: {} });
    })();
    const received = [];
    for await (const event of events) {
        if (event.target_type === "last") break;
        received.push(event.target_id);
    }
    await writing;
    await until(() => newest === "last");
    watch.close();
    await assert.rejects(new Client(servers[0]).ping(), Unreachable);
    assert.deepEqual(received, created);
    const stored = [];
    for await (const note of pages((cursor) => reader.object.list({ type: "note", cursor }))) stored.push(note.id);
    assert.deepEqual(stored, created);
});
