// Reads operations from the parts of the OpenAPI document, each of which is loaded when it is first needed.
import { parse, Problem } from "./api.js";
import { known } from "./available.js";
import catalog from "./catalog.js";
import operations from "./operations.js";
import { root } from "./url.js";

/** @typedef {{name: string, schema: Row, description: string, required: boolean, inPath?: boolean, example?: unknown}} Field */

/** @type {Map<string, Promise<Row>>} */
const parts = new Map();

/** @param {string} name */
async function fetchPart(name) {
  const response = await fetch(`${root}/v1/openapi/${name}.json`, { cache: "no-cache" }).catch(() => undefined);
  if (response?.ok) return response.json();
  parts.delete(name);
  throw new Problem(response?.status ?? 503, { title: "No connection", detail: "the description of the API could not be loaded" });
}

/** The parameters of all operations, which forms and filters omit. */
const common = /^(at|consistency|count|cursor|limit|session|link)$/;

/**
 * Returns an operation, and makes its route known to the API module.
 * @param {string} name
 */
export async function load(name) {
  const o = known.get(name);
  if (!o) throw new Problem(404, {});
  const { part } = catalog.nouns[o.noun];
  if (!parts.has(part)) parts.set(part, fetchPart(part));
  const { paths, tags } = /** @type {Row} */ (await parts.get(part));
  const found = Object.entries(paths).flatMap(([path, item]) => Object.entries(item).map(([method, d]) => ({ path, item, method, d }))).find(({ d }) => d.operationId === name);
  if (!found) throw new Problem(404, {});
  const { item, d } = found;
  const [type = "", content] = /** @type {[string, Row]} */ (Object.entries(d.requestBody?.content ?? {})[0] ?? []);
  const members = content?.schema.properties ?? {};
  /** @type {Field[]} */
  const fields = Object.entries(members).map(([name, schema]) =>
    ({ name, schema, description: schema.description ?? "", required: !!content.schema.required?.includes(name), example: content.example?.[name] }));
  /** @type {Required<import("./api.js").Layout>} */
  const layout = { query: [], headers: {}, whole: "", type: type === "*/*" ? "" : type, secrets: [], tokens: [], json: [] };
  /** @type {Record<string, string>} */
  const headers = {};
  let { path } = found;
  for (const p of d.parameters) {
    const member = p["x-member"] ?? p.name;
    const field = { name: member, schema: p.schema, description: p.description ?? "", required: p.required, inPath: p.in === "path", example: p.example };
    if (p.in === "header" && p.schema.enum?.length === 1 && p.name !== "If-None-Match") headers[p.name] = p.schema.enum[0];
    if (p.in === "header" ? !p["x-member"] && !p.required : p.in === "query" && common.test(member) && (o.kind !== "c" || !d["x-order"].includes(member))) continue;
    if (members[member]) Object.assign(fields.find((f) => f.name === member) ?? {}, p.required && { required: true });
    else fields.push(field);
    if (p.in === "header") layout.headers[member] = p.name;
    else if (p.in === "path") path = path.replace(`{${p.name}}`, `{${member}}`);
    else if (!members[member]) layout.query.push(member);
  }
  if (content && !content.schema.properties) {
    layout.whole = content.schema["x-member"] ?? "file";
    fields.push({ name: layout.whole, schema: content.schema, description: content.schema.description ?? "", required: true, example: content.example });
  }
  const rank = (/** @type {Field} */ f) => d["x-order"].indexOf(f.name) >>> 0;
  fields.sort((a, b) => Number(!!b.inPath) - Number(!!a.inPath) || rank(a) - rank(b));
  // The form hides these too, such as the token of a lease, although the API does not treat them as secrets.
  layout.tokens = fields.filter((f) => f.name.endsWith("_token") && !f.schema.writeOnly).map((f) => f.name);
  for (const f of fields) if (layout.tokens.includes(f.name)) f.schema = { ...f.schema, writeOnly: true };
  layout.secrets = fields.filter((f) => f.schema.writeOnly && !f.schema["x-personal"]).map((f) => f.name);
  layout.json = fields.filter((f) => !f.schema.type || f.schema.items?.properties).map((f) => f.name);
  const method = found.method.toUpperCase();
  operations[name] = `${d["x-kind"]} ${method} ${path}`;
  const reader = /^P(UT|ATCH)$/.test(method) && type.endsWith("json") && item.get?.responses[200]?.content?.["application/json"] && known.get(item.get.operationId);
  return {
    ...o, method, fields, layout, headers,
    summary: /** @type {string} */ (d.summary), description: /** @type {string} */ (d.description),
    about: /** @type {string} */ (tags.find((/** @type {Row} */ tag) => tag.name === o.noun).description),
    /** Why it cannot be undone. */
    final: /** @type {string | undefined} */ (d["x-final"]),
    secret: !!d["x-secret"],
    versioned: d.parameters.some((/** @type {Row} */ p) => p.name === "If-Match"),
    inOrg: d.parameters.some((/** @type {Row} */ p) => p.name === "Weir-Org"),
    /** The query that returns what it changes. */
    reader: reader && reader.kind === "q" ? reader.name : "",
  };
}

/** @typedef {Awaited<ReturnType<typeof load>>} Operation */

/**
 * Returns the body of a response: JSON with the digits of its numbers, or else text.
 * @param {Response} response
 */
export async function resultOf(response) {
  const text = await response.text();
  return response.headers.get("Content-Type")?.includes("json") && !response.headers.get("Content-Type")?.includes("ndjson") ? parse(text) : text;
}
