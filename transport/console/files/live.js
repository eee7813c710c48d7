// One event stream for each visible tab, which screens use to stay current.
import { credential, delay, isAbort, Problem, send, visible } from "./api.js";

/** @type {Set<(event?: Item<"event.list">) => void>} Listeners get no event if some may have been missed. */
const listeners = new Set();
let following = false;

/** The time between refreshes, and between attempts to open the stream, in milliseconds. */
const pause = 5000;

/**
 * Reads server-sent events until the stream ends.
 * @param {Response} response
 */
async function read(response) {
  const reader = /** @type {ReadableStream<Uint8Array>} */ (response.body).pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ; ) {
    const { value, done } = await reader.read();
    if (done) return;
    const messages = (rest + value).split("\n\n");
    rest = messages.pop() ?? "";
    for (const message of messages) {
      const data = /^data: ?(.*)$/m.exec(message);
      if (data && !/^event:/m.test(message)) notify(JSON.parse(data[1]));
    }
  }
}

/** @param {Item<"event.list">} [event] */
function notify(event) {
  for (const listener of [...listeners]) listener(event);
}

/** Keeps the stream open while the tab is visible. Without a stream, the listeners are called after each pause. */
async function follow() {
  following = true;
  while (listeners.size > 0) {
    const hidden = new AbortController();
    const close = () => hidden.abort();
    document.addEventListener("visibilitychange", close, { once: true });
    try {
      if (!document.hidden) await send("event.stream", {}, { signal: hidden.signal, once: true }, read);
    } catch (error) {
      if (!isAbort(error) && !(error instanceof Problem)) throw error;
      if (error instanceof Problem && error.status === 401) await credential.renew(false).catch(() => {}); // the next attempt renews again
    }
    document.removeEventListener("visibilitychange", close);
    if (!hidden.signal.aborted) await delay(pause);
    await visible();
    notify();
  }
  following = false;
}

/**
 * Calls refresh soon after events of some types, or if some may have been missed, but not more than once in a pause.
 * @param {RegExp} types
 * @param {() => unknown} refresh
 * @param {AbortSignal} signal
 */
export function onEvents(types, refresh, signal) {
  let timer = 0;
  let last = 0;
  /** @param {Item<"event.list">} [event] */
  const listener = (event) => {
    if (timer || (event && !types.test(event.type))) return;
    timer = setTimeout(() => {
      [timer, last] = [0, Date.now()];
      refresh();
    }, Math.max(200, last + pause - Date.now()));
  };
  if (signal.aborted) return;
  listeners.add(listener);
  signal.addEventListener("abort", () => {
    listeners.delete(listener);
    clearTimeout(timer);
  });
  if (!following) follow();
}
