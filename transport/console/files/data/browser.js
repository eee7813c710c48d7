// The data browser: it connects the types, the filter, the chart and the table with the URL.
import { Problem } from "../api.js";
import { holds } from "../session.js";
import { button, fill, h, icon } from "../ui/dom.js";
import { filterBar, Filters } from "../ui/form.js";
import { panel } from "../ui/panel.js";
import { holdStillBelow, keepPlace, keptPlace } from "../ui/place.js";
import { Loader } from "../ui/states.js";
import { count, hiddenPaths, sentence } from "../ui/text.js";
import { href, param, update } from "../url.js";
import { marked } from "./cells.js";
import { chips } from "./chips.js";
import { keepColumns, recallColumns } from "./columns.js";
import { counterOf, gapsOf, unfiltered } from "./counts.js";
import { withCondition } from "./filter.js";
import { Grid } from "./grid.js";
import { Rows } from "./rows.js";
import { Selection } from "./selection.js";
import { Types } from "./types.js";
import { viewOfURL } from "./view.js";

/**
 * @typedef {object} Position
 * @property {import("../ui/table.js").Place} row
 * @property {number} left how far the table is scrolled sideways
 * @property {number} chart its height, which is reserved until it is loaded
 */

export class Browser {
  /** The number of objects in the view. */
  total = h("span", { class: "secondary" });
  #filters = new Filters(() => this.#apply());
  #filterField = this.#filters.text("Filter", "filter", "data.status = 'open'");
  #filterInput = /** @type {HTMLInputElement} */ (this.#filterField.querySelector("input"));
  #mistake = h("p", { class: "message mistake", role: "alert" });
  #chips = h("span", { class: "chips" });
  #notice = h("div", { class: "region" });
  #chartSlot = h("div", { hidden: !param("group") });
  #chartButton = button([icon("M3 13V8M8 13V3M13 13V6"), "Chart"], () => this.#toggleChart(), { "aria-pressed": "false" });
  /** @type {{reload: () => unknown} | undefined} */
  #chart;
  /** The type of the last load, and the filters that its counts of types depend on. */
  #shown = { type: param("type"), counted: "" };

