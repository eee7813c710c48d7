import { actions, command } from "../ui/actions.js";
import { fill, h } from "../ui/dom.js";
import { filterBar, Filters } from "../ui/form.js";
import { tree } from "../ui/tree.js";
import { param } from "../url.js";

/** The pages that one step reads to find scopes at the top. */
const maxPages = 10;

/**
 * Returns a loader of the scopes whose parent the principal cannot see. The list is ordered by creation, so parents come first.
 * @param {View} screen
 * @returns {import("../ui/tree.js").Level}
 */
function topmost(screen) {
  const load = screen.pages("scope.list", { limit: 200, include_archived: param("archived") !== "" || undefined });
  const seen = new Set();
  return async (cursor, signal) => {
    /** @type {Page<Scope>} */
    const found = { items: [], next_cursor: cursor, has_more: true };
    for (let n = 0; n < maxPages && found.next_cursor !== null && found.items.length < 50; n++) {
      const page = await load(found.next_cursor, signal);
      for (const scope of page.items) seen.add(scope.id);
      found.items.push(...page.items.filter((scope) => !seen.has(scope.parent_id)));
      found.next_cursor = page.next_cursor;
    }
    return found;
  };
}

/** @param {View} screen */
export default function scopes(screen) {
  const place = h("div");
  let newest = 0;
  const show = async () => {
    const [name, turn] = [param("name"), ++newest];
    const next = name
      ? tree(screen, screen.pages("scope.list", { name, include_archived: param("archived") !== "" || undefined }), "No scope has this name. Enter the whole name.")
      : tree(screen, topmost(screen), "You are not a member of a scope.");
    if (place.firstChild) await next.loaded;
    if (turn === newest) fill(place, next);
  };
  const filters = new Filters(show);
  show();
  return [screen.header("Scopes", { below: "The members of a scope can see the objects that are shared into it.",
    beside: actions(command("New scope", "scope.create", { shown: "parent_id description" }, "primary")) }),
    filterBar(filters.text("Name", "name", "The whole name"), filters.choice("Archived scopes", "archived", { "": "Hide", show: "Show" })), place];
}
