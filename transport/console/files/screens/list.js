// The generated list of a noun.
import { commandsFor, commandsWhere, rightsAnywhere, rightsOn } from "../available.js";
import { screenAt } from "../nouns.js";
import { load } from "../openapi.js";
import { traitsOf } from "../traits.js";
import { actions, command, commandButtons, selectedOrg } from "../ui/actions.js";
import { listing } from "../ui/listing.js";
import { currentPath, param } from "../url.js";

/**
 * Hides the button of a command while the list shows a record on which the user may not run it.
 * @param {HTMLElement} element
 * @param {string} name
 * @param {AbortSignal} signal
 */
function followTarget(element, name, signal) {
  const follow = async () => {
    const id = param("id");
    const rights = id && (await rightsOn(id, signal, { operations: [name] }).catch(() => undefined)); // the form reports a failure
    if (id === param("id")) element.hidden = !!rights && !rights.has(name);
  };
  addEventListener("weir-query", follow, { signal });
  return follow();
}

/**
 * @param {View} screen
 * @param {Column<Row>} [buttons] the last column, in place of the menus
 */
export default async function list(screen, buttons) {
  const { title, list: name = "", columns, input = {}, about } = /** @type {import("../nouns.js").Destination} */ (screenAt(currentPath().slice(1)));
  const [o, traits] = [await load(name), traitsOf(name)];
  const creates = /^(create|set|enqueue|install|publish|place|add|put)$/;
  // These commands have no target, name a new one, or have the target of the list.
  /** @param {Known} c */
  const belongs = (c) => c.noun === o.noun && (c.path.length === 0 || (creates.test(c.verb) && String(c.prefixes) === String(o.prefixes)));
  const candidates = param("at") ? [] : commandsWhere(belongs);
  const commands = commandsFor(belongs, await rightsAnywhere(candidates, screen.signal, traits.byOrg ? selectedOrg() : ""));
  const main = commands.find((c) => creates.test(c.verb) && !traitsOf(c.name).secondary);
  const label = main && /install|publish/.test(main.verb) ? main.verb.replace(/./, (c) => c.toUpperCase()) + " a package" : "New " + title.toLowerCase().replace(/s$/, "");
  // The filters change without a new screen, so their values are read when the form opens.
  const values = { type: input.type, get id() { return o.path.length > 0 ? param("id") : undefined; } };
  /** @type {import("../ui/actions.js").Preset} */
  const preset = { values, creates: main?.verb === "set", shown: `name scope_id event_types cron ${traitsOf(main?.name ?? "").shown ?? ""}` };
  const prefixed = (/** @type {string} */ key) => (key.startsWith(String(input.prefix)) ? key : input.prefix + key);
  if (input.prefix) preset.rewrite = (members) => [main?.name ?? "", { ...members, key: prefixed(String(members.key ?? "")) }];
  const variants = Object.entries(traitsOf(main?.name ?? "").variants ?? {}).map(([title, fixed]) => command(title, main?.name ?? "", { ...preset, fixed }));
  const content = await listing(screen, name, { fixed: input, columns, buttons, empty: `There are no ${title.toLowerCase()} that you can see.` });
  const mainButton = main && command(label, main.name, preset, "primary");
  if (mainButton && main.path.length > 0) await followTarget(mainButton, main.name, screen.signal);
  return [
    screen.header(title, {
      below: about ?? o.about,
      beside: actions([mainButton, variants], !traits.createsOnly && commandButtons(commands.filter((c) => c !== main), o.noun, {})),
    }),
    content,
  ];
}
