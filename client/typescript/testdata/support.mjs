// Helpers for the tests of the TypeScript client. WEIR_SERVER and WEIR_TOKEN name a cluster and its root key.
import { randomUUID } from "node:crypto";
import { Client } from "weir";

export const root = new Client();
export const password = "Correct-Horse-7";

/** Return the client of a new user, with an API key and the member id. */
export async function newUser(options) {
    const { id } = await root.user.create();
    const { token } = await root.key.create(id, { name: "test" });
    return Object.assign(new Client(root.server, token, options), { id });
}

/** Register a user, and return the input of a login. */
export async function newAccount() {
    const { auth } = new Client(root.server);
    const email = `${randomUUID()}@example.com`;
    await auth.verify({ token: (await auth.register({ email, password })).verification_token });
    return { identifier: email, password };
}

/** Wait until a condition holds. Only a test that fails reaches the time limit. */
export async function until(holds, limit = 25_000) {
    for (const deadline = Date.now() + limit; !(await holds()); await new Promise((resolve) => setTimeout(resolve, 10))) {
        if (Date.now() > deadline) throw new Error(`timed out waiting for ${holds}`);
    }
}

/** A promise with its function resolve. */
export function gate() {
    let open;
    return Object.assign(new Promise((resolve) => (open = resolve)), { open });
}

export function problem(status, code) {
    return new Response(JSON.stringify({ status, code }), { status, headers: { "Content-Type": "application/problem+json" } });
}

/** The network between clients and the cluster. It records requests, and passes them to intercept(request, send) if that is set. */
export class Network {
    requests = [];
    intercept = undefined;
    #expired = new Set();

    fetch = async (url, init) => {
        const { pathname, searchParams } = new URL(url);
        const request = { path: pathname, query: Object.fromEntries(searchParams), ...init };
        this.requests.push(request);
        if (this.#expired.has(init.headers.Authorization)) return problem(401, "token-expired");
        const send = () => fetch(url, init);
        return this.intercept ? this.intercept(request, send) : send();
    };

    to(path, method) {
        return this.requests.filter((request) => request.path === path && (!method || request.method === method));
    }

    /** Refuse the access tokens that were sent so far, as a node does after their lifetime. */
    expire() {
        for (const { headers } of this.requests) if (headers.Authorization) this.#expired.add(headers.Authorization);
    }
}
