// An object that the principal reads with the permission data.read. Its other operations take no all_data.
import { dataView } from "../data/readable.js";
import { principals, scopes, titleOf } from "../names.js";
import { facts, h } from "../ui/dom.js";
import { empty } from "../ui/states.js";
import { ago, hiddenPaths, idText, number, status } from "../ui/text.js";
import { href } from "../url.js";

/** @param {View} screen */
export async function objectOfAnyOwner(screen) {
  const o = await screen.call("object.get", { id: screen.id, include: "tombstoned", all_data: true });
  return [
    screen.header(titleOf(o), {
      above: h("a", { href: href("objects", "", { type: o.type, owner: "all" }) }, "Objects"),
      beside: o.lifecycle !== "active" && status(o.lifecycle),
      below: "You see this object with the permission data.read. The audit trail records each such read.",
    }),
    facts(
      ["ID", idText(o.id, { full: true })], ["Type", o.type],
      ["Owner", principals.link(o.owner_id)], ["Organization", o.org_id && scopes.link(o.org_id)],
      ["Version", number(o.version)], ["Created", ago(o.created_at)], ["Changed", ago(o.updated_at)]),
    o.data ? [hiddenPaths(o.redacted), dataView(o, screen.signal, "")] : empty("The data of this object were erased."),
  ];
}
