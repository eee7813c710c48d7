// After each change, load the page again and replace its parts with data-live, except those with an open form.
let events, waiting, queue = Promise.resolve();
async function update() {
  waiting = false;
  const response = await fetch(location.href);
  if (response.redirected || response.status === 404) return location.reload(); // the user has lost access
  const fresh = new DOMParser().parseFromString(await response.text(), "text/html");
  for (const part of document.querySelectorAll("[data-live]:not(:has(details[open]))")) {
    const next = fresh.getElementById(part.id);
    if (next && !next.isEqualNode(part)) part.replaceWith(next);
  }
}
function listen() {
  events?.close();
  if (document.hidden) return; // a browser has only six connections to a server
  events = new EventSource("/events");
  events.onmessage = () => waiting || ((waiting = true), (queue = queue.then(update).catch(console.warn)));
  events.onerror = () => (events.close(), events.onmessage(), setTimeout(listen, 3000));
}
listen();
addEventListener("visibilitychange", listen);
addEventListener("submit", (e) => !e.target.dataset.confirm || confirm(e.target.dataset.confirm) || e.preventDefault());
