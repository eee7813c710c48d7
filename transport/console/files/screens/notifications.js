import { call } from "../api.js";
import { objectLink, Titles } from "../names.js";
import { actions, command } from "../ui/actions.js";
import { showBand } from "../ui/bands.js";
import { button, h } from "../ui/dom.js";
import { filterBar, Filters, messageOf } from "../ui/form.js";
import { showUnread } from "../ui/shell.js";
import { List } from "../ui/table.js";
import { ago, words } from "../ui/text.js";
import { param } from "../url.js";

/** A rule without a title gives the type of the event. */
const plain = (title = "") => (/^[a-z_]+\.[a-z_]+$/.test(title) ? words(title.replace(".", " ")) : title);

/** @param {View} screen */
export default function notifications(screen) {
  const [{ signal }, titles] = [screen, new Titles()];
  /** @param {string} label @param {string} name @param {Input} input @param {string} [style] */
  const mark = (label, name, input, style) => !param("at") && button(label, () => call(name, input, { signal })
    .then(() => list.reload({ quiet: true }), (error) => signal.aborted || showBand("done", "error", messageOf(error))), { class: style });
  /** @type {Filters} */
  const filters = new Filters(() => list.reload());
  const pages = screen.pages("notification.list", () => ({ status: param("status") }));
  /** @type {List<Item<"notification.list">>} */
  const list = new List(signal, {
    tall: true,
    load: async (cursor, s) => {
      const page = await pages(cursor, s);
      if (!param("at")) showUnread(/** @type {Row} */ (page).unread);
      return page;
    },
    empty: () => (filters.any ? "No notification has this status." : "You have no notifications. Notification rules create them for the events that you choose."),
  }, {
    label: "Notifications",
    columns: [
      { title: "Notification", wrap: true, cell: (n) => [
        h(n.status === "unread" ? "strong" : "span", { class: n.status }, h("bdi", {}, n.hidden ? "You no longer have access to its subject" : plain(n.title)), n.more > 0 && ` and ${n.more} more`),
        n.body !== `${n.target_type} ${n.target_id}` && h("small", {}, h("bdi", {}, n.body)),
        n.target_id?.startsWith("obj_") && h("div", {}, objectLink(n.target_id, titles.text(n.target_id, signal, n.target_type)))] },
      { title: "Topic", cell: (n) => n.topic, width: 120, minor: true },
      { title: "Time", cell: (n) => ago(n.created_at), width: 112, minor: true },
      { title: "", width: 112, cell: ({ id, status }) => (status === "unread" ? mark("Mark as read", "notification.read", { id }, "link") : status === "read" && mark("Dismiss", "notification.dismiss", { id }, "link")) },
    ],
  });
  return [screen.header("Notifications", { beside: actions([mark("Mark all as read", "notification.read_all", {}), command("Preferences", "notification.set_preferences", { shown: "topics timezone daily_hour quiet_hours" })]) }),
    filterBar(filters.choice("Status", "status", { "": "Unread and read", unread: "unread", read: "read", dismissed: "dismissed" })), list];
}
