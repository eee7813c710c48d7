// Tests Session with a storage. tests/browser has the cases for cookies, localStorage and Web Locks.
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import test from "node:test";
import { inspect } from "node:util";
import { Client, Session, Unreachable } from "weir";
import { Network, gate, newAccount, problem, root, until } from "./support.mjs";

const refreshPath = "/v1/auth/refresh";
const note = { type: "note", data: {} };
const [ann, bob] = [await newAccount(), await newAccount()];

/** Return tabs with one async storage. They have no lock in common, as on a page without TLS. */
function browser() {
    const [items, network] = [new Map(), new Network()];
    const storage = () => ({ getItem: async (key) => items.get(key) ?? null, setItem: async (key, value) => void items.set(key, value), removeItem: async (key) => void items.delete(key) });
    return { items, network, tab: (options) => new Session(root.server, { storage: storage(), fetch: network.fetch, attempts: 3, ...options }) };
}

test("the client and those derived from it follow the user", async () => {
    const session = new Session(undefined); // with WEIR_TOKEN in the environment
    const [changes, derived] = [[], session.client.inOrg("none")];
    const unsubscribe = session.onChange((user) => changes.push(user));
    assert.equal(await session.user(), null);
    await assert.rejects(derived.principal.me(), { status: 401 });

    const user = await session.login(ann);
    assert.deepEqual(Object.keys(user).sort(), ["id", "session_id"]);
    assert.deepEqual(await session.user(), user);
    assert.equal((await derived.principal.me()).id, user.id);
    assert.equal((await derived.withToken(root.token).principal.me()).id, "root");
    assert.doesNotMatch(inspect(session, { depth: 9, showHidden: true }), /ses_\w{32}_/);

    await session.logout();
    await assert.rejects(derived.principal.me(), { status: 401 });
    unsubscribe();
    await session.login(ann);
    assert.deepEqual(changes, [user, null]);
});

test("a session logs in, refreshes and logs out outside of the branch of its client", async () => {
    const { network, tab } = browser();
    const owner = tab();
    await owner.login(bob);
    const { id: branch } = await owner.client.environment.create({ name: "b", branch: true });
    const session = tab({ branch });
    await session.login(bob);
    await session.client.principal.me();
    network.expire();
    assert.equal((await session.client.object.create(note)).environment_id, branch);
    await session.logout();
    const own = network.requests.filter(({ path }) => path.startsWith("/v1/auth/"));
    assert.ok(network.to(refreshPath).length > 0 && own.every(({ headers }) => !headers["Weir-Environment"]));
});

test("wrong options are errors", async () => {
    assert.throws(() => new Session(root.server, { storgae: "cookie" }), /no option storgae; did you mean storage\?/);
    for (const storage of ["cookies", null, new Map()]) assert.throws(() => new Session(root.server, { storage }), TypeError);
    await assert.rejects(new Session().login({ email: "a", password: "b" }), /no option email/);
    await assert.rejects(new Session().adopt({}), /access_token is empty/);
});

test("a later login sends the device token, and a damaged entry is no session", async () => {
    const { items, network, tab } = browser();
    await tab().login(ann);
    items.set(`weir.session:${root.server}`, "{");
    assert.equal(await tab().user(), null);
    await tab().login(ann);
    assert.deepEqual(network.to("/v1/auth/login").map(({ body }) => "device_token" in JSON.parse(body)), [false, true]);
});

test("a second factor completes a login, and tokens can be adopted", async () => {
    const account = await newAccount();
    const session = new Session();
    const { id } = await session.adopt(await new Client(root.server).auth.login(account));
    const factor = await session.client.mfa.totp();
    const { recovery_codes } = await session.client.mfa.confirm(factor.id, { code: totp(new URL(factor.otpauth_uri).searchParams.get("secret")) });
    await session.logout();

    const { result, challenge_id } = await session.login(account);
    assert.deepEqual([result, await session.user()], ["mfa_required", null]);
    await assert.rejects(session.verify(challenge_id, { type: "totp", code: "000000" }), { code: "mfa-invalid" });
    assert.equal((await session.verify(challenge_id, { type: "recovery", code: recovery_codes[0] })).id, id);
});

function totp(secret) {
    const bits = [...secret].map((c) => "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".indexOf(c).toString(2).padStart(5, "0")).join("");
    const step = Buffer.alloc(8);
    step.writeBigUInt64BE(BigInt(Math.floor(Date.now() / 30_000)));
    const digest = createHmac("sha1", Buffer.from(bits.match(/.{8}/g).map((byte) => parseInt(byte, 2)))).update(step).digest();
    return String((digest.readUInt32BE(digest[19] & 15) & 0x7fffffff) % 1e6).padStart(6, "0");
}

test("parallel calls share one refresh, and a command keeps its key", async () => {
    const { network, tab } = browser();
    const session = tab();
    await session.login(ann);
    network.expire();
    await Promise.all([session.client.object.create(note), ...Array.from({ length: 10 }, () => session.client.inOrg("none").principal.me())]);
    assert.equal(network.to(refreshPath).length, 1);
    assert.equal(network.to(refreshPath)[0].headers["Weir-Org"], undefined);
    const [first, second] = network.to("/v1/objects");
    assert.equal(first.headers["Idempotency-Key"], second.headers["Idempotency-Key"]);
});

