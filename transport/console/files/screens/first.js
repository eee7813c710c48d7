// The steps from a new store to its first shared object.
import { announce, fill, h, note } from "../ui/dom.js";
import { form, textField } from "../ui/form.js";
import { status } from "../ui/text.js";
import { href } from "../url.js";

/** @param {View} screen */
export function firstSteps(screen) {
  const steps = h("ol", { class: "steps" }, ["Create an object", "Add a user", "Share the object", "See the result"].map((title) => h("li", {}, h("h2", {}, title), h("div"))));
  const body = (/** @type {number} */ i) => /** @type {HTMLElement} */ (steps.children[i].lastChild);

  /**
   * Shows the form of a step, and resolves when it has succeeded.
   * @template T
   * @param {number} i
   * @param {object} step
   * @param {string} step.text
   * @param {string} step.label
   * @param {string} step.value
   * @param {string} step.action
   * @param {(value: string) => Promise<T>} step.run
   * @returns {Promise<[string, T]>}
   */
  const step = (i, { text, label, value, action, run }) => new Promise((resolve) => {
    fill(body(i), note(text), form(textField(label, "value", { value, maxlength: 200, pattern: ".*\\S.*" }), action, async (values) => {
      const entered = values.value.trim();
      const result = await run(entered);
      fill(body(i), status("done", "ok"), " ", h("bdi", {}, entered));
      announce(`${action}: done`);
      resolve([entered, result]);
    }));
    body(i).querySelector("button")?.focus();
  });

  const walk = async () => {
    const [title, object] = await step(0, {
      text: "An object is JSON data with a type. At first, only its owner can see it.", label: "Title", value: "My first note", action: "Create the object",
      run: (title) => screen.call("object.create", { type: "note", data: { title } }),
    });
    const [name, user] = await step(1, {
      text: "A principal is a user, a service or an agent. A new one can see nothing.", label: "Name", value: "Bob", action: "Add the user",
      run: (name) => screen.call("principal.create", { kind: "user", display_name: name }),
    });
    /** @type {Scope | undefined} */
    let scope;
    let isMember = false;
    await step(2, {
      text: `This creates a scope, adds ${name} as a viewer, and shares the object into it.`, label: "Name of the scope", value: "Project", action: "Share the object",
      run: async (name) => {
        // A second attempt continues after the last call that succeeded.
        scope ??= await screen.call("scope.create", { name });
        if (!isMember) await screen.call("scope.add_member", { id: scope.id, principal_id: user.id, role: "viewer" });
        isMember = true;
        await screen.call("scope.project", { id: scope.id, object_id: object.id, level: "read" });
      },
    });
    const result = h("a", { class: "button primary", href: href("access", "", { principal: user.id, object: object.id }) }, `See what ${name} can see`);
    fill(body(3), note(h("bdi", {}, name), " can now read ", h("bdi", {}, title), ". The audit trail has an entry for each step."), result);
    result.focus();
  };
  walk();
  return steps;
}
