// The changes of a branch, and the selection among them. It reads them again only on request, or after a merge has failed.
import { Problem } from "../api.js";
import { titleOf } from "../names.js";
import { collect, pages } from "../pages.js";
import { param } from "../url.js";
import { announce, button, fill, h, note } from "./dom.js";
import { lettersOn } from "./keys.js";
import { openMerge } from "./merge.js";
import { Proposal } from "./proposal.js";
import { byRequest, groupHeading } from "./proposal-groups.js";
import { empty, failure, Loader, skeleton } from "./states.js";
import { count, number } from "./text.js";

/** @typedef {import("./proposal.js").Change} Change */
/** @typedef {{changes: Change[], titles: Map<string, string>, next: string | null}} Loaded */

/** The changes of one page, and of one click on "Show all". */
const [pageSize, manyChanges] = [50, 2000];

/** The number of pages after which a load ends. Pages can be empty, since hidden drafts count. */
const maxPages = 200;

/**
 * Returns the IDs and titles of the originals that drafts change. One list reads all of a page.
 * @param {Change[]} changes
 * @param {AbortSignal} signal
 * @returns {Promise<[string, string][]>}
 */
async function titlesOf(changes, signal) {
  const ids = changes.filter((c) => c.change === "changed").map((c) => `'${c.id}'`);
  if (ids.length === 0) return [];
  const input = { filter: `id IN (${ids.join(",")})`, limit: pageSize };
  const page = await collect(pages("object.list", input, { at: param("at") }), { signal })
    .catch((error) => (error instanceof Problem ? undefined : Promise.reject(error))); // IDs remain
  return page?.items.map((o) => [o.id, titleOf(o)]) ?? [];
}

export class Review {
  /** @type {Proposal[]} */
  #proposals = [];
  /** @type {string | null} */
  #next = null;
  #notice = h("p", { class: "band warning", tabindex: -1, hidden: true });
  #all = h("input", { type: "checkbox", onchange: () => this.#selectAll() });
  #summary = h("span", { class: "note" });
  #list = h("div", { class: "proposals" });
  #footer = h("div", { class: "row" });
  #merge = button("Merge selected", () => this.#decide(false), { class: "primary" });

  /**
   * @param {View} screen
   * @param {boolean} merges whether the principal may merge and reject
   */
  constructor(screen, merges) {
    this.screen = screen;
    this.merges = merges;
    this.toolbar = h("div", { class: "selection", hidden: true },
      merges && h("label", { class: "check" }, this.#all, "Select all shown"), this.#summary,
      h("span", { class: "actions" },
        merges && [this.#merge, button("Reject selected", () => this.#decide(true))],
        button("Reload", () => this.reload())));
    this.element = h("div", { class: "review", onchange: () => this.#summarize(), onkeydown: (event) => this.#move(event) },
      !merges && !param("at") && note("Only the administrators of this branch can merge or reject its changes."), this.toolbar, this.#notice, this.#list, this.#footer);
    /** @type {Loader} */
    this.loader = new Loader(this.element, screen.signal);
    this.#list.append(skeleton(5));
    this.reload();
  }

  get selected() {
    return this.#proposals.filter((p) => p.checkbox.checked);
  }

  /**
   * Reads the shown changes again. Those with another state lose their selection, and get a warning.
   * @param {string} [reason] is shown above them
   * @param {Map<string, string>} [refusals] the reasons for which a merge has refused items, by ID
   * @param {Proposal[]} [ended] those that the user has merged or rejected since the last load
   * @returns {Promise<void>}
   */
  reload(reason = "", refusals = new Map(), ended = []) {
    const earlier = new Map(this.#proposals.filter((p) => !ended.includes(p)).map((p) => [p.change.id, p]));
    const last = this.#proposals.map((p) => p.change.id).sort().at(-1) ?? "";
    const isEnough = (/** @type {Change[]} */ changes) => changes.length > 0 && changes[changes.length - 1].id >= last;
    return this.loader.run((signal) => this.#read("", isEnough, signal), ({ changes, titles, next }) => {
      /** @type {Proposal[]} */
      const marked = [];
      this.#proposals = changes.map((change) => {
        const old = earlier.get(change.id);
        earlier.delete(change.id);
        const same = old?.change.state === change.state && old.change.hidden === change.hidden && old.change.cascades === change.cascades;
        const proposal = old && same ? old : new Proposal(change, titles.get(change.id), this.merges);
        const warning = old && !same ? "This has changed since it was shown. Review it again." : refusals.get(change.id);
        if (warning) {
          proposal.warn(warning);
          proposal.checkbox.checked = false;
          marked.push(proposal);
        }
        return proposal;
      });
      this.#showGroups();
      this.#showEnd(next);
      this.#report(reason, marked, earlier.size);
    }, (error) => this.#fail(error, () => this.reload(reason, refusals, ended)));
  }

  /**
   * Reads pages from a cursor on.
   * @param {string} cursor
   * @param {(changes: Change[]) => boolean} isEnough
   * @param {AbortSignal} signal
   * @returns {Promise<Loaded>}
   */
  async #read(cursor, isEnough, signal) {
    /** @type {Loaded} */
    const loaded = { changes: [], titles: new Map(), next: cursor };
    for (let n = 0; loaded.next !== null && n < maxPages && !isEnough(loaded.changes); n++) {
      const page = await this.screen.call("environment.diff", { id: this.screen.id, limit: pageSize, cursor: loaded.next }, { signal });
      for (const [id, title] of await titlesOf(page.items, signal)) loaded.titles.set(id, title);
      loaded.changes.push(...page.items);
      loaded.next = page.has_more ? page.next_cursor : null;
    }
    return loaded;
  }

  /**
   * Shows further changes, and moves the focus to the first of them.
   * @param {number} wanted
   */
  #extend(wanted) {
    const cursor = this.#next;
    if (this.loader.busy || cursor === null) return;
    this.loader.run((signal) => this.#read(cursor, (changes) => changes.length >= wanted, signal), ({ changes, titles, next }) => {
      const added = changes.map((change) => new Proposal(change, titles.get(change.id), this.merges));
      this.#proposals.push(...added);
      this.#showGroups();
      this.#showEnd(next);
      focusOn(added[0] ?? this.#proposals.at(-1));
    }, (error) => this.#fail(error, () => this.#extend(wanted)));
  }

  /** Shows the changes by request, and puts them into that order. */
  #showGroups() {
    const groups = byRequest(this.#proposals);
    this.#proposals = groups.flatMap(([, proposals]) => proposals);
    fill(this.#list, groups.map(([request, proposals]) => [
      (request !== "" || groups.length > 1) && groupHeading(request, proposals, this.merges),
      proposals.map((p) => p.element),
    ]));
  }

