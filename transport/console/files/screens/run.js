// The form of any operation. The URL fills in only its target, so that a link cannot prepare a grant, a key or a destination.
import { forgetNames } from "../names.js";
import { load } from "../openapi.js";
import { reloadMe } from "../session.js";
import { addressOf, auditLink } from "../ui/actions.js";
import { CommandForm } from "../ui/command.js";
import { announce, button, facts, fill, h, note } from "../ui/dom.js";
import { titleOfCommand } from "../ui/find.js";
import { line } from "../ui/requests.js";
import { shownOnce } from "../ui/secret.js";
import { empty } from "../ui/states.js";
import { status } from "../ui/text.js";
import { resultView } from "../ui/values.js";
import { go, here, param } from "../url.js";

/** @param {View} screen */
export default async function run(screen) {
  const o = await load(screen.id);
  const title = titleOfCommand(o.name);
  const header = screen.header(title, { beside: h("code", { class: "secondary" }, o.name), below: o.summary });
  if (param("at")) return [header, empty("Forms are off while you see an earlier moment. Return to now to use this one.")];
  const [target] = o.path;
  const form = new CommandForm(o, { action: title, values: target ? { [target]: param(target) } : {} }, screen.signal, async ({ result, request, line: text }) => {
    const [{ secrets, rest }, address] = [resultView(o, result), addressOf(result)];
    const done = h("p", { class: "verdict", tabindex: -1 }, status("Done", "ok"));
    fill(body, done, secrets, secrets.length > 0 && shownOnce(), rest, h("div", { class: "requests" }, line("command", text)),
      h("div", { class: "row" }, address && h("a", { class: "button primary", href: address }, "Open it"),
        button("Use the form again", () => go(here({}), { replace: true })), o.kind === "c" && auditLink(request)));
    announce("Done");
    done.focus();
    forgetNames();
    await reloadMe();
    dispatchEvent(new Event("weir-query"));
  });
  await form.loaded;
  const body = h("div", { class: "form" }, form.element);
  const example = o.fields.filter((f) => f.example !== undefined && f.name !== "file");
  return [header, h("div", { class: "split run" }, body, h("aside", { "aria-label": "About this command" }, o.description.split("\n\n").map((text) => note(text)),
    example.length > 0 && [h("strong", {}, "Example"), facts(...example.map((f) => /** @type {[string, Child]} */ ([f.name, h("code", {}, JSON.stringify(f.example).slice(0, 400))])))]))];
}
