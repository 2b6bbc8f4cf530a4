// List: the facts that pass the filters, around the chosen time. Only the rows that can be seen exist.

const ROW_PIXELS = 24;
// Browsers limit the height of an element. In a longer list a pixel of the scroll bar stands for more.
const LIST_PIXELS_MOST = 8_000_000;
const FILTERS = ["level", "part", "kind", "machine", "text"];
const TYPING_MS = 150;

class FactList {
  constructor(page) {
    this.page = page;
    const { run, facts, address } = page;
    this.visible = 12;
    this.first = 0;
    const parts = [...new Set(facts.kinds.map((kind) => kind.part))];
    $("filter-part").append(new Option("All parts", ""), ...parts.map((part) => new Option(part, part)));
    const racks = new Set(run.machines.map((name) => name.split("/")[0]));
    $("machine-names").append(...[...racks, ...run.machines].map((name) => new Option(name, name)));
    for (const key of FILTERS) {
      const input = $(`filter-${key}`);
      input.addEventListener("input", () => {
        const set = () => address.set({ [key]: input.value, ...(key === "part" && { kind: "" }) });
        clearTimeout(input.timer);
        if (input.tagName === "SELECT") set();
        else input.timer = setTimeout(set, TYPING_MS);
      });
    }
    $("clear").addEventListener("click", () => address.set(Object.fromEntries(FILTERS.map((key) => [key, ""]))));
    this.listen();
    address.watch(["event"], () => (this.chosenFact = address.shown.event ? facts.named(address.shown.event) : undefined));
    address.watch(FILTERS, () => this.filter());
    address.watch(["t", "event"], () => this.follow());
    new ResizeObserver(() => {
      this.visible = Math.max(1, Math.floor($("list").clientHeight / ROW_PIXELS));
      this.stretch();
    }).observe($("list"));
  }

  listen() {
    const list = $("list");
    list.addEventListener("scroll", () => {
      if (Math.abs(list.scrollTop - this.first * this.rowPixels) < 1) return;
      this.first = clamp(Math.round(list.scrollTop / this.rowPixels), 0, this.lastFirst);
      this.draw();
    });
    list.addEventListener("click", (event) => {
      const row = event.target.closest(".row");
      if (row && !event.target.closest("button")) this.choose(Number(row.dataset.place), true);
    });
    list.addEventListener("keydown", (event) => {
      const steps = { ArrowUp: -1, ArrowDown: 1, PageUp: -this.visible, PageDown: this.visible, Enter: 0 }[event.key];
      if (steps === undefined || !this.found.length) return;
      const from = this.isAtChosen ? this.chosen : this.page.facts.until(this.found, this.page.time) - 1;
      this.choose(clamp(from + steps, 0, this.found.length - 1), event.key === "Enter");
      event.preventDefault();
    });
  }

  /** The place of the chosen fact in the list; undefined if none is chosen, or the filters hide it. */
  get chosen() {
    const place = firstAfter(0, this.found.length, (i) => this.found[i] >= this.chosenFact);
    return this.chosenFact !== undefined && this.found[place] === this.chosenFact ? place : undefined;
  }

  get isAtChosen() {
    return this.chosen !== undefined && Math.abs(this.page.facts.times[this.chosenFact] - this.page.time) < 1e-6;
  }

  /** Go to the time of a row, which stays where it is, and perhaps open its story. */
  choose(place, opens) {
    const { facts, address } = this.page;
    const fact = this.found[place];
    this.isChoosing = true;
    this.page.goTo(facts.times[fact]);
    address.set({ event: facts.name(fact) });
    this.isChoosing = false;
    if (opens) address.set({ story: storyOf(facts, fact) });
    this.scrollTo(clamp(this.first, place - this.visible + 1, place));
  }

