// A correct program, and then mistakes. tsc fails unless it finds each line that follows @ts-expect-error wrong.
import { Client, Problem, filter, type model, pages, typed } from "weir";
import type { Contact, Model } from "./model.js";

function expect<T>(got: T, want: T): void {
    if (JSON.stringify(got) !== JSON.stringify(want)) throw new Error(`got ${JSON.stringify(got)}, want ${JSON.stringify(want)}`);
}

const client = new Client();
const db = typed<Model>(client);

const acme = await db.company.create({ data: { name: "Acme" }, reason: "a test" });
const ann = await db.contact.create({
    data: {
        name: "Ann", email: "ann@example.com", plan: "pro", salary: 100, company: acme.id, nickname: null, serial: 10n ** 25n,
        home: { city: "Bern", zip: 3000 }, payment: { kind: "card", last4: "1234" }, "first-name": "Ann",
    },
});
expect<"free" | "pro">(ann.data.plan, "pro");
expect<number | undefined>(ann.data.home?.zip, 3000);
if (ann.data.payment?.kind === "card") expect(ann.data.payment.last4, "1234");

const patched = await db.contact.patch(ann.id, { patch: { home: { zip: 3001 }, nickname: null, phone: null }, version: ann.version });
expect(patched.data?.home, { city: "Bern", zip: 3001 });

const read = await db.company.get(acme.id);
await db.company.update(acme.id, { data: { ...read.data, employees: 2 } });
expect((await db.company.upsert({ key: "name", data: { name: "Acme", employees: 3 } })).existing, true);

const page = await db.contact.list({ filter: filter`data.name = ${"Ann"}`, expand: "data.company" });
expect(page.items.map((item) => page.included?.[item.data.company ?? ""]?.data.employees), [3]);
const expanded = await db.contact.get(ann.id, { expand: "data.company" });
expect(expanded.included?.[acme.id]?.data.name, "Acme");
for await (const item of pages((cursor) => db.company.list({ cursor }))) expect<string>(item.data.name, "Acme");
expect((await db.contact.count()).count, 1);
expect(await db.contact.get(acme.id).catch((error: unknown) => error instanceof Problem && error.code), "not-found");
const codeOf = (error: unknown) => error instanceof Problem && error.code;
const other = await db.tree.create({ data: { value: 1 } });
expect(await db.company.patch(other.id, { patch: { name: "X" } }).catch(codeOf), "not-found");
expect(await db.company.update(other.id, { data: { name: "X" } }).catch(codeOf), "not-found");
expect((await db.tree.get(other.id)).version, 1);

expect((await db.contact.create({ data: { name: "Ben", email: "ben@example.com", salary: 1 } })).data.plan, "free");

const modified = await db.contact.modify(ann.id, {
    if: filter`data.name = ${"Ann"}`, set: { mobile: "1" }, add: { "data.home.zip": 1 }, insert: { "data.tags": ["a"] },
});
expect([modified.data.mobile, modified.data.home?.zip, modified.data.tags], ["1", 3002, ["a"]]);
expect(await db.company.modify(other.id, { set: { name: "X" } }).catch(codeOf), "not-found");

const first: model.Id = { $result: [0, "id"] };
const { results } = await client.batch([
    db.company.batch.create({ data: { name: "Batch" }, reason: "a test" }),
    db.company.batch.update(first, { data: { name: "Batch", employees: 1 } }),
    db.company.batch.patch(first, { patch: { employees: 2 }, version: 2 }),
    db.company.batch.modify(first, { if: filter`data.employees = ${2}`, add: { "data.employees": 3 } }),
    db.company.batch.upsert({ key: "name", data: { name: "Batch 2" } }),
    db.contact.batch.patch(ann.id, { patch: {}, ids: { "/patch/company": 0 } }),
]);
expect(results[5].data.company, results[0].id);
expect([results[3].data.employees, results[4].type], [5, "company"]);

const tree = await db.tree.create({ data: { value: 1, children: [{ value: 2, next: null, flag: true }] } });
expect(tree.data.children?.[0]?.value, 2);
const odd = await db["2 awkward-names"].create({ data: { class: "a", "2fa": true, "": "b", same: { kind: "b", value: 1 }, pair: ["a", 1] } });
expect(odd.data["2fa"], true);
await db.class.create({ data: { anything: [1] } });