test("a token is refreshed before it expires, and is used as long as that fails", async () => {
    const { items, network, tab } = browser();
    const session = tab();
    await session.login(ann);
    const key = `weir.session:${root.server}`;
    items.set(key, JSON.stringify({ ...JSON.parse(items.get(key)), refreshAt: 1 }));
    network.intercept = (request, send) => (request.path === refreshPath ? problem(503, "no-leader") : send());
    await session.client.principal.me();
    network.intercept = undefined;
    await session.client.principal.me();
    assert.equal(new Set(network.to("/v1/me").map(({ headers }) => headers.Authorization)).size, 2);
});

test("tabs without a lock refresh at the same time, again and again", async () => {
    const { network, tab } = browser();
    const tabs = [tab(), tab(), tab()];
    await tabs[0].login(ann);
    for (let round = 0; round < 5; round++) {
        network.expire();
        await Promise.all(tabs.map(({ client }) => client.object.create(note)));
    }
    assert.equal(new Set(network.to(refreshPath).map(({ headers }) => headers["Idempotency-Key"])).size, 5);
});

test("a tab that is closed during a refresh, or is very late, does not end the session", async () => {
    const { network, tab } = browser();
    const [late, other] = [tab(), tab()];
    await late.login(ann);
    network.expire();
    const [executed, delivered] = [gate(), gate()];
    network.intercept = async (request, send) => {
        const response = await send();
        executed.open();
        await delivered;
        return response;
    };
    const call = late.client.principal.me();
    await executed;
    network.intercept = undefined;
    for (let round = 0; round < 2; round++) {
        await other.client.principal.me();
        network.expire();
    }
    delivered.open();
    await call;
    await other.client.principal.me();
});

test("a refresh that fails does not log out", async () => {
    const { network, tab } = browser();
    const session = tab();
    const user = await session.login(ann);
    network.expire();
    const lose = (send) => send().then(() => Promise.reject(new TypeError("lost")));
    for (const fail of [lose, () => problem(503, "no-quorum"), () => problem(429, "rate-limited"), () => new Response("proxy", { status: 401 })]) {
        network.intercept = (request, send) => fail(send);
        const idempotency_key = "the-key-of-the-command";
        await assert.rejects(session.client.object.create({ ...note, idempotency_key }), { idempotencyKey: idempotency_key });
        assert.deepEqual(await session.user(), user);
    }
    network.intercept = undefined;
    await session.client.object.create(note);
});

test("all tabs learn of a login, and of the end of the session", async () => {
    const { network, tab } = browser();
    const [first, second, seen] = [tab(), tab(), []];
    const unsubscribe = second.onChange((user) => seen.push(user?.id ?? null));
    await second.user();
    const { id, session_id } = await first.login(ann);
    await until(() => seen.length === 1);
    await first.client.session.revoke(session_id);
    await assert.rejects(first.client.object.create(note), { code: "session-revoked" });
    await until(() => seen.length === 2);
    unsubscribe();
    assert.deepEqual(seen, [id, null]);
    assert.equal(network.to("/v1/objects").length, 1);
});

test("a command is not sent as another user, nor without one", async () => {
    for (const change of [(session) => session.login(bob), (session) => session.logout()]) {
        const { network, tab } = browser();
        const [first, second, idle] = [tab(), tab(), tab()];
        await first.login(ann);
        await idle.user();
        network.intercept = async () => {
            network.intercept = undefined;
            await change(second);
            return problem(401, "token-expired");
        };
        await assert.rejects(first.client.object.create(note), { status: 401 });
        await assert.rejects(idle.client.object.create(note), { status: 401 }); // this tab still shows the former user
        assert.equal(network.to("/v1/objects").length, 1);
    }
});

test("a wrong password is sent once", async () => {
    const { network, tab } = browser();
    const session = tab();
    await session.login(await newAccount());
    await assert.rejects(session.client.auth.login({ identifier: "nobody@example.com", password: "wrong" }), { status: 401 });
    assert.deepEqual([network.to("/v1/auth/login").length, network.to(refreshPath).length], [2, 0]);
});

test("a logout ends a session whose token has expired, and removes the tokens without a network", async () => {
    const { network, tab } = browser();
    const session = tab();
    await session.login(ann);
    network.expire();
    await session.logout();
    const token = network.to("/v1/auth/logout").at(-1).headers.Authorization.replace("Bearer ", "");
    await assert.rejects(root.withToken(token).principal.me(), { code: "session-revoked" });
    await session.login(ann);
    network.intercept = () => Promise.reject(new TypeError("offline"));
    await assert.rejects(session.logout(), Unreachable);
    assert.equal(await session.user(), null);
});

test("a stream continues through refreshes, and ends with its user", async () => {
    const { network, tab } = browser();
    const session = tab();
    await session.login(ann);
    const events = await session.client.event.stream({ type: "object.created" }).open();
    for (let round = 0; round < 3; round++) {
        const next = events.next();
        const { id } = await session.client.object.create(note);
        assert.equal((await next).value.target_id, id);
        network.expire();
    }
    const ended = assert.rejects(events.next(), { status: 401 });
    await session.login(bob);
    await ended;
});