  /** @param {View} screen */
  constructor(screen) {
    /** @type {Position | undefined} */
    const position = keptPlace();
    recallColumns();
    this.screen = screen;
    /** @type {import("./view.js").DataView} */
    this.view = viewOfURL(() => this.rows.paths, () => this.refresh());
    this.counter = counterOf(screen, this.view, this.#mistake);
    this.rows = new Rows(screen, this.view, !!position);
    this.types = new Types(this.view, this.counter, screen.signal);
    this.totalLoader = new Loader(this.total, screen.signal);
    this.selection = param("at") ? undefined : new Selection(screen, this.view, !!position);
    this.grid = new Grid(screen, {
      rows: this.rows,
      counter: this.counter,
      selection: this.selection,
      narrow: (condition) => this.#narrow(condition),
      source: { load: (cursor, signal) => this.#load(cursor, signal), empty: () => this.#whyEmpty(), place: position?.row },
    });
    this.list = this.grid.list;
    this.list.loaded.then(() => {
      this.list.body.scrollLeft = position?.left ?? 0;
      this.#loaded();
    });
    this.#chartSlot.style.minHeight = `${position?.chart ?? 0}px`;
    keepPlace(() => this.#position(), screen.signal);
  }

  /** Returns the elements below the heading. */
  elements() {
    const above = h("div", { class: "screen above" },
      this.types.element, this.#filterBar(), this.#mistake, this.#toolbar(), this.#chartSlot, this.#notice);
    return [holdStillBelow(above), this.list, this.selection?.bar];
  }

  /** @returns {Position | undefined} */
  #position() {
    const row = this.list.place();
    return row && { row, left: this.list.body.scrollLeft, chart: this.#chartSlot.offsetHeight };
  }

  #filterBar() {
    const filters = this.#filters;
    const type = filters.text("Type", "type", "Any type");
    type.querySelector("input")?.setAttribute("list", this.types.options.id);
    this.#filterField.classList.add("wide");
    const offersAll = holds("data.read") && !this.view.scope_id && !this.view.environment_id;
    return filterBar(filters.text("Search", "search", "Any words"), this.#filterField, type, this.types.options,
      filters.choice("Owner", "owner", { "": "Any owner", me: "Only mine", ...(offersAll && { all: "All data" }) }),
      filters.choice("Deleted objects", "include", { "": "Hide", tombstoned: "Show mine" }),
      (param("created_after") || param("created_before"))
        && [filters.day("Created from", "created_after", "start"), filters.day("Created until", "created_before", "end")]);
  }

  #toolbar() {
    const context = { rows: this.rows, counter: this.counter, change: (/** @type {string} */ filter) => this.#setFilter(filter) };
    const adder = panel([icon("M2 3h12L9.500 8.500V13l-3-1.500v-3z"), "Add filter"], "Add a filter",
      async (signal, close) => (await import("./builder.js")).builder(context, signal, close), { class: "add-filter" });
    const columns = panel([icon("M2 3h12v10H2zM6 3v10M10 3v10"), "Columns"], "Columns",
      async (signal) => (await import("./chooser.js")).chooser(this.rows, this.list.items, (keys) => this.#choose(keys), signal));
    this.#drawChips();
    return h("div", { class: "toolbar" }, adder, this.#chips, h("span", { class: "actions" }, this.#chartButton, columns));
  }

  #drawChips() {
    fill(this.#chips, chips(param("filter"), this.rows.shape, (filter) => {
      /** @type {HTMLElement | null} */ (document.querySelector(".add-filter"))?.focus();
      this.#setFilter(filter);
    }));
  }

  /** @param {string} condition */
  #narrow(condition) {
    /** @type {HTMLElement | null} */ (document.querySelector(".add-filter"))?.focus({ preventScroll: true }); // the clicked row may go
    this.#setFilter(withCondition(param("filter"), condition));
  }

  /** @param {string} filter */
  #setFilter(filter) {
    this.#filterInput.value = filter;
    this.#filters.setter("filter")(filter);
  }

  /** Shows the view after a change of its filters. */
  #apply() {
    if (this.#shown.type !== param("type")) {
      this.#shown.type = param("type");
      update({ columns: "", group: "", sum: "" });
      recallColumns();
    }
    this.#drawChips();
    this.types.draw();
    this.#reload(undefined);
  }

  /** Reads everything again, and keeps the place. */
  refresh() {
    this.#shown.counted = "";
    this.grid.sums.forget();
    return this.#reload(this.list.place());
  }

