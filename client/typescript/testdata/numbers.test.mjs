// Tests that numbers keep their digits between a read and a write.
import assert from "node:assert/strict";
import test from "node:test";
import { Client } from "weir";
import { Network, newUser, root } from "./support.mjs";

const stored = '{"id":12345678901234567891,"ids":[9007199254740993,1.0,12345678901234567891],"lines":[{"price":19.90},{"price":0.10}],"odd":{"__proto__":1e3,"tiny":1e-05,"zero":-0},"rate":0.12345678901234567890123,"text":"\\",1.50,\\\\"}';

/** Store data as it is written, and return the ID and a function that reads the text of the data. */
async function store(client, data = stored) {
    const headers = { Authorization: `Bearer ${client.token}`, "Content-Type": "application/json" };
    const url = `${client.server.split(",")[0]}/v1/objects`;
    const { id } = await (await fetch(url, { method: "POST", headers, body: `{"type":"n","data":${data}}` })).json();
    return { id, text: async (other = id) => /"data":(.*)}\s*$/.exec(await (await fetch(`${url}/${other}`, { headers })).text())[1] };
}

test("the values are plain numbers", async () => {
    const ann = await newUser();
    assert.deepEqual((await ann.object.get((await store(ann)).id)).data, JSON.parse(stored));
});

test("a branch and live data keep their own digits", async () => {
    const ann = await newUser();
    const { id: branchId } = await ann.environment.create({ name: "b", branch: true });
    const [branch, { id, text }] = [ann.inBranch(branchId), await store(ann, '{"n":9007199254740993}')];
    const copy = async (client) => ({ ...(await client.object.get(id)).data });
    const { draft } = await branch.object.update(id, { data: { ...(await copy(ann)), a: 1 } });
    assert.match(await text(draft.id), /"n":9007199254740993/);

    await branch.object.update(id, { data: { n: 9007199254740992n } });
    const [drafted, live] = [await copy(branch), await copy(ann)];
    await branch.object.update(id, { data: drafted });
    await ann.object.update(id, { data: live });
    assert.match(await text(draft.id), /"n":9007199254740992/);
    assert.equal(await text(), '{"n":9007199254740993}');
});

test("data that is written back keeps its digits", async () => {
    const ann = await newUser();
    const writes = {
        update: (id, data) => ann.object.update(id, { data }),
        patch: (id, patch) => ann.object.patch(id, { patch }),
        batch: (id, data) => ann.batch([{ op: "object.update", input: { id, data } }]),
        derived: (id, data) => ann.inOrg("none").object.update(id, { data }),
    };
    const reads = [(id) => ann.object.get(id), async (id) => (await ann.object.list({ filter: `id = '${id}'` })).items[0]];
    for (const [name, write] of Object.entries(writes)) {
        for (const [i, copy] of [(data) => data, (data) => ({ ...data }), structuredClone].entries()) {
            const { id, text } = await store(ann);
            const { data } = await reads[i % 2](id);
            await ann.object.get(id, { fields: "data.text" });
            await write(id, Object.assign(copy(data), { title: "new" }));
            assert.equal(await text(), stored.replace(/}$/, ',"title":"new"}'), `${name} ${copy}`);
        }
    }
});

test("data keeps its digits in another object, by another client", async () => {
    const ann = await newUser();
    const { id, text } = await store(ann);
    const copy = await ann.withToken(ann.token).object.create({ type: "n", data: (await ann.object.get(id)).data });
    assert.equal(await text(copy.id), stored);
});

test("a read of an earlier version leaves the digits of the current one", async () => {
    const ann = await newUser();
    const { id, text } = await store(ann, '{"title":"first"}');
    await ann.object.update(id, { data: { n: 12345678901234567891n } });
    const current = await ann.object.get(id);
    const first = await ann.object.get(id, { version: 1 });
    await ann.object.update(id, { data: { ...current.data, title: first.data.title } });
    assert.equal(await text(), '{"n":12345678901234567891,"title":"first"}');
});

test("changed numbers are written, and moved ones keep their digits", async () => {
    const ann = await newUser();
    const { id, text } = await store(ann, '{"a":1.50,"b":9007199254740993,"c":[1.0,9007199254740995,9007199254740997]}');
    const { data } = await ann.object.get(id);
    await ann.object.update(id, { data: { a: data.a + 1, b: 9007199254740992n, c: data.c.slice(1), d: 1 } });
    assert.equal(await text(), '{"a":2.5,"b":9007199254740992,"c":[9007199254740995,9007199254740997],"d":1}');
    await ann.object.update(id, { data: { ...(await ann.object.get(id)).data } });
    assert.match(await text(), /"b":9007199254740992,/);
});

test("the digits that one user has read do not reach the request of another", async () => {
    const network = new Network();
    const ann = await newUser();
    const { id } = await store(ann, '{"salary":1.50}');
    const host = new Client(root.server, root.token, { fetch: network.fetch });
    await host.actingAs(ann.id).object.get(id);
    for (const other of [host, host.actingAs("root"), host.withToken("other")]) await other.object.update(id, { data: { salary: 1.5 } }).catch(() => undefined);
    assert.deepEqual(new Set(network.to(`/v1/objects/${id}`, "PUT").map(({ body }) => body)), new Set(['{"data":{"salary":1.5}}']));
});

test("random JSON is written as it was read", async () => {
    let seed = 1;
    const random = (n) => (seed = (seed * 48271) % 2147483647) % n;
    const digits = () => Array.from({ length: 1 + random(22) }, () => random(10)).join("");
    const some = (make) => Array.from({ length: random(4) }, make).join(",");
    const number = () => ["", "-"][random(2)] + BigInt(digits()) + ["", `.${digits()}`][random(2)] + ["", "", `e${random(400)}`, `E-${random(400)}`][random(4)];
    const string = () => JSON.stringify(some(() => ["\\", '"', ":1.0", "]", "é"][random(5)]));
    const value = (depth) => [number, number, string, () => "true", () => `[${some(() => value(depth - 1))}]`, () => object(depth - 1)][random(depth > 0 ? 6 : 4)]();
    const object = (depth) => `{${some((_, i) => `"k${i}":${value(depth)}`)}}`;
    let body;
    const echo = async (url, init) => new Response((body = init.body ?? body), { headers: { "Content-Type": "application/json" } });
    const client = new Client("http://127.0.0.1", "k", { fetch: echo });
    for (let round = 0; round < 2000; round++) {
        const json = (body = object(3));
        await client.call("PUT", "/", { body: await client.call("GET", "/") });
        assert.equal(body, json);
    }
});
