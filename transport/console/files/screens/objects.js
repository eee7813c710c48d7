// The screen of the data browser: for all objects, or for the objects in a scope, an environment or a branch.
import { call } from "../api.js";
import { Browser } from "../data/browser.js";
import { newObjectButton } from "../data/create.js";
import { exportButton } from "../data/export.js";
import { importButton } from "../data/import.js";
import { scopes } from "../names.js";
import { actions } from "../ui/actions.js";
import { h } from "../ui/dom.js";
import { href, param } from "../url.js";

/** @param {View} screen */
export default async function objects(screen) {
  const [scope, id] = [param("scope_id"), param("environment_id")];
  const environment = id ? await call("environment.get", { id }, { signal: screen.signal }) : undefined;
  const browser = new Browser(screen);
  const { view } = browser;
  const above = [
    scope && [h("a", { href: href("scopes") }, "Scopes"), h("a", { href: href("scopes", scope) }, scopes.text(scope))],
    environment && [h("a", { href: href("environments") }, "Environments"), h("a", { href: href("environments", id) }, h("bdi", {}, environment.name))],
  ].filter(Boolean);
  return [
    screen.header("Objects", {
      above: above.length > 0 && above,
      beside: [browser.total, screen.refreshButton(view.reload), actions([importButton(view), exportButton(view, () => browser.rows.pathsWithNames), newObjectButton(view)])],
      below: view.branch && "The drafts of the branch over the live data. Changes here become drafts.",
    }),
    browser.elements(),
  ];
}
