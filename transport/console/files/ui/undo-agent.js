// The dialog that undoes the changes of an agent since a time, as weir agent undo does.
import { openTask } from "./actions.js";
import { h, note } from "./dom.js";
import { field, select } from "./form.js";
import { undoPreview } from "./undo-dialog.js";
import { instantOf, localTime, zoneName } from "./zone.js";

const periods = { all: "Its creation", hour: "An hour ago", day: "24 hours ago", time: "Another time" };

/** @param {number} hours */
const hoursAgo = (hours) => new Date(Date.now() - hours * 3600_000).toISOString();

/**
 * @param {Output<"principal.get">} agent
 * @param {string} name
 */
export const openAgentUndo = (agent, name) => openTask("Undo the agent's changes", async (dialog, signal) => {
  let since = agent.created_at;
  const message = h("p", { class: "message", role: "alert" });
  const time = h("input", { type: "datetime-local", step: 1, value: localTime(hoursAgo(1)), onchange: () => choose("time") });
  const timeField = field(`Time (${zoneName()})`, time);
  timeField.hidden = true;
  const preview = undoPreview(() => ({ selections: [{ actor_id: agent.id, since }] }), dialog, signal);
  const shown = h("div", { class: "form" }, preview.element);

  /** @param {string} period */
  const startOf = (period) => {
    if (period === "all") return agent.created_at;
    if (period !== "time") return hoursAgo(period === "hour" ? 1 : 24);
    if (!time.value) throw new Error("Enter a date and a time.");
    return instantOf(time.value);
  };
  /** @param {string} period */
  const choose = (period) => {
    timeField.hidden = period !== "time";
    message.textContent = "";
    try {
      since = startOf(period);
      preview.reload();
    } catch (error) {
      message.textContent = /** @type {Error} */ (error).message;
    }
    shown.hidden = message.textContent !== "";
  };
  return [
    h("p", {}, "This undoes the writes and shares of ", h("strong", {}, h("bdi", {}, name)),
      ". All that others have changed since is kept."),
    agent.environment_id && note("Changes that were merged from its branch stay live. Their reviewer can undo the merge under Your changes on Home."),
    h("div", { class: "row", "data-transient": true }, field("Since", select(periods, "all", choose)), timeField),
    message,
    shown,
  ];
}, { keepsBand: true });
