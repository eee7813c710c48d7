// The references and the grants of a contract, with their options and the progress of their builds.
import { objectLink, scopes } from "../names.js";
import { h, note } from "./dom.js";
import { table } from "./table.js";
import { count, status } from "./text.js";

/** @type {Record<string, string>} */
const options = { owned: "owned", existing: "existing objects", all_referrers: "all referrers", inherit: "readers of the target inherit" };

/**
 * Returns the status of a build, and the counters that the user may see.
 * @param {Row} declaration
 */
function progressOf({ build }) {
  if (!build) return "";

  const tone = build.status === "ready" ? "ok" : undefined;
  const dangling = (build.object_ids ?? []).map((/** @type {string} */ id) => [" ", objectLink(id)]);
  return [
    status(build.status, build.has_dangling ? "warning" : tone),
    build.cause && ` (${build.cause})`,
    build.examined !== undefined && note(`${count(build.examined, "object")} examined`),
    build.has_dangling && note(`${build.dangling ? count(build.dangling, "object") : "Some objects"} without a valid target`, dangling),
  ];
}

/** @param {Row[]} references */
export const referenceTable = (references) => table(references, {
  label: "References",
  columns: [
    { title: "Path", cell: (r) => h("code", {}, r.path) },
    { title: "Target", cell: (r) => h("bdi", {}, r.type) },
    { title: "On delete", cell: (r) => r.on_delete },
    { title: "Options", cell: (r) => Object.keys(options).filter((name) => r[name]).map((name) => options[name]).join(", "), wrap: true },
    { title: "Build", cell: progressOf, wrap: true },
  ],
});

/** @param {Row} grant */
function receiverOf({ to, to_scope: scope }) {
  if (to) return h("code", {}, to);
  if (scope === "organization") return "the organization of the object";
  return /^scp_[0-9a-f]{32}$/.test(scope) ? scopes.link(scope) : h("bdi", {}, scope);
}

/** @param {Record<string, Row>} grants */
export const grantTable = (grants) => table(Object.entries(grants).map(([name, g]) => /** @type {Row} */ ({ ...g, name })), {
  label: "Grants",
  columns: [
    { title: "Name", cell: (g) => g.name },
    { title: "To", cell: receiverOf, wrap: true },
    { title: "Level", cell: (g) => g.level, width: 88 },
    { title: "When", cell: (g) => (g.when ? h("code", {}, g.when) : "always"), wrap: true },
    { title: "Build", cell: progressOf, wrap: true },
  ],
});
