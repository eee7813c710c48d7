// The driver that drivers_test.go describes. It prints its port.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { Client, Problem, Unreachable } from "weir";

const clients = new Map();
const camelCase = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

async function run({ client: { id, server, token, options = {} }, derive = [], op, path = [], input, ...conditions }) {
    if (!clients.has(id)) {
        clients.set(id, new Client(server, token, Object.fromEntries(Object.entries(options).map(([name, value]) => [camelCase(name), value]))));
    }
    let client = clients.get(id);
    for (const [method, argument] of derive) {
        id += ` ${method} ${argument}`;
        if (!clients.has(id)) clients.set(id, client[camelCase(method)](argument));
        client = clients.get(id);
    }
    if (op === "rewrite") return client.object.update(input.id, { data: (await client.object.get(input.id)).data });
    if (op === "batch") return client.batch(input.operations, conditions.idempotency_key);
    if (op === "file.put") input.content = new TextEncoder().encode(input.content);
    const [noun, verb] = op.split(".");
    const named = Object.fromEntries(Object.entries(input).filter(([name]) => !path.includes(name)));
    return client[noun][verb](...path.map((name) => input[name]), { ...named, ...conditions });
}

function failed(error) {
    if (error instanceof Problem) return { problem: { ...error.members, status: error.status, pointers: error.errors.map((item) => item.pointer ?? "") } };
    return error instanceof Unreachable ? { unknown: true } : { error: String(error) };
}

const server = createServer(async (request, response) => {
    response.end(JSON.stringify(await run(await json(request)).then((output) => ({ output }), failed)));
});
server.keepAliveTimeout = 0;
server.listen(0, "127.0.0.1", () => console.log(server.address().port));
