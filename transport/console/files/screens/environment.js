import { allowed, known } from "../available.js";
import { Review } from "../ui/review.js";
import { param } from "../url.js";
import record from "./record.js";

/** @param {View} screen */
export default (screen) => record(screen, (e, rights) => {
  const omitted = /^environment\.(diff|merge)$/;
  if (!e.branch || e.status === "discarded") return { omitted };
  const merges = !param("at") && allowed(/** @type {Known} */ (known.get("environment.merge")), rights);
  return { omitted, tabs: { Changes: () => new Review(screen, merges).element } };
});