  filter() {
    const { facts, address } = this.page;
    const { level, part, kind: kindName, machine, text } = address.shown;
    const kinds = facts.kinds.filter((kind) => !part || kind.part === part);
    $("filter-kind").replaceChildren(new Option("All kinds", ""), ...kinds.map((kind) => new Option(`${kind.name} (${counted(kind.rows.count)})`, kind.name)));
    for (const key of FILTERS) if ($(`filter-${key}`).value !== address.shown[key]) $(`filter-${key}`).value = address.shown[key];
    const isNamed = machine.trim() && naming(machine.trim(), this.page.run.machines);
    // Quotes keep a value with spaces in one word: machine="Rack 1/m0".
    const words = (text.match(/(?:"[^"]*"|\S)+/g) ?? []).map((word) => word.replace(/"([^"]*)"/g, "$1"));
    this.found = facts.find((kind) => {
      if ((part && kind.part !== part) || (kindName && kind.name !== kindName)) return false;
      // Who asks for one kind wants to see it, also if it is routine.
      let mask = level === "trouble" ? facts.troubles(kind) : level === "all" || kindName !== "" || facts.events(kind);
      if (mask && isNamed) mask = both(mask, facts.anyText(kind, isNamed));
      for (const word of words) mask &&= both(mask, facts.matching(kind, word));
      return mask;
    });
    $("count").textContent = `${counted(this.found.length)} of ${counted(facts.times.length)}`;
    $("clear").disabled = FILTERS.every((key) => !address.shown[key]);
    this.stretch();
  }

  /** Give the scroll bar the length of the list. */
  stretch() {
    this.lastFirst = Math.max(0, this.found.length - this.visible);
    this.rowPixels = Math.min(ROW_PIXELS, LIST_PIXELS_MOST / Math.max(1, this.lastFirst));
    $("list-space").style.height = `calc(100% + ${Math.ceil(this.lastFirst * this.rowPixels)}px)`;
    this.follow();
  }

  follow() {
    if (this.isChoosing) return;
    // Many facts may have the time of the chosen one.
    const past = this.isAtChosen ? this.chosen + 1 : this.page.facts.until(this.found, this.page.time);
    this.scrollTo(past - Math.ceil(this.visible * 0.6));
  }

  scrollTo(first) {
    this.first = clamp(first, 0, this.lastFirst);
    $("list").scrollTop = this.first * this.rowPixels;
    this.draw();
  }

  draw() {
    const { facts, time, address } = this.page;
    const past = facts.until(this.found, time);
    const rows = Array.from(this.found.subarray(this.first, this.first + this.visible + 1), (fact, offset) => {
      const place = this.first + offset;
      const when = place >= past ? " later" : place === past - 1 ? " last" : "";
      const attributes = { id: `fact-${place}`, class: `row${when}`, role: "option", "aria-selected": place === this.chosen, "data-place": place };
      return element("div", attributes, element("span", { class: "time" }, clock(facts.times[fact], 3)), kindOf(facts, fact), fieldsOf(this.page, fact, -1));
    });
    const hint = address.shown.level === "all" ? "" : " Choose Everything to search samples and requests too.";
    $("rows").replaceChildren(...(rows.length ? rows : [element("p", { class: "soft" }, `No event passes these filters.${hint}`)]));
    $("list").setAttribute("aria-activedescendant", this.chosen === undefined ? "" : `fact-${this.chosen}`);
  }
}

function kindOf(facts, fact) {
  const { name } = facts.kind(fact);
  return element("span", { class: facts.isTrouble(fact) ? "kind bad" : "kind", title: name }, name);
}

/** The fields of a fact in words. A value that has a story is a link to it. */
function fieldsOf(page, fact, tabindex) {
  const { facts, address } = page;
  const fields = facts.kind(fact).fields.flatMap((field) => {
    const value = facts.value(fact, field.name);
    if (value === "" || field.isHidden) return [];
    const [label, text] = fieldWords(field, value);
    const story = storyOfField(page, fact, field.name, value);
    const shown = story ? element("button", { class: "link", tabindex, "data-story": story, click: () => address.set({ story }) }, text) : text;
    return [element("span", { class: "field" }, element("i", {}, `${label} `), shown), " "];
  });
  return element("span", { class: "fields" }, fields);
}

/** The name of a field without its unit, and its value with it. */
function fieldWords(field, value) {
  const [, name, suffix] = field.name.match(/^(.*?)(_bytes_per_s|_bytes|_s)?$/);
  if (typeof value !== "number") return [field.name, shortened(String(value), 160)];
  if (field.before) return [name, clock(value, 3)];
  if (suffix) return [name, quantity(value, { _s: "s", _bytes: "B", _bytes_per_s: "B/s" }[suffix], 4)];
  return [name, field.float ? rounded(value, 4) : String(value)];
}
