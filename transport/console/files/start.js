// Loads the modules of the console. During an upgrade, a node may lack the files that the page of another node names.

/** The time after a reload in which a missing file causes no other one, in milliseconds. */
const reloadPause = 30_000;

/** Reloads the page unless it has just been reloaded, and reports whether it does. */
function reloadOnce() {
  if (Date.now() - Number(sessionStorage.getItem("weir.reloaded")) < reloadPause) return false;
  sessionStorage.setItem("weir.reloaded", String(Date.now()));
  location.reload();
  return true;
}

/**
 * Imports a module. If the node is reachable, it has another version, and the page reloads.
 * @template T
 * @param {() => Promise<T>} module
 * @returns {Promise<T>}
 */
async function load(module) {
  try {
    return await module();
  } catch (error) {
    const reachable = await fetch(import.meta.url, { method: "HEAD" }).then((answer) => answer.ok, () => false);
    if (reachable && reloadOnce()) return new Promise(() => {});
    throw new Error("This part of the console could not be loaded. Reload the page.", { cause: error });
  }
}

/** @typedef {typeof load} Load */

load(async () => {
  for (const link of document.querySelectorAll("link")) {
    if (link.rel === "stylesheet" && !link.sheet?.cssRules.length) throw new Error(`${link.href} is missing`);
  }
  return import(/** @type {HTMLLinkElement} */ (document.getElementById("app")).href);
}).then(
  (app) => app.start(load),
  (error) => document.body.replaceChildren(error.message),
);

export {};
