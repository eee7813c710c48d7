// Keeps the position in a screen in its entry of the browser's history, so that Back, a reload and a change return to it.

/**
 * Returns what keepPlace has stored in the current entry.
 * @returns {any}
 */
export const keptPlace = () => (history.state?.address === location.href ? history.state.place : undefined);

/**
 * Stores a position whenever the user may have changed it, or may leave.
 * @param {() => unknown} position returns undefined while the screen is loading
 * @param {AbortSignal} signal
 */
export function keepPlace(position, signal) {
  let address = location.href;
  let timer = 0;
  const store = () => {
    clearTimeout(timer);
    const place = location.href === address && position();
    if (place) history.replaceState({ ...history.state, address, place }, "");
  };
  // Browsers limit the number of changes to the history in each second.
  const storeSoon = () => {
    clearTimeout(timer);
    timer = setTimeout(store, 150);
  };
  const followAddress = () => {
    address = location.href;
  };
  history.scrollRestoration = "manual";
  addEventListener("weir-query", followAddress, { signal });
  addEventListener("scroll", storeSoon, { passive: true, signal });
  addEventListener("focusin", storeSoon, { signal });
  addEventListener("click", store, { capture: true, signal });
  addEventListener("pagehide", store, { signal });
  signal.addEventListener("abort", store); // after a change, the router has replaced the entry by one with the same address
}

/**
 * Keeps the content of the window still when an element above it changes its height.
 * @param {HTMLElement} element
 */
export function holdStillBelow(element) {
  let height = 0;
  new ResizeObserver(() => {
    const growth = height ? element.offsetHeight - height : 0;
    height = element.offsetHeight;
    if (element.isConnected && element.getBoundingClientRect().bottom - growth < 0) scrollBy(0, growth);
  }).observe(element);
  return element;
}
