// Defines checkForms, which returns the problems of the forms of some commands, and returns the names of all commands. $1 is the URL of the console.
(async () => {
  const send = window.fetch;
  const { paths } = await (await send("/v1/openapi.json")).json();
  const commands = new Map(Object.entries(paths).flatMap(([path, item]) => Object.entries(item)
    .filter(([, d]) => d["x-kind"] === "command" && d.operationId === d["x-operation"]).map(([method, d]) => [d.operationId, { ...d, path, method: method.toUpperCase() }])));
  // Forms add the defaults of the command line.
  const switches = { "org.create": { owns_objects: true }, "rollback.create": { content_only: true } };
  const respond = (status, body) => new Response(JSON.stringify(body), { status });
  let sent, blamed, current;
  window.fetch = async (url, options = {}) => {
    if (url.includes("/openapi/")) return send(url, options);
    if (!options.headers?.has("X-Request-Id")) return current ? respond(200, current) : respond(404, {});
    sent = { url: new URL(url, location.href), ...options };
    return respond(422, { detail: "refused", errors: blamed ? [{ pointer: `/${blamed}`, detail: "is wrong" }] : [] });
  };
  const turn = () => new Promise((done) => setTimeout(done));
  const until = async (what, holds) => {
    for (const end = Date.now() + 20_000; !holds(); await turn()) if (Date.now() > end) throw new Error("timed out waiting for " + what);
  };
  const fieldOf = (member) => document.querySelector(`[data-member="${member}"]`);
  const write = (member, value) => {
    const input = fieldOf(member)?.querySelector("input, select, textarea");
    if (!input) throw new Error("no field for " + member);
    if (input.type === "file") input.files = [new File([value], "example")].reduce((data, file) => (data.items.add(file), data), new DataTransfer()).files;
    else input.value = input.type === "datetime-local" ? value.slice(0, 19) : typeof value === "string" && !input.matches(".json") ? value : JSON.stringify(value);
    input.dispatchEvent(new Event("change", { bubbles: true }));
  };
  const submit = async () => {
    sent = undefined;
    document.querySelector("main form").requestSubmit();
    await until("the submission", () => !document.querySelector("main [aria-disabled]"));
  };
  // Times are equal without their zero fractions, and objects in any order.
  const normal = (value) => JSON.stringify(value, (_, v) => (typeof v === "string" ? v.replace(/\.0+Z$/, "Z") : v?.constructor === Object ? Object.fromEntries(Object.entries(v).sort()) : v));

  async function check(name) {
    const d = commands.get(name);
    const [type, content] = Object.entries(d.requestBody?.content ?? {})[0] ?? [];
    // No record exists, unless the example clears members of one.
    const cleared = Object.keys(content?.schema.properties ?? {}).filter((member) => content.example[member] === null);
    current = cleared.length > 0 && Object.fromEntries(cleared.map((member) => [member, "old"]));
    history.pushState(null, "", `${$1}/run/${name}`);
    dispatchEvent(new PopStateEvent("popstate"));
    await until("the form", () => document.querySelector("h1 + code")?.textContent === name);
    const { properties, "x-member": whole = "file", required = [] } = content?.schema ?? {};
    const body = properties ? { ...content.example } : content?.example;
    const values = properties ? { ...body } : content ? { [whole]: body } : {};
    const [query, headers] = [{}, {}];
    let path = d.path;
    for (const p of d.parameters) {
      const member = p["x-member"] ?? p.name;
      const value = p.example ?? (p.required && p.in === "header" ? (p.schema.type.includes("integer") ? 5 : "key YQ==") : undefined); // headers have no examples
      if (value === undefined || member in values) continue;
      values[member] = value;
      if (p.in === "path") path = path.replace(`{${p.name}}`, encodeURIComponent(value));
      else (p.in === "query" ? query : headers)[p.name] = String(value);
    }
    for (const member of Object.keys(properties ?? {})) {
      if (!fieldOf(member) && member !== "version") throw new Error("no field for " + member);
      if (required.includes(member) && fieldOf(member).closest("details")) throw new Error(member + " is folded");
      if ((properties[member].writeOnly || member === "lease_token") && !properties[member]["x-personal"] && !fieldOf(member).querySelector("[type=password]")) throw new Error(member + " is readable");
    }
    if (properties && !fieldOf("version")) [delete values.version, delete body.version]; // the form sends the version that it reads
    if (!fieldOf("version")) [delete values.version, delete query.version];
    for (const [member, value] of Object.entries(values)) if (value !== null) write(member, value);
    for (const member of cleared) await until("the record", () => fieldOf(member).querySelector("input").value === "old").then(() => write(member, ""));
    if (!!d["x-final"] !== !!document.querySelector(".final")) throw new Error("the reason why it is final is missing or wrong");
    if (d["x-final"]) write("confirmation", document.querySelector(".final label > strong:last-child").textContent);

    const typed = Object.keys(values).find((member) => /integer|object/.test(properties?.[member]?.type));
    if (typed) {
      write(typed, "{");
      await submit();
      if (sent || !fieldOf(typed).querySelector(".message").textContent) throw new Error(`a wrong ${typed} is not shown at its field`);
      write(typed, values[typed]);
    }
    blamed = Object.keys(values).at(-1);
    await submit();
    if (!sent) throw new Error("nothing was sent: " + [...document.querySelectorAll(".message:not(:empty)")].map((e) => e.parentElement.dataset.member + " " + e.textContent));
    const got = { method: sent.method, path: sent.url.pathname, query: Object.fromEntries(sent.url.searchParams),
      headers: Object.fromEntries(Object.keys(headers).map((header) => [header, sent.headers.get(header)])),
      body: sent.body instanceof File ? await sent.body.text() : type?.endsWith("json") ? JSON.parse(sent.body) : sent.body };
    const want = { method: d.method, path, query, headers, body: switches[name] ? { ...switches[name], ...body } : body };
    if (normal(got) !== normal(want)) throw new Error(`sent ${normal(got)}, want ${normal(want)}`);
    if (!sent.headers.get("Idempotency-Key")) throw new Error("no Idempotency-Key");
    const shown = (blamed ? fieldOf(blamed) : document.querySelector("main form")).querySelector(".message").textContent;
    if (shown !== (blamed ? "Is wrong." : "Refused.")) throw new Error(`the refusal is shown as "${shown}"`);
  }

  window.checkForms = async (names) => {
    const problems = [];
    for (const name of names) await check(name).catch((error) => problems.push(`${name}: ${error.message}`));
    return problems;
  };
  return [...commands.keys()];
})()
