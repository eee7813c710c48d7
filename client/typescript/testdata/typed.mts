// A program that TestTypeScriptPackage compiles, with and without the types of the DOM. It does not run.
import { Client, Problem, Session, pages } from "weir";
import type { ObjectQuery, Options, SessionUser, Watch, schema } from "weir";

declare const absent: string | undefined;
const options: Options = { org: absent, waitForLimits: false, forwardedFor: absent };
const store = new Client(absent, absent, options);

export async function read(): Promise<Array<schema.Object>> {
    const notes: Array<schema.Object> = [];
    for await (const note of pages((cursor) => store.object.list({ type: "note", cursor }))) notes.push(note);
    for await (const event of await store.event.stream().open()) await store.file.put(event.target_id, "a", { content: new Uint8Array() });
    await store.object.create({ type: "note", data: { big: 1n } }).catch((error: unknown) => error instanceof Problem && error.code);
    // @ts-expect-error: an unknown option
    await store.object.list({ scopeId: "x" });
    // @ts-expect-error: a required option is missing
    await store.object.create();
    // @ts-expect-error: a text is not the content of a file
    await store.file.put("x", "a", { content: "text" });
    return notes;
}

export async function follow(query: ObjectQuery): Promise<Watch> {
    const session = new Session("", { storage: { getItem: async () => null, setItem: async () => undefined, removeItem: () => undefined } });
    session.onChange((user: SessionUser | null) => user?.id);
    await session.adopt(await store.auth.login({ identifier: "a", password: "b" }));
    // @ts-expect-error: a page has typed items
    session.client.watch(query, (page) => page.items[0]?.title);
    return session.client.watch(query, (page) => page.items[0]?.version, { interval: undefined });
}

export async function duplicate(client: Client, note: schema.Object): Promise<schema.Object> {
    return client.object.create({ ...note, data: { ...note.data } });
}
