import { call, Problem } from "../api.js";
import { rightsOn } from "../available.js";
import { principals, recordLink, scopes, Titles } from "../names.js";
import { Prover, statement, trustedKey, wordsOf } from "../proofs.js";
import { holds } from "../session.js";
import { actions } from "../ui/actions.js";
import { difference } from "../ui/difference.js";
import { button, facts, h, note, save, section } from "../ui/dom.js";
import { entrySentence } from "../ui/entries.js";
import { proofStatus } from "../ui/proof.js";
import { rollbackButton } from "../ui/rollback.js";
import { region } from "../ui/states.js";
import { List } from "../ui/table.js";
import { copyButton, count, hiddenPaths, idText, number, sentence, status, timeText } from "../ui/text.js";
import { entryLayout } from "../ui/trail.js";
import { href } from "../url.js";

/** The records that have a history. */
const historic = ["object", "scope", "membership", "projection", "principal", "credential", "rule"];

const unproven = () => h("span", { class: "note" }, "not covered by the proof");

/** @param {View} screen */
export default async function entry(screen) {
  if (!/^[1-9]\d{0,14}$/.test(screen.id)) throw new Problem(404, {});
  const e = await screen.call("audit.get", { sequence: screen.id }, { at: "" });
  const { signal } = screen;
  const isChange = e.outcome === "ok" && !!(e.before_digest ?? e.after_digest);
  const rights = await rightsOn(isChange ? [e.id] : [], signal, { operations: ["rollback.create"] });
  const target = e.target_id ?? "";
  const missing = e.outcome === "denied" && e.entity === "object"; // a refused request may name any ID
  const metadata = Object.entries(e.metadata ?? {});
  return [
    screen.header(`Entry ${number(e.sequence)}`, { above: h("a", { href: href("audit") }, "Audit"), below: [entrySentence(e, new Titles(), signal), "."],
      beside: [status(e.outcome), actions(isChange && rights.has("rollback.create") && rollbackButton(e))] }),
    h("div", { class: "split" },
      h("div", {},
        facts(["Time", timeText(e.timestamp)], ["Operation", e.operation], ["Action", e.action], ["Actor", principals.link(e.actor_id)], ["Acting host", e.impersonator_id && principals.link(e.impersonator_id)],
          ["Target", target && [h("bdi", {}, e.target_type ?? e.entity), " ", missing ? idText(target) : recordLink(target, e.entity)]],
          ["Scope", e.scope_id && scopes.link(e.scope_id)], ["Credential", idText(e.credential_id)], ["Client", e.client], ["Revision", number(e.revision)],
          ["Caused by", e.parent_trace_id && parent(screen, e.parent_trace_id)], ["ID", idText(e.id, { full: true })],
          ["Request", e.request_id && h("a", { href: href("audit", "", { request_id: e.request_id }) }, h("code", {}, e.request_id))]),
        e.opening && historic.includes(e.entity) && (e.before_digest ?? e.after_digest) && section(["Change", unproven()], change(screen, e)),
        metadata.length > 0 && section("Details", facts(...metadata.map(([name, value]) => /** @type {[string, Child]} */ ([name, detail(name, String(value))])))),
        e.reads && section(["Reads", unproven()], facts(...e.reads.slice(0, 100).map((r) => /** @type {[string, Child]} */ ([r.operation,
          [principals.text(r.actor_id), ": ", count(r.targets.reduce((sum, t) => sum + t.count, 0), "read"), r.target_type && ` of ${r.target_type}`]])))),
        section("Entries that it caused", new List(signal, {
          load: (cursor, s) => screen.call("audit.children", { sequence: e.sequence, cursor }, { at: "", signal: s }), empty: () => "There are none.",
        }, entryLayout("Caused entries", signal))),
        target && e.entity !== "audit" && note(h("a", { href: href("audit", "", { target_id: target, view: "all" }) }, "All entries about this target"))),
      h("aside", { "aria-label": "Proof" }, h("h2", {}, "Proof"), region(signal, () => proof(screen, e)))),
  ];
}

/**
 * @param {string} name
 * @param {string} value
 */
function detail(name, value) {
  if (name === "principal_id") return principals.link(value);
  return /^(obj|scp|org)_[0-9a-f]{32}$/.test(value) && name.endsWith("_id") ? recordLink(value, "") : h("bdi", {}, value);
}

/**
 * @param {View} screen
 * @param {string} id
 */
function parent(screen, id) {
  if (!holds("audit.read")) return idText(id);
  return region(screen.signal, async (signal) => {
    const { sequence } = await call("audit.get_by_id", { id }, { signal });
    return h("a", { href: href("audit", sequence) }, `entry ${number(sequence)}`);
  });
}

/**
 * Returns the change of an entry. Auditors read the data of an object only if they ask for it.
 * @param {View} screen
 * @param {Entry} e
 */
function change(screen, e) {
  const load = () => region(screen.signal, (signal) => states(screen, e, signal));
  if (e.entity !== "object" || !holds("audit.read")) return load();
  const show = () => {
    const content = Object.assign(load(), { tabIndex: -1 });
    question.replaceWith(content);
    content.focus();
  };
  /** @type {HTMLElement} */
  const question = h("div", { class: "row" }, button("Show the change", show), note("This reads the data of the object."));
  return question;
}

/**
 * @param {View} screen
 * @param {Entry} e
 * @param {AbortSignal} signal
 */
async function states(screen, e, signal) {
  const times = [e.revision - 1, e.revision].map(String);
  const [before, after] = (await screen.call("temporal.history_at", { entity: e.entity, id: e.target_id, times }, { at: "", signal })).items;
  // The checksum follows from the data, and the time comes from the entry.
  const shown = (/** @type {object | undefined} */ state) => ({ ...state, checksum: undefined, updated_at: undefined, redacted: undefined });
  return [hiddenPaths((after.state ?? before.state)?.redacted), difference(shown(before.state), shown(after.state), ["Before", "After"])];
}

/**
 * @param {View} screen
 * @param {Entry} e
 */
async function proof(screen, e) {
  const p = await new Prover(screen.signal).whole(e);
  const verdict = h("p", { class: "verdict" }, proofStatus(e.sequence, p));
  if (p.result === "unchecked") return verdict;
  if (!p.checkpoint) return [verdict, h("p", {}, sentence(p.reason ?? "")), note("Compare the nodes with ", h("code", {}, "weir audit verify --each"), ".")];
  const download = () => save(`entry-${e.sequence}.json`, statement(e.sequence, /** @type {Required<typeof p>} */ (p)));
  return [verdict, note("This browser has verified the hash, the path in the tree and the signature."),
    facts(["Hash", h("code", {}, e.hash)], ["Entry before", p.link],
      ["Checkpoint", `${count(p.checkpoint.size, "entry", "entries")}, by a path of ${count(p.path?.length ?? 0, "hash", "hashes")}`],
      ["Signed by", [await wordsOf(trustedKey()), copyButton("log key", trustedKey)]], ["Witnesses", p.checkpoint.witnesses.join(", ") || "none"]),
    button("Download the statement", download),
    note("Anyone can check the file with ", h("code", {}, "weir audit verify --statement FILE --key KEY"), ".")];
}