  /** @param {import("../ui/table.js").Place | undefined} place */
  async #reload(place) {
    const { query } = this.view;
    this.selection?.clear();
    this.selection?.setTotal(Infinity);
    await this.list.reload({ place });
    if (JSON.stringify({ ...query, order: "" }) === JSON.stringify({ ...this.view.query, order: "" })) this.#loaded();
  }

  /** Loads the numbers, which take longer than the first rows. */
  #loaded() {
    if (this.screen.signal.aborted) return;
    const counted = `${param("owner")} ${param("include")}`;
    if (this.#shown.counted !== counted) this.types.reload(this.list.items);
    this.#shown.counted = counted;
    this.#drawChips();
    this.#countRows();
    this.#drawChart();
    this.#nameKeys();
  }

  /** Adds the names of the objects that columns name by their keys. That needs the types. */
  async #nameKeys() {
    const { list, rows, screen: { signal } } = this;
    await this.types.loaded;
    if (!this.view.type || !(await rows.keys.discover(rows.columns, list.items, this.types.names, signal))) return;
    await rows.keys.read(list.items, signal);
    list.redraw();
  }

  /** Whether the view has no rows, since all_data covers only one type. */
  get #lacksType() {
    return this.view.all_data && !this.view.type;
  }

  #countRows() {
    if (this.#lacksType) {
      const clear = () => fill(this.total);
      this.totalLoader.run(async () => {}, clear, clear); // it also ends a count that still runs
      return;
    }
    const load = async (/** @type {AbortSignal} */ signal) => {
      if (Object.keys(unfiltered).some(param)) return this.counter({}, signal);
      await this.types.loaded;
      return this.types.countOf(this.view.type) ?? this.counter({}, signal);
    };
    this.totalLoader.run(load, (counted) => {
      const gaps = gapsOf(counted).join(" ");
      fill(this.total, h("span", { title: gaps || undefined }, gaps && "at least ", count(counted.count, "object")));
      this.selection?.setTotal(gaps ? Infinity : counted.count);
    }, () => fill(this.total)); // the table shows what is wrong with the view
  }

  /** @param {string[]} keys */
  #choose(keys) {
    const before = this.rows.expand;
    keepColumns(keys);
    this.rows.arrange();
    this.list.redraw();
    this.#nameKeys();
    if (this.rows.expand !== before) this.list.reload({ quiet: true, place: this.list.place() });
  }

  async #toggleChart() {
    const group = param("group") ? "" : (await import("./bars.js")).firstGrouping(this.rows);
    update({ group, sum: "" });
    this.#drawChart();
  }

  async #drawChart() {
    this.#chartButton.ariaPressed = String(!!param("group"));
    this.#chartSlot.hidden = !param("group");
    if (!param("group")) {
      this.#chart = undefined;
      fill(this.#chartSlot);
    } else if (this.#chart) {
      this.#chart.reload();
    } else {
      const { barChart } = await import("./bars.js");
      const chart = barChart(this.rows, this.counter, (condition) => this.#narrow(condition), this.screen.signal);
      this.#chart = chart;
      fill(this.#chartSlot, chart.element);
      await chart.loaded;
      this.#chartSlot.style.minHeight = "";
    }
  }

  /**
   * Returns a page. A wrong filter gives an empty one, and a message that marks the mistake.
   * @param {string} cursor
   * @param {AbortSignal} signal
   * @returns {Promise<Page<StoredObject>>}
   */
  async #load(cursor, signal) {
    if (this.#lacksType) {
      this.#filterInput.setAttribute("aria-invalid", "false");
      fill(this.#mistake);
      fill(this.#notice);
      return { items: [], has_more: false, next_cursor: null };
    }

    try {
      const page = await this.rows.load(cursor, signal);
      const warnings = page.warning || page.findings ? await import("./warnings.js") : undefined;
      signal.throwIfAborted();

      const hidden = [...new Set(page.items.flatMap((o) => o.redacted ?? []))];
      this.#filterInput.setAttribute("aria-invalid", "false");
      if (!cursor) fill(this.#mistake);
      warnings?.addPage(this.#mistake, page);
      if (!cursor) fill(this.#notice, hidden.length > 0 && hiddenPaths(hidden));
      return page;
    } catch (error) {
      const { position, errors } = error instanceof Problem ? error.document : { position: 0, errors: [] };
      if (!position || errors?.[0].parameter !== "filter") throw error;
      this.#filterInput.setAttribute("aria-invalid", "true");
      fill(this.#mistake, h("code", {}, marked(param("filter"), [[position - 1, position]])), h("span", {}, sentence(errors[0].detail)));
      return { items: [], has_more: false, next_cursor: null };
    }
  }

  #whyEmpty() {
    if (this.#lacksType) return "Choose or enter a type to see the objects of all its owners.";
    if (this.#filterInput.getAttribute("aria-invalid") === "true") return "Correct the filter to see objects.";
    if (["owner", ...Object.keys(unfiltered)].some(param)) return "No object matches these filters. Change or clear them.";
    const place = this.view.scope_id || this.view.environment_id ? " here" : "";
    if (this.view.type) return `You can read no object of this type${place}. Create one, or import a file.`;
    if (place) return "You cannot read any object here.";
    const access = holds("cluster.admin", "audit.read")
      && [" ", h("a", { href: href("access") }, "Access"), " shows the objects of other principals."];
    return ["You own no objects, and none are shared with you.", access];
  }
}
