import { rightsOn } from "../available.js";
import { principals, recordLink, scopes } from "../names.js";
import { load } from "../openapi.js";
import { actions, command, menuColumn, recordCommands } from "../ui/actions.js";
import { facts, h, section } from "../ui/dom.js";
import { askForFindings, findingNotes } from "../ui/findings.js";
import { List } from "../ui/table.js";
import { ago, idText, json, number, status } from "../ui/text.js";
import { href } from "../url.js";

const controlsAccess = /^(access|sharing|visibility|ownership|constraint)$/;

/** @param {View} screen */
export default async function rule(screen) {
  const { id, signal } = screen;
  const r = await screen.call("rule.get", { id, ...askForFindings(await load("rule.get")) });
  const rights = await rightsOn(id, signal);
  const { paths, when, unless_member_of: exempt } = /** @type {{paths?: string[], when?: string, unless_member_of?: string}} */ (controlsAccess.test(r.rule_type) ? r.conditions : {});
  return [
    screen.header(r.name, { above: h("a", { href: href("rules") }, "Rules"), below: r.description && h("bdi", {}, r.description),
      beside: [status(r.lifecycle), actions(undefined, recordCommands("rule", r, rights, r.name, /unbind/))] }),
    findingNotes(r),
    facts(["ID", idText(id, { full: true })], ["Model key", r.model_key && h("code", {}, r.model_key)],
      ["Effect", status(r.effect)], ["Type", r.rule_type], ["Priority", number(r.priority)], ["Scope", r.scope_id && scopes.link(r.scope_id)],
      ["Object", r.object_id && recordLink(r.object_id, "object")],
      ["Denies when", when && h("code", {}, when)], ["Message", r.message && h("bdi", {}, r.message)],
      ["Protected fields", paths && h("code", {}, paths.join(", "))], ["Exempt", exempt && ["Members of ", scopes.link(exempt)]], ["Created", [ago(r.created_at), " by ", principals.link(r.created_by)]]),
    section("Conditions", json("Conditions", r.conditions)),
    section("Bindings", new List(signal, {
      load: screen.pages("rule.bindings", { id, active_only: false }),
      empty: () => "The rule has no effect, because it is bound to nothing.",
    }, {
      label: "Bindings",
      columns: [
        { title: "Target", cell: (b) => [h("span", { class: "secondary" }, b.target_type.replace("_", " ")), " ", recordLink(b.target_id, b.target_type)] },
        { title: "Bound by", cell: (b) => principals.text(b.bound_by), width: 180, minor: true },
        { title: "Since", cell: (b) => ago(b.unbound_at ?? b.bound_at), width: 112, minor: true },
        { title: "Status", cell: (b) => status(b.lifecycle), width: 112 },
        menuColumn((b) => b.target_id, ({ target_type, target_id, lifecycle }) => rights.has("rule.unbind") && lifecycle === "active" && command("Unbind", "rule.unbind", { fixed: { id, target_type, target_id } })),
      ],
    })),
    section("Versions", new List(signal, { load: screen.pages("rule.versions", { id }), empty: () => "No version exists at this moment." }, {
      label: "Versions",
      columns: [
        { title: "Version", cell: (v) => number(v.version), width: 80, numeric: true },
        { title: "Effect", cell: (v) => status(v.effect), width: 96 },
        { title: "Conditions", cell: (v) => h("code", {}, JSON.stringify(v.conditions)) },
        { title: "Reason", cell: (v) => h("bdi", {}, v.change_reason), minor: true },
        { title: "By", cell: (v) => principals.text(v.created_by), width: 180, minor: true },
        { title: "Time", cell: (v) => ago(v.created_at), width: 112, minor: true },
      ],
    })),
  ];
}