  /** @param {string | null} next */
  #showEnd(next) {
    this.#next = next;
    this.toolbar.hidden = false;
    fill(this.#footer, next !== null ? [button("Show more", () => this.#extend(1)), button("Show all", () => this.#extend(manyChanges))]
      : this.#proposals.length === 0 && empty("This branch has no changes that you can see. Its agents, and calls with ", h("code", {}, "--branch"), ", propose them."));
    this.#summarize();
  }

  /**
   * @param {unknown} error
   * @param {() => unknown} again
   */
  #fail(error, again) {
    if (this.#proposals.length === 0) fill(this.#list);
    fill(this.#footer, failure(error, again));
    this.#footer.scrollIntoView({ block: "nearest" });
  }

  /**
   * Reports what a reload has found.
   * @param {string} reason
   * @param {Proposal[]} marked
   * @param {number} gone
   */
  #report(reason, marked, gone) {
    this.#notice.hidden = !reason && marked.length === 0 && gone === 0;
    if (this.#notice.hidden) return;
    fill(this.#notice, reason, gone > 0 && ` ${count(gone, "change has", "changes have")} left the branch.`,
      marked.length > 0 && [` ${count(marked.length, "change needs", "changes need")} another review, and ${marked.length === 1 ? "is" : "are"} not selected. `,
        button("Go to the first", () => focusOn(marked[0]), { class: "link" })]);
    this.#notice.focus();
  }

  #selectAll() {
    for (const p of this.#proposals) p.checkbox.checked = this.#all.checked;
  }

  #summarize() {
    const [shown, selected] = [this.#proposals.length, this.selected.length];
    const conflicts = this.#proposals.filter((p) => p.change.conflicts.length > 0).length;
    fill(this.#merge, selected === 0 && shown > 0 ? "Merge all shown" : "Merge selected");
    this.#all.checked = shown > 0 && selected === shown;
    this.#all.indeterminate = selected > 0 && selected < shown;
    fill(this.#summary, this.merges && `${number(selected)} selected of `, count(shown, "change"), this.#next !== null && " shown; more follow",
      conflicts > 0 && ` · ${number(conflicts)} with conflicts`);
  }

  /** @param {boolean} rejects */
  #decide(rejects) {
    const chosen = this.selected.length === 0 && !rejects ? [...this.#proposals] : this.selected;
    if (this.loader.busy) announce("The changes are being loaded");
    else openMerge(this.screen.id, this.#proposals, chosen, rejects, (...stop) => this.reload(...stop));
  }

  /**
   * Moves the focus between the changes. Home leads to the buttons above them, and End to those below.
   * @param {KeyboardEvent} event
   */
  #move(event) {
    const target = /** @type {HTMLElement} */ (event.target);
    const step = { ArrowDown: 1, ArrowUp: -1, ...(lettersOn() && { j: 1, k: -1 }) }[event.key];
    if (event.ctrlKey || event.metaKey || event.altKey || (target.matches("[type=radio]") && event.key.startsWith("Arrow"))) return;
    if (step) focusOn(this.#proposals[this.#proposals.findIndex((p) => p.element.contains(target)) + step]);
    else if (event.key === "Home") /** @type {HTMLElement} */ (this.toolbar.querySelector("input, button")).focus();
    else if (event.key === "End") this.#focusEnd();
    else return;
    event.preventDefault();
  }

  #focusEnd() {
    const more = this.#footer.querySelector("button");
    if (more) more.focus();
    else focusOn(this.#proposals.at(-1));
  }
}

/** @param {Proposal | undefined} proposal */
function focusOn(proposal) {
  /** @type {HTMLElement | null | undefined} */ (proposal?.element.querySelector("input, a"))?.focus({ preventScroll: true });
  proposal?.element.scrollIntoView({ block: "nearest" });
}
