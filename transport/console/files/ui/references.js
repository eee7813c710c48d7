// The references of a contract, with their options and the progress of their builds.
import { objectLink } from "../names.js";
import { h, note } from "./dom.js";
import { table } from "./table.js";
import { count, status } from "./text.js";

/** @type {Record<string, string>} */
const options = { owned: "owned", existing: "existing objects", all_referrers: "all referrers" };

/**
 * Returns the status of a build, and the counters that the user may see.
 * @param {Row} reference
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
