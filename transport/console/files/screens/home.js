import { Problem } from "../api.js";
import { actionsOn } from "../available.js";
import { principals, Titles } from "../names.js";
import { collect, pages } from "../pages.js";
import { holds, me } from "../session.js";
import { changeList } from "../ui/changes.js";
import { button, h, note, section } from "../ui/dom.js";
import { entrySentence } from "../ui/entries.js";
import { loadHealth, statusSentence } from "../ui/health.js";
import { empty, region } from "../ui/states.js";
import { table } from "../ui/table.js";
import { ago, nowMark, number, shortID, status } from "../ui/text.js";
import { go, href, param } from "../url.js";

/** The rows of each part, and the pages that are searched for them. */
const [rows, maxPages] = [6, 5];

/** The number of types that have a link. */
const maxTypes = 12;

/** The number of branches that are checked for changes. */
const maxBranches = 24;

const skipped = "weir.first-steps-skipped";

/** @param {AbortSignal} signal */
async function hasScopes(signal) {
  const { items, more } = await collect(pages("scope.list", { limit: 1 }), { signal, want: 1, maxPages });
  return items.length > 0 || more;
}

/** @param {View} screen */
export default async function home(screen) {
  const isNew = holds("cluster.admin") && !param("at") && !localStorage.getItem(skipped) && !(await hasScopes(screen.signal));
  const health = region(screen.signal, async (signal) =>
    h("p", { class: "sentence" }, statusSentence(await loadHealth(screen, signal)), nowMark(), h("a", { href: href("cluster") }, "Cluster")));
  screen.poll(5, health.reload);
  const skip = () => {
    localStorage.setItem(skipped, "yes");
    go(href(""), { replace: true });
  };
  if (isNew) {
    const { firstSteps } = await import("./first.js");
    return [screen.header("Share your first object"), health, firstSteps(screen), h("p", {}, button("Skip these steps", skip, { class: "link" }))];
  }

  const [shared, changed] = [region(screen.signal, (signal) => sharedWithMe(screen, signal)), region(screen.signal, (signal) => recentlyChanged(screen, signal))];
  return [screen.header("Home", { beside: screen.refreshButton(() => [shared.reload(), changed.reload()]) }), health,
    !param("at") && region(screen.signal, (signal) => offers(screen, signal)),
    !param("at") && region(screen.signal, (signal) => branches(screen, signal)),
    section(["Your data", h("a", { href: href("objects") }, "All types")], region(screen.signal, (signal) => types(screen, signal))),
    section(["Your changes", h("a", { href: href("audit", "", { view: "mine" }) }, "All your changes")],
      changeList(screen, me.id, { label: "Your changes", rows, isShort: true })),
    section(["Shared with you", h("a", { href: href("access") }, "All that you can see")], shared),
    section(["Recently changed", h("a", { href: href("objects") }, "All objects")], changed),
    section(["Newest refusals", h("a", { href: href("audit", "", { view: "refusals" }) }, "All refusals")], region(screen.signal, (signal) => refusals(screen, signal)))];
}

/**
 * @param {View} screen
 * @param {AbortSignal} signal
 */
async function offers(screen, signal) {
  const { items, more } = await collect(screen.pages("offer.list", { limit: rows }), { signal, want: rows, maxPages });
  if (items.length === 0 && !more) return undefined;
  const { offerColumn } = await import("./offers.js");
  return section(["Offers and invitations", h("a", { href: href("offers") }, "All offers")],
    items.length > 0 && table(items, { label: "Offers", columns: [
      { title: "Target", cell: (o) => h("bdi", {}, o.target_name || shortID(o.id)) },
      { title: "Role", cell: (o) => o.role, width: 96 },
      { title: "Offered by", cell: (o) => o.offered_by && principals.text(o.offered_by, o.offered_by_name), width: 180, minor: true },
      { title: "Offered", cell: (o) => ago(o.offered_at), width: 112, minor: true },
      offerColumn,
    ] }),
    more && note("There may be more offers."));
}

/**
 * Returns a link to the table of each of the most frequent types. Home does not wait for a node that must load the objects first.
 * @param {View} screen
 * @param {AbortSignal} signal
 */
async function types(screen, signal) {
  const counted = await screen.call("object.count", { group_by: "type", groups: maxTypes }, { signal, once: true })
    .catch((error) => (error instanceof Problem ? undefined : Promise.reject(error)));
  if (!counted?.groups?.length) {
    const objects = h("a", { href: href("objects") }, "Objects");
    return counted?.complete ? empty("You have no data yet. Create or import it under ", objects, ".") : empty("Open ", objects, " to see your data.");
  }
  const isExact = counted.complete && !counted.offers_omitted;
  return h("nav", { class: "type-links", "aria-label": "Your data" }, counted.groups.map(({ value, count }) =>
    h("a", { class: "button", href: href("objects", "", { type: String(value) }) },
      h("bdi", {}, String(value)), " ", h("span", { class: "secondary" }, number(count), !isExact && "+"))));
}

/**
 * Returns the given branches, except for the ones that are known to have no changes.
 * @template {{id: string}} T
 * @param {T[]} candidates
 * @param {View} screen
 * @param {AbortSignal} signal
 */
