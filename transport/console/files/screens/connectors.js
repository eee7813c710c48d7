import { actionsOn } from "../available.js";
import { scopes } from "../names.js";
import { me } from "../session.js";
import { actions, command } from "../ui/actions.js";
import { h } from "../ui/dom.js";
import { filterBar, Filters } from "../ui/form.js";
import { List } from "../ui/table.js";
import { ago, duration, number, status } from "../ui/text.js";
import { secretView, shownOnce } from "../ui/secret.js";
import { href, param, root } from "../url.js";

const states = ["invited", "pending", "active", "suspended", "rejected", "revoked"];

/** @param {View} screen */
export default async function connectors(screen) {
  /** @type {Filters} */
  const filters = new Filters(() => list.reload());
  const bar = filterBar(filters.choice("State", "state", { "": "Any state", ...Object.fromEntries(states.map((s) => [s, s])) }));
  const list = new List(screen.signal, {
    tall: true,
    load: screen.pages("connector.list", () => ({ state: param("state") })),
    empty: () => (filters.any ? "No connector has this state. Select another one."
      : ["Your organizations have no connectors. ", h("a", { href: root + "/docs/tasks/data/federation" }, "The guide"), " shows how to pair two clusters."]),
  }, {
    label: "Connectors",
    link: (c) => href("connectors", c.id),
    columns: [
      { title: "Connector", cell: (c) => h("bdi", {}, c.name || "Invitation") },
      { title: "Partner", cell: (c) => h("bdi", {}, c.partner?.name), minor: true },
      { title: "Organization", cell: (c) => scopes.text(c.org_id), minor: true },
      { title: "Status", cell: (c) => status(c.status), width: 120 },
      { title: "Backlog", cell: (c) => c.state === "active" && c.sent && number(c.backlog ?? 0), width: 84, numeric: true, minor: true },
      { title: "Lease left", cell: (c) => c.lease_seconds_left && duration(c.lease_seconds_left), width: 96, numeric: true, minor: true },
      { title: "Last answer", cell: (c) => ago(c.answered_at), width: 112, minor: true },
    ],
  });
  if (!param("at")) screen.poll(5, () => list.refresh()); // the progress of a connector causes no events
  const joined = me.tenants.filter((t) => t.accepted !== false);
  const rights = await actionsOn(joined.map((t) => t.id), screen.signal, { operations: ["connector.invite"] });
  const orgs = joined.filter((t) => rights.get(t.id)?.has("connector.invite"));
  // The approval that follows needs a typed confirmation.
  const preset = { harmless: true, values: { org_id: orgs.length === 1 ? orgs[0].id : undefined } };
  const pair = orgs.length > 0 && [command("Accept an invitation", "connector.accept", preset), command("Invite a partner", "connector.invite", { ...preset, shown: "send receive",
    show: (c) => [h("p", {}, "Send this file to an administrator of the partner. It contains a secret, and works once."), secretView("Invitation", c.invitation), shownOnce()] }, "primary")];
  return [screen.header("Connectors", { below: "A connector exchanges chosen objects with an organization on another cluster.", beside: actions(pair) }), bar, list];
}
