// The generated list of a noun.
import { commandsFor } from "../available.js";
import { screenAt } from "../nouns.js";
import { load } from "../openapi.js";
import { admins, holds, inOrg } from "../session.js";
import { actions, command, commandButtons } from "../ui/actions.js";
import { listing } from "../ui/listing.js";
import { currentPath, param } from "../url.js";

/** @param {View} screen */
export default async function list(screen) {
  const { title, list: name = "", columns, input = {}, about } = /** @type {import("../nouns.js").Destination} */ (screenAt(currentPath().slice(1)));
  const o = await load(name);
  const creates = /^(create|set|enqueue|install|publish|place|add|put)$/;
  // These commands have no target, name a new one, or have the target of the list.
  const commands = commandsFor((c) => c.noun === o.noun && (c.path.length === 0 || (creates.test(c.verb) && String(c.prefixes) === String(o.prefixes))), {},
    { level: "owner", manages: o.noun !== "contract" || inOrg(admins) || holds("cluster.admin") });
  const main = commands.find((c) => creates.test(c.verb) && (c.verb !== "install" || o.noun === "plugin"));
  const label = main && /install|publish/.test(main.verb) ? main.verb.replace(/./, (c) => c.toUpperCase()) + " a package" : "New " + title.toLowerCase().replace(/s$/, "");
  // The filters change without a new screen, so their values are read when the form opens.
  const values = { type: input.type, get id() { return o.path.length > 0 ? param("id") : undefined; } };
  /** @type {import("../ui/actions.js").Preset} */
  const preset = { values, creates: main?.verb === "set", shown: "name scope_id event_types cron" };
  if (input.prefix) preset.rewrite = (members) => [main?.name ?? "", { ...members, key: String(members.key ?? "").replace(/^(flag\.)?/, "flag.") }];
  const content = await listing(screen, name, { fixed: input, columns, empty: `There are no ${title.toLowerCase()} that you can see.` });
  return [
    screen.header(title, {
      below: about ?? o.about,
      beside: actions(main && command(label, main.name, preset, "primary"), o.noun !== "object" && commandButtons(commands.filter((c) => c !== main), o.noun, {})),
    }),
    content,
  ];
}
