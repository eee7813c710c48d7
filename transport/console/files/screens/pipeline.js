import { call, randomID } from "../api.js";
import { RowRights } from "../available.js";
import { principals, Titles } from "../names.js";
import { collect } from "../pages.js";
import { changed, command } from "../ui/actions.js";
import { showBand } from "../ui/bands.js";
import { button, h, note, section } from "../ui/dom.js";
import { messageOf } from "../ui/form.js";
import { rowMenu } from "../ui/menu.js";
import { empty, region } from "../ui/states.js";
import { List } from "../ui/table.js";
import { ago } from "../ui/text.js";
import { href, param } from "../url.js";
import { review } from "./deployment.js";
import record from "./record.js";

/** The number of waiting deployments that are shown, and of targets that are searched for them. */
const [maxWaiting, maxTargets] = [5, 50];

/**
 * Returns the objects at a stage.
 * @param {View} screen
 * @param {Row} pipeline
 * @param {Row} stage
 * @param {boolean} moves whether the principal has the role of some stage
 */
function column(screen, pipeline, stage, moves) {
  const [{ id }, titles] = [pipeline, new Titles()];
  const pages = screen.pages("pipeline.objects", { id, stage: stage.name, limit: 20 });
  /** @type {string[]} */
  const next = stage.next ?? pipeline.stages.map((/** @type {Row} */ s) => s.name).filter((/** @type {string} */ name) => name !== stage.name);
  /** @param {Row} o @param {string} to */
  const move = async (o, to) => {
    const request = randomID();
    const files = o.files_changed === undefined ? {} : { files_version: o.filesVersion }; // below feature level 12, a move cannot state it
    try { // with the stage and the versions that are shown
      await call("pipeline.move", { id, object_id: o.object_id, to, from: stage.name, version: o.version, ...files }, { signal: screen.signal, headers: { "X-Request-Id": request } });
      await changed([h("bdi", {}, o.title), " was moved to ", h("bdi", {}, to), "."], request);
    } catch (error) {
      if (!screen.signal.aborted) showBand("done", "error", messageOf(error));
    }
  };
  return h("section", {}, h("h3", {}, h("bdi", {}, stage.name), h("span", { class: "note" }, `by ${stage.role}s`)), new List(screen.signal, {
    load: async (cursor, signal) => {
      const page = await pages(cursor, signal);
      return { ...page, items: await titles.add(page.items, { at: param("at"), signal, readable: !param("at") }) };
    },
    empty: () => "No objects.",
  }, {
    label: `Objects at ${stage.name}`,
    link: (o) => href("objects", o.object_id),
    columns: [
      { title: "Object", wrap: true, cell: (o) => [h("bdi", {}, o.title), h("small", {}, principals.text(o.moved_by), ", ", ago(o.moved_at), o.changed && "; edited since", o.files_changed && "; files changed since")] },
      { title: "", width: 40, cell: (o) => moves && (next.length > 0 || o.changed || o.files_changed) && rowMenu(`Move ${o.title}`,
        () => [...(o.changed || o.files_changed ? [stage.name] : []), ...next].map((to) => button(["Move to ", h("bdi", {}, to)], () => move(o, to)))) },
    ],
  }));
}

/**
 * Returns the deployments of the targets in a scope that wait for approval.
 * @param {View} screen
 * @param {string} scope
 * @param {AbortSignal} signal
 */
async function waiting(screen, scope, signal) {
  const targets = await collect(screen.pages("target.list", { scope_id: scope, status: "active" }), { signal, want: maxTargets });
  const lists = await Promise.all(targets.items.map(({ id }) =>
    collect(screen.pages("deployment.list", { id, status: "pending" }), { signal, want: maxWaiting })));
  const pending = lists.flatMap((list) => list.items);
  const more = targets.more || lists.some((list) => list.more) || pending.length > maxWaiting;
  const shown = await Promise.all(pending.slice(0, maxWaiting).map(({ id }) => screen.call("deployment.get", { id }, { signal })));
  const rights = new RowRights(["deployment.approve"]);
  await rights.load(shown.map((d) => d.id), signal);
  return [pending.length === 0 && !more && empty("No deployment to a target of this scope waits for approval."),
    shown.map((d) => h("article", {}, h("h3", {}, h("a", { href: href("deployments", d.id) }, `Deployment ${d.number}`)), review(d, rights.of(d.id), signal))),
    more && note("More deployments may wait. The screens of their targets list all of them.")];
}

/** @param {View} screen */
export default (screen) => record(screen, (p, rights) => {
  const moves = !param("at") && rights.has("pipeline.move");
  return {
    omitted: /^pipeline\.(move|objects)$/,
    main: moves && command("Add an object", "pipeline.move", { fixed: { id: p.id }, values: { to: (p.stages?.find((/** @type {Row} */ s) => s.entry) ?? p.stages?.[0])?.name }, labels: { to: "Stage" } }, "primary"),
    tabs: { Board: () => (!rights.has("pipeline.objects") || !p.stages ? empty("Only the members of its scope see the objects of a pipeline.") : [
      h("div", { class: "board" }, p.stages.map((/** @type {Row} */ stage) => column(screen, p, stage, moves))),
      section("Waiting for approval", region(screen.signal, (signal) => waiting(screen, p.scope_id, signal)))]) },
  };
});