async function withChanges(candidates, screen, signal) {
  const rights = await actionsOn(candidates.map((e) => e.id), signal, { operations: ["environment.diff"] });
  const isEmpty = await Promise.all(candidates.map(async ({ id }) => {
    if (!rights.get(id)?.has("environment.diff")) return false;
    const page = await screen.call("environment.diff", { id, limit: 1 }, { signal }) // one page: has_more counts as a change
      .catch((error) => (error instanceof Problem ? undefined : Promise.reject(error))); // the screen of the branch shows the reason
    return page?.items.length === 0 && !page.has_more;
  }));
  return candidates.filter((_, i) => !isEmpty[i]);
}

/**
 * Returns the newest open branches with changes among the first environments.
 * @param {View} screen
 * @param {AbortSignal} signal
 */
async function branches(screen, signal) {
  const { items, more } = await collect(screen.pages("environment.list", { limit: 200 }),
    { signal, keep: (e) => e.branch && /^(active|suspended|completed)$/.test(e.status) });
  const newest = items.sort((a, b) => b.id.localeCompare(a.id)).slice(0, maxBranches);
  const changed = await withChanges(newest, screen, signal);
  const open = changed.slice(0, rows);
  const mayHaveMore = more || items.length > maxBranches || changed.length > rows;
  if (open.length === 0 && !mayHaveMore) return undefined;
  return section(["Branches to review", h("a", { href: href("environments") }, "All environments")],
    open.length > 0 && table(open, { label: "Branches", link: (e) => href("environments", e.id), columns: [
      { title: "Name", cell: (e) => h("bdi", {}, e.name) },
      { title: "Status", cell: (e) => status(e.status), width: 136 },
      { title: "Owner", cell: (e) => principals.link(e.owner_id), width: 180, minor: true },
      { title: "Created", cell: (e) => ago(e.created_at), width: 112, minor: true },
    ] }),
    mayHaveMore && note("There may be more branches under Environments."));
}

/**
 * @param {View} screen
 * @param {AbortSignal} signal
 */
async function sharedWithMe(screen, signal) {
  const load = screen.pages("access.visible", { order: "-created_at", limit: 200 });
  const { items, more } = await collect(load, { signal, want: rows, maxPages, keep: (seen) => seen.level !== "owner" });
  const named = await new Titles().add(items, { at: param("at"), signal, readable: !param("at") });
  const shared = named.filter((o) => o.owner !== me.id); // in an environment, the level of an owner comes from its role
  if (shared.length === 0) return empty(more ? "Your newest objects are all your own. Access lists the older ones." : "Nothing is shared with you yet.");
  return table(shared, {
    label: "Shared with you",
    link: (o) => o.opens && href("objects", o.object_id),
    columns: [
      { title: "Object", cell: (o) => h("bdi", {}, o.title) },
      { title: "Type", cell: (o) => o.type, width: 160, minor: true },
      { title: "Owner", cell: (o) => o.owner && principals.text(o.owner), width: 180, minor: true },
      { title: "Level", cell: (o) => o.level, width: 112 },
    ],
  });
}

/**
 * @param {View} screen
 * @param {AbortSignal} signal
 */
async function recentlyChanged(screen, signal) {
  const { items, more } = await collect(screen.pages("event.list", { type: "object.*", order: "-sequence" }), { signal, want: 50, maxPages });
  const newest = items.filter((event, i) => items.findIndex((other) => other.target_id === event.target_id) === i).map((event) => ({ event, object_id: event.target_id }));
  // Events also concern files, drafts, deleted objects and, for auditors, the objects of others. The list of objects has none of them.
  const listed = [];
  for (let i = 0; i < Math.min(newest.length, maxPages * rows) && listed.length < rows; i += rows) {
    listed.push(...(await new Titles().add(newest.slice(i, i + rows), { at: param("at"), signal })).filter((o) => o.listed));
  }
  if (listed.length === 0 && (more || newest.length > maxPages * rows)) return empty("The latest changes concern no object that you can open. Objects lists the older ones.");
  if (listed.length === 0) return empty("No object that you can see has changed recently.");
  return table(listed.slice(0, rows), {
    label: "Recently changed",
    link: (o) => o.opens && href("objects", o.object_id),
    columns: [
      { title: "Object", cell: (o) => h("bdi", {}, o.title) },
      { title: "Change", cell: (o) => o.event.type.slice("object.".length).replace("_", " "), width: 160, minor: true },
      { title: "By", cell: (o) => principals.text(o.event.actor_id), width: 180, minor: true },
      { title: "Time", cell: (o) => ago(o.event.time), width: 112 },
    ],
  });
}

/**
 * @param {View} screen
 * @param {AbortSignal} signal
 */
async function refusals(screen, signal) {
  const load = screen.pages("audit.entries", { outcome: "denied", order: "-sequence", limit: 50 });
  // The trail also records a refusal, without any request, when a session ends while a stream is open.
  const { items, more } = await collect(load, { signal, want: rows, maxPages, keep: (e) => e.metadata?.stream !== "end" });
  if (items.length === 0 && more) return empty("The newest entries contain no refusal. All refusals searches the older ones.");
  if (items.length === 0) return empty(holds("audit.read") ? "No request was refused recently." : "No request by you or about your objects was refused recently.");
  const titles = new Titles();
  return table(items, {
    label: "Newest refusals",
    link: (e) => href("audit", e.sequence),
    columns: [
      { title: "Request", cell: (e) => entrySentence(e, titles, signal), wrap: true },
      { title: "Time", cell: (e) => ago(e.timestamp), width: 112 },
    ],
  });
}
