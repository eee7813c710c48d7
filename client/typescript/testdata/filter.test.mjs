import assert from "node:assert/strict";
import { test } from "node:test";
import { allOf, anyOf, dataPath, exactNumber, filter, like } from "weir";
import { newUser, until } from "./support.mjs";

/** Store some data, and return a function that checks the indexes that a filter selects. */
async function stored(data) {
    const user = await newUser();
    const { items } = await user.object.create_many({ items: data.map((data) => ({ type: "item", data })) });
    const ids = items.map((item) => item.id);
    const expect = async (filter, want) => {
        const page = await user.object.list({ filter, limit: 200 });
        assert.deepEqual(page.items.map((item) => ids.indexOf(item.id)), want, String(filter));
    };
    return { user, ids, expect };
}

test("text stays text", async () => {
    const pieces = [..."'\"`\\\\%%_?)(,\n\0\x7f\u2028é😀a", " or ", "$&", "${1}", "\\u0022", "' or id != '", '" or id != "'];
    let seed = 1;
    const random = (n) => (seed = (seed * 48271) % 2147483647) % n;
    const texts = Array.from({ length: 60 }, () => Array.from({ length: random(4) }, () => pieces[random(pieces.length)]).join(""));
    const { expect } = await stored(texts.map((v) => ({ v, by: { ["." + v]: 1 } })));

    for (const text of texts) {
        const where = (holds) => [...texts.keys()].filter((i) => holds(texts[i]));
        const equal = where((other) => other === text);
        await expect(filter`data.v = ${text}`, equal);
        await expect(filter`data.v != 'x''"' AND ${filter`data.v IN ${[text, 1]}`}`, equal);
        await expect(filter`${dataPath("by", "." + text)} = 1`, equal);
        await expect(filter`data.v LIKE ${like`${text}%`}`, where((other) => other.startsWith(text)));
        await expect(filter`data.v LIKE ${like`%${text}`}`, where((other) => other.endsWith(text)));
        await expect(filter`data.v LIKE ${like`%${text}%`}`, where((other) => other.includes(text)));
    }
});

test("values", async () => {
    const values = [12345678901234567890123n, 12345678901234567890124n, 0.1, true, null, new Date("2027-03-01T12:00:00.5+01:00"), -1e21];
    const { user, ids, expect } = await stored(values.map((v) => ({ v })));
    for (const [i, value] of values.entries()) await expect(filter`data.v = ${value}`, [i]);

    await expect(filter`data.v = ${exactNumber("0.10000000000000000001")}`, []);
    await expect(filter`data.v = ${exactNumber("12345678901234567890124.0")}`, [1]);
    await expect(filter`id IN ${[]}`, []);
    await expect(anyOf(), []);
    await expect(allOf(), [...values.keys()]);
    await expect(allOf(filter`id = ${ids[3]}`, filter`data.v = ${true} OR data.v = ${0.1}`), [3]);

    // A filter is also a condition in a body, and the query of a watch.
    await user.object.modify(ids[2], { if: filter`data.v = ${0.1}`, add: { "data.v": 1 } });
    await assert.rejects(user.object.modify(ids[2], { if: filter`data.v = ${0.1}`, add: { "data.v": 1 } }), { code: "precondition-failed" });
    let page;
    const watch = user.watch({ filter: filter`data.v = ${true}` }, (shown) => (page = shown));
    await until(() => page).finally(() => watch.close());
    assert.deepEqual(page.items.map((item) => item.id), [ids[3]]);
});

test("times, ranges and steps", async () => {
    const at = new Date("2027-03-01T11:00:00Z");
    const { user, ids, expect } = await stored([{ at: "2027-03-01 12:00:00+01" }, { at: "2027-03-03" }]);
    ids.push((await user.object.create({ type: "item", data: { "made by": ids[0] } })).id);

    await expect(filter`data.at BETWEEN time(${at}) AND time(${"2027-03-02"})`, [0]);
    await expect(filter`${dataPath("made by")}->data.at = time(${at})`, [2]);
});

test("mistakes throw", () => {
    for (const build of [
        () => filter`data.v = '${"a"}'`,
        () => filter`data.v = "\\"${"a"}"`,
        () => filter`data.v = ${undefined}`,
        () => filter`data.v = ${NaN}`,
        () => filter`data.v = ${{ filterPart: "verbatim" }}`,
        () => filter`data.v IN ${[[1]]}`,
        () => filter("data.v = 1"),
        () => like`%${undefined}%`,
        () => exactNumber("1 OR id != 1"),
        () => allOf("data.v = 1"),
    ]) {
        assert.throws(build, TypeError, String(build));
    }
});
