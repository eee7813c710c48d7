// An object as a branch sees it. Each command of this screen writes a draft, so none changes live data.
import { call } from "../api.js";
import { rightsOn } from "../available.js";
import { dataView } from "../data/readable.js";
import { callOptions } from "../data/view.js";
import { principals, recordLink, titleOf } from "../names.js";
import { actions, commandWith } from "../ui/actions.js";
import { facts, h, note } from "../ui/dom.js";
import { editButton } from "../ui/editing.js";
import { ago, hiddenPaths, idText, number } from "../ui/text.js";
import { href } from "../url.js";

/**
 * @param {View} screen
 * @param {string} branch
 */
export async function objectInBranch(screen, branch) {
  const { id, signal } = screen;
  const { headers } = callOptions({ org: "", environment_id: branch });
  const [o, rights, environment] = await Promise.all([
    screen.call("object.get", { id }, { headers }),
    rightsOn(id, signal, { operations: ["object.patch", "object.delete"], headers }),
    call("environment.get", { id: branch }, { signal }),
  ]);
  const name = titleOf(o);
  const isNew = o.environment_id === branch;
  const table = href("objects", "", { environment_id: branch, type: o.type });
  const preset = { headers, intro: note("This proposes a change in the branch. Live data stays as it is.") };
  const commands = [
    commandWith(rights)("Delete", "object.delete", { ...preset, name, fixed: { id }, next: () => table }),
    rights.has("object.patch") && editButton(o, name, preset),
  ];
  return [
    screen.header(name, {
      above: [h("a", { href: href("environments", branch) }, h("bdi", {}, environment.name)), h("a", { href: table }, "Objects")],
      beside: [o.draft && h("span", { class: "tag" }, "draft"), actions(commands)],
      below: "The object as the branch sees it. Changes here become drafts.",
    }),
    facts(
      ["ID", idText(id, { full: true })], ["Type", o.type], ["Branch", recordLink(branch, "")], ["Owner", principals.link(o.owner_id)],
      ["Version", number(o.version)], ["Changed", ago(o.updated_at)],
      ["In the branch", (o.draft || isNew) && h("a", { href: href("objects", o.draft?.id ?? id, { tab: "history" }) }, "Open the history")],
      ["Outside the branch", !isNew && h("a", { href: href("objects", id) }, "Open the live object")]),
    hiddenPaths(o.redacted),
    dataView(o, signal, branch),
  ];
}
