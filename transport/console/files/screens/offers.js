// The generated list of offers, with buttons in place of menus.
import { permitted } from "../available.js";
import { button, h } from "../ui/dom.js";
import { shortID } from "../ui/text.js";
import { param } from "../url.js";

/**
 * Returns a button like command of ui/actions.js. That module is loaded after a click, because Home has these buttons.
 * @param {string} label
 * @param {string} name
 * @param {import("../ui/actions.js").Preset} preset
 */
function answer(label, name, preset) {
  const open = async () => (await import("../ui/actions.js")).openCommand(name, { title: label, ...preset });
  return !param("at") && permitted(name) && button(label, open, { class: "link", "aria-label": `${label}: ${preset.name}` });
}

/**
 * Returns the buttons that accept and decline an offer. Only an ownership has effects that need a typed confirmation.
 * A block has a button that lifts it.
 * @param {Row} offer
 */
function offerButtons(offer) {
  const [fixed, name, owns] = [{ id: offer.id }, offer.target_name || shortID(offer.id), /^(obj|sec)_/.test(offer.id)];
  if (offer.kind === "block") {
    const lifts = h("p", {}, h("strong", {}, h("bdi", {}, name)), " can make you offers again, and the open ones reappear.");
    return [answer("Unblock", "offer.accept", { fixed, name, intro: lifts, harmless: true })];
  }
  const intro = h("p", {}, h("bdi", {}, offer.offered_by_name || offer.offered_by), " offers you ", owns ? "the ownership of " : offer.kind === "grant" ? `access as ${offer.role} to ` : offer.role ? `the role ${offer.role} in ` : `a ${offer.kind} with `,
    h("strong", {}, h("bdi", {}, name)), ". The sender chose these names.", owns && " Accepting ends its shares, and declining deletes it, unless a rule protects it.");
  return [
    answer("Accept", "offer.accept", { fixed, name, intro, harmless: !owns }),
    answer("Decline", "offer.decline", { fixed, name, intro, shown: "block" }),
  ];
}

/** @type {Column<Row>} */
export const offerColumn = { title: "", width: 136, cell: offerButtons };

/**
 * Home needs only the column, so the list is loaded here.
 * @param {View} screen
 */
export default async (screen) => (await import("./list.js")).default(screen, offerColumn);
