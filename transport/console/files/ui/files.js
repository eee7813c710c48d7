// The files of an object: their list, uploads and downloads.
import { call, isAbort, randomID } from "../api.js";
import { here, href, param, root } from "../url.js";
import { changed, command, menuColumn } from "./actions.js";
import { button, fill, h, note } from "./dom.js";
import { messageOf } from "./form.js";
import { failure } from "./states.js";
import { List } from "./table.js";
import { ago, bytes, count } from "./text.js";

/**
 * Returns the progress of uploads, and a function that starts them. Files can also be dropped anywhere on the screen.
 * @param {View} screen
 */
export function uploads({ id, signal }) {
  const element = h("div", { class: "region" });
  let [running, failed, saved] = [0, 0, 0];
  /** @param {File[]} files */
  const start = async (files) => {
    if (running === 0) {
      failed = saved = 0;
      fill(element);
    }
    running += files.length;
    const request = randomID();
    const rows = files.map((file) => {
      const [bar, cancel] = [h("progress", { max: file.size || 1, value: 0, "aria-label": `Upload of ${file.name}` }), new AbortController()];
      const row = element.appendChild(h("div", { class: "row upload" }, h("bdi", {}, file.name), bar, button("Cancel", () => cancel.abort(), { class: "link" })));
      signal.addEventListener("abort", () => cancel.abort());
      return { file, bar, cancel, row };
    });
    for (const { file, bar, cancel, row } of rows) {
      try {
        await call("file.put", { id, key: file.name, file },
          { signal: cancel.signal, layout: { whole: "file", type: "" }, headers: { "X-Request-Id": request }, progress: (sent) => (bar.value = sent) });
        saved++;
        row.remove();
      } catch (error) {
        failed++;
        fill(row, h("bdi", {}, file.name), h("span", { class: "message", role: "alert" }, isAbort(error) ? "Cancelled." : messageOf(error)));
      }
      running--;
    }
    if (running > 0 || signal.aborted || saved === 0) return;
    if (failed === 0) changed(`${count(saved, "file")} uploaded.`, request, param("tab") === "files" ? "" : here({ tab: "files" }));
    else element.append(h("a", { href: here({ tab: "files" }) }, `${count(saved, "other file")} uploaded`));
  };
  for (const type of ["dragover", "dragleave", "drop"]) {
    addEventListener(type, (event) => {
      const { dataTransfer: data } = /** @type {DragEvent} */ (event);
      if (!data?.types.includes("Files") || document.querySelector("dialog[open]")) return;
      event.preventDefault();
      element.parentElement?.classList.toggle("dropping", type === "dragover");
      if (type === "drop") start([...data.files]);
    }, { signal });
  }
  return { element, start };
}

/**
 * @param {View} screen
 * @param {(files: File[]) => unknown} [upload] absent if the principal cannot write
 */
export function files(screen, upload) {
  const { id, signal } = screen;
  const problem = h("div", { class: "region" });
  /**
   * Lets the browser save a file. A link works also if the tab has an API key, which a navigation cannot send.
   * @param {string} key
   */
  const download = async (key) => {
    fill(problem);
    try {
      const { url } = await call("file.link", { id, key, expires_in: 60 }, { signal });
      h("a", { href: root + url.slice(url.indexOf("/v1/objects/")), download: true }).click(); // at the origin that this browser reaches
    } catch (error) {
      fill(problem, failure(error, () => download(key)));
    }
  };
  /** @type {HTMLInputElement} */
  const input = h("input", { type: "file", multiple: true, hidden: true, onchange: () => [upload?.([...(input.files ?? [])]), (input.value = "")] });
  return [
    upload && h("div", { class: "row" }, button("Upload files", () => input.click()), input, note("Or drop them here. A file with the same name gets a new version.")),
    param("at") && note("Downloads give the newest version. For this moment, use ", h("code", {}, "weir file get --at"), "."),
    problem,
    new List(signal, { tall: true, load: screen.pages("file.list", { id }), empty: () => "The object has no files." }, {
      label: "Files",
      link: (f) => href("objects", f.id),
      columns: [
        { title: "Key", cell: (f) => h("bdi", {}, f.data?.key) },
        { title: "Size", cell: (f) => bytes(f.data?.size), width: 88, numeric: true },
        { title: "Type", cell: (f) => h("bdi", {}, f.data?.content_type), width: 200, minor: true },
        { title: "Changed", cell: (f) => ago(f.updated_at), width: 112, minor: true },
        { title: "Content", cell: (f) => !param("at") && button("Download", () => download(f.data?.key), { class: "link", "aria-label": `Download ${f.data?.key}` }), width: 96 },
        ...(upload ? [menuColumn((/** @type {StoredObject} */ f) => f.data?.key, (f) => [
          command("Rename", "file.update", { name: f.data?.key, fixed: { id, path: f.data?.key }, values: { key: f.data?.key } }),
          command("Delete", "file.delete", { name: f.data?.key, fixed: { id, key: f.data?.key } })])] : []),
      ],
    })];
}
