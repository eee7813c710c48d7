import { principals } from "../names.js";
import { href } from "../url.js";
import { h } from "./dom.js";
import { reasonText } from "./reasons.js";

/**
 * Returns the layout of the principals that can see an object. The row of a principal opens its explanation.
 * @param {string} object
 * @returns {Layout<Item<"access.who">>}
 */
export const readerLayout = (object) => ({
  label: "Principals with access",
  link: (r) => !r.audience && href("access", "", { principal: r.principal_id, object }),
  key: (r) => r.principal_id,
  columns: [
    { title: "Principal", cell: (r) => (r.audience ? h("strong", {}, r.audience) : principals.text(r.principal_id)) },
    { title: "Level", cell: (r) => r.level, width: 88 },
    { title: "Why", cell: (r) => r.why.map((reason, i) => [i > 0 && "; ", reasonText(reason, "text")]), minor: true },
  ],
});
