import { h } from "../ui/dom.js";
import { Review } from "../ui/review.js";
import { href, param } from "../url.js";
import record from "./record.js";

/** @param {View} screen */
export default (screen) => record(screen, (e, rights) => {
  const omitted = /^environment\.(diff|merge)$/;
  if (e.status === "discarded") return { omitted };
  const main = h("a", { class: "button", href: href("objects", "", { environment_id: e.id }) }, "Browse objects");
  if (!e.branch) return { omitted, main };
  const merges = !param("at") && rights.has("environment.merge");
  return { omitted, main, tabs: { Changes: () => new Review(screen, merges).element } };
});