await client.rule.create(JSON.parse((globalThis as any).process.env.REDACTION));
const hidden = (await db.contact.get(ann.id)).data;
expect([hidden.salary, hidden.email], ["[REDACTED]", undefined]);

export async function mistakes(contact: Contact): Promise<void> {
    const valid = { name: "Ben", email: "ben@example.com", salary: 1 };
    // @ts-expect-error: a misspelled type
    db.contcat;
    // @ts-expect-error: a misspelled field
    await db.contact.create({ data: { ...valid, moblie: "1" } });
    // @ts-expect-error: another kind
    await db.contact.create({ data: { ...valid, salary: "1" } });
    // @ts-expect-error: a required field is missing
    await db.contact.create({ data: { name: "Ben" } });
    // @ts-expect-error: not in the enumeration
    await db.contact.create({ data: { ...valid, plan: "gold" } });
    // @ts-expect-error: a field of the other alternative
    await db.contact.create({ data: { ...valid, payment: { kind: "card", iban: "1" } } });
    // @ts-expect-error: the old name of a field
    await db.contact.create({ data: { ...valid, phone: "1" } });
    // @ts-expect-error: a misspelled option
    await db.contact.create({ data: valid, scopeId: "a" });
    // @ts-expect-error: an update fills no defaults
    await db.contact.update("", { data: valid });
    // @ts-expect-error: a misspelled field in an open object
    await db.company.update("", { data: { name: "a", employes: 1 } });
    // @ts-expect-error: a misspelled nested field
    await db.contact.patch("", { patch: { home: { ctiy: "a" } } });
    // @ts-expect-error: a required field cannot be removed
    await db.contact.patch("", { patch: { name: null } });
    // @ts-expect-error: a patch replaces a whole array
    await db.contact.patch("", { patch: { offices: [{ city: "a" }] } });
    // @ts-expect-error: another kind
    await db.company.upsert({ key: "name", data: { name: 1 } });
    // @ts-expect-error: a misspelled field
    await db.contact.modify("", { set: { moblie: "1" } });
    // @ts-expect-error: a misspelled path
    await db.contact.modify("", { add: { "data.salary": 1, "data.slary": 1 } });
    // @ts-expect-error: not a number
    await db.contact.modify("", { add: { "data.name": 1 } });
    // @ts-expect-error: another kind of item
    await db.contact.modify("", { remove: { "data.tags": [1] } });
    // @ts-expect-error: a misspelled field in a batch
    db.contact.batch.create({ data: { ...valid, moblie: "1" }, scope_id: first });
    // @ts-expect-error: another kind in a batch
    db.contact.batch.patch(first, { patch: { name: 1 } });
    // @ts-expect-error: a misspelled path in a batch
    db.contact.batch.modify(first, { insert: { "data.tgas": ["a"] } });
    // @ts-expect-error: an item has no headers
    db.contact.batch.patch(first, { patch: {}, if_match: "a" });
    db.contact.batch.create({ data: valid, scope_id: first });
    // @ts-expect-error: a misspelled field of a get
    (await db.contact.get("")).data.nmae;
    // @ts-expect-error: a misspelled field of a list
    (await db.contact.list()).items[0]?.data.nmae;
    // @ts-expect-error: a misspelled field of a watch
    db.contact.watch({}, (page) => page.items[0]?.data.nmae);
    // @ts-expect-error: a company has no such field
    page.included?.[""]?.data.email;
    // @ts-expect-error: fields can leave out a required field
    (await db.contact.get("", { fields: "data.plan" })).data.name.length;
    // @ts-expect-error: a hidden field can be absent
    contact.email.length;
    // @ts-expect-error: a hidden number can be a string
    expect<number | undefined>(contact.salary, 1);
    // @ts-expect-error: so can one in an array
    expect<number | undefined>(contact.offices?.[0]?.zip, 1);
    // @ts-expect-error: a filter has no place for undefined
    filter`data.mobile = ${contact.mobile}`;
}

type Music = {
    track: { data: { length: number }; references: { "data.album": "album" } };
    album: { data: { title: string }; references: { "data.artist": "artist" } };
    artist: { data: { name: string }; references: {} };
};

export async function steps(): Promise<string | undefined> {
    const query = { expand: "data.album -> data.artist", order: "data.album->data.title", strict: true } as const;
    const target = (await typed<Music>(client).track.list(query)).included?.[""];
    // @ts-expect-error: it can also be an album
    target?.data.name;
    return target?.type === "artist" ? target.data.name : target?.data.title;
}
