// Defines submitForms, which submits the form of a command with several inputs, and returns each command line with the request that was sent.
// Returns the names of all commands. $1 is an organization of the user, and $2 a principal.
(async () => {
  const module = (path) => import(new URL(path, document.querySelector("#app").href));
  const [{ known }, { load }, { CommandForm }] = await Promise.all(["available.js", "openapi.js", "ui/command.js"].map(module));
  const send = window.fetch;
  let sent;
  window.fetch = async (url, options = {}) => {
    if (url.includes("/openapi/")) return send(url, options);
    if (options.headers?.has("X-Request-Id")) sent = { url, ...options };
    return new Response("{}", { status: sent ? 422 : 404 });
  };

  // The command line would look up a principal such as alice by its name.
  const exampleOf = (f) => JSON.parse(JSON.stringify(f.example ?? null).replace(/"(alice|bob|carol)"/g, `"${$2}"`)) ?? undefined;
  const valuesOf = (fields, value) => Object.fromEntries(fields.map((f) => [f.name, value(f)]).filter(([, v]) => v !== undefined));
  const isBoolean = (f) => [f.schema.type].flat().includes("boolean");
  const presetsOf = ({ fields }) => [
    { values: valuesOf(fields.filter((f) => f.required && f.schema.format !== "date-time"), exampleOf), org: $1 },
    { values: valuesOf(fields, (f) => (isBoolean(f) ? false : exampleOf(f))) },
    { values: valuesOf(fields, (f) => (isBoolean(f) ? true : exampleOf(f))) },
  ];
  // Each case starts a program, so equal values are submitted once.
  const distinct = (presets) => [...Map.groupBy(presets, (one) => JSON.stringify(one.values)).values()].map(([first]) => first);

  async function submit(o, preset) {
    const form = new CommandForm(o, { ...preset, harmless: true }, new AbortController().signal, () => {});
    document.querySelector("main").replaceChildren(form.element);
    await form.loaded;
    sent = undefined;
    form.element.requestSubmit();
    while (form.submitter.ariaDisabled) await new Promise((done) => setTimeout(done));
    if (!sent) return undefined; // it needs a file, or a time without a default
    const text = (value) => (typeof value === "string" ? value : JSON.stringify(value));
    return {
      line: form.element.querySelector(".line code").textContent,
      secrets: Object.fromEntries(o.layout.secrets.map((member) => [member + ".txt", text(preset.values[member] ?? "")])),
      request: { method: sent.method, target: sent.url, org: sent.headers.get("Weir-Org") ?? "", body: sent.body ?? "" },
    };
  }

  window.submitForms = async (name) => {
    const o = await load(name);
    const cases = new Map();
    for (const preset of distinct(presetsOf(o))) {
      const one = await submit(o, preset);
      if (one) cases.set(one.line, one);
    }
    return [...cases.values()];
  };
  return [...known.values()].filter((o) => o.kind === "c").map((o) => o.name);
})()
