// Racks: the data centre, with each machine coloured by the chosen view at the chosen time.

const UNKNOWN = -1;
const SHADES = 7;
// A role with so few processes is one of masters, whose machines get a mark.
const MASTERS_MOST = 7;
// Pixels, as in the style sheet: around the machines of a rack, and between racks.
const RACK_FRAME = { width: 8, height: 22, gap: 6 };

/** The value of a machine in a choice of a view at a time. */
function valueAt(block, choice, place, time) {
  choice.columns ??= ["places", "instants", "which", "values"].map((key) => block.numbers(choice[key]));
  const [places, instants, which, values] = choice.columns;
  const after = firstAfter(0, places.length, (i) => places[i] > place || (places[i] === place && instants[which[i]] > time));
  return after && places[after - 1] === place ? values[after - 1] : UNKNOWN;
}

/** The value of a view in words. */
function valueText(view, value) {
  if (value === UNKNOWN) return "";
  if (view.categories.length) return view.categories[value].label;
  return view.unit === "%" ? `${rounded(value / 100)} %` : `${counted(value)} ${view.unit}`;
}

/** The name of each leader and primary with its machine at a time, which is empty while there is none. */
function leadersAt(run, time) {
  return run.leaders.map(({ name, changes }) => {
    const count = firstAfter(0, changes.length, (i) => changes[i][0] > time);
    return { name, machine: changes[count - 1]?.[1] ?? "" };
  });
}

/** The size of machines at which all racks fill a floor best. Machines are between one and six times as wide as high. */
function bestLayout(racks, perRack, floorWidth, floorHeight) {
  let best = { area: 0, rows: Math.ceil(Math.sqrt(perRack)), width: 6, height: 6, gap: 1 };
  for (let columns = 1; columns <= Math.ceil(Math.sqrt(perRack)); columns++) {
    const rows = Math.ceil(perRack / columns);
    for (let lines = 1; lines <= racks; lines++) {
      const across = Math.ceil(racks / lines);
      const wide = ((floorWidth + RACK_FRAME.gap) / across - RACK_FRAME.gap - RACK_FRAME.width) / columns;
      const high = ((floorHeight + RACK_FRAME.gap) / lines - RACK_FRAME.gap - RACK_FRAME.height) / rows;
      const gap = high >= 18 ? 2 : 1;
      const height = Math.floor(Math.min(high - gap, wide - gap, 30));
      const width = Math.floor(Math.min(wide - gap, 6 * height, 120));
      // A rack of one column looks like a rack, and has room for names.
      const area = width * height * (columns === 1 && height >= 11 ? 1.6 : 1);
      if (height >= 4 && area > best.area) best = { area, rows, width, height, gap };
    }
  }
  return best;
}

class Racks {
  constructor(page) {
    this.page = page;
    const { run, address } = page;
    this.current = 0;
    this.byRack = new Map();
    const masters = new Set(Object.values(run.roles).filter(isOfMasters(run)).flat());
    this.hasMasters = masters.size > 0;
    this.cells = run.machines.map((name, place) => {
      const [rack, short] = name.split("/");
      if (!this.byRack.has(rack)) this.byRack.set(rack, []);
      this.byRack.get(rack).push(place);
      const kind = masters.has(place) ? "machine master" : "machine";
      return element("div", { id: `machine-${place}`, class: kind, role: "option", "aria-label": name, "data-name": short });
    });
    // The frame of its zone for each rack; the rack of the clients is in none.
    const frames = new Map();
    for (const [zone, racks] of run.zones) {
      const frame = element("div", { class: "zone", role: "group", "aria-label": `Zone ${zone}` }, element("b", {}, `Zone ${zone}`));
      $("racks").append(frame);
      for (const rack of racks) frames.set(rack, frame);
    }
    for (const [rack, places] of this.byRack) {
      const slots = element("div", { class: "slots", style: `--count: ${places.length}` }, places.map((place) => this.cells[place]));
      (frames.get(rack) ?? $("racks")).append(element("div", { class: "rack", role: "group", "aria-label": rack }, element("b", {}, rack), slots));
    }
    this.buttons = run.views.map((view, place) => {
      const click = () => address.set({ view: view.id, choice: "" });
      return element("button", { title: `${view.about} (${place + 1})`, click }, view.title);
    });
    $("views").append(...this.buttons);
    $("choice").addEventListener("change", (event) => address.set({ choice: event.target.value }));
    this.listen();
    new ResizeObserver(() => this.layOut()).observe($("floor"));
    address.watch(["view", "choice"], () => this.choose());
    address.watch(["t", "view", "choice"], () => this.colour());
    address.watch(["t"], () => this.showPresent());
    address.watch(["t"], () => this.showLeaders());
    address.watch(["story"], () => this.markChosen());
  }

  listen() {
    const { run, address } = this.page;
    const placeOf = (event) => this.cells.indexOf(event.target);
    const open = () => address.set({ story: `machine:${run.machines[this.current]}` });
    $("racks").addEventListener("click", (event) => {
      if (placeOf(event) < 0) return;
      this.moveTo(placeOf(event));
      open();
    });
    $("racks").addEventListener("pointerover", (event) => this.showTip(placeOf(event)));
    for (const type of ["pointerleave", "blur"]) $("racks").addEventListener(type, () => this.showTip(-1));
    $("racks").addEventListener("focus", () => this.moveTo(this.current));
    $("racks").addEventListener("keydown", (event) => {
      const racks = [...this.byRack.values()];
      const rack = racks.findIndex((places) => places.includes(this.current));
      const beside = (step) => {
        const places = racks[clamp(rack + step, 0, racks.length - 1)];
        return places[Math.min(racks[rack].indexOf(this.current), places.length - 1)];
      };
      const to = { ArrowUp: this.current - 1, ArrowDown: this.current + 1, ArrowLeft: beside(-1), ArrowRight: beside(1) }[event.key];
      if (event.key === "Enter") open();
      else if (to === undefined) return;
      else this.showTip(this.moveTo(clamp(to, 0, this.cells.length - 1)));
      event.preventDefault();
    });
  }

  moveTo(place) {
    this.cells[this.current].classList.remove("current");
    this.cells[place].classList.add("current");
    if ($("racks").matches(":focus-visible")) this.cells[place].scrollIntoView({ block: "nearest" });
    $("racks").setAttribute("aria-activedescendant", this.cells[place].id);
    return (this.current = place);
  }

  layOut() {
    const perRack = Math.max(...[...this.byRack.values()].map((places) => places.length));
    // Zones wrap as a whole and their frames take room, so shrink the machines until all fit.
    const floor = $("floor");
    for (const share of this.page.run.zones.length ? [1, 0.9, 0.8, 0.7, 0.6, 0.5] : [1]) {
      this.resize(perRack, bestLayout(this.byRack.size, perRack, floor.offsetWidth * share, floor.offsetHeight * share));
      if (floor.scrollHeight <= floor.clientHeight) break;
    }
    this.colour();
  }

  resize(perRack, { rows, width, height, gap }) {
    $("racks").style = `--rows: ${rows}; --columns: ${Math.ceil(perRack / rows)}; --width: ${width}px; --height: ${height}px; --gap: ${gap}px`;
    $("racks").className = width >= 44 && height >= 11 ? "named" : height < 7 ? "tiny" : "";
    $("racks").classList.toggle("roomy", width >= 90 && height >= 11);
    this.showsNumbers = width >= 56 && height >= 11;
  }

  choose() {
    const { run, address } = this.page;
    const view = (this.view = run.views.find((one) => one.id === (address.shown.view || run.firstView)) ?? run.views[0]);
    this.choice = view.choices.find((one) => one.label === address.shown.choice) ?? view.choices[0];
    this.buttons.forEach((button, place) => button.setAttribute("aria-pressed", run.views[place] === view));
    $("choice").hidden = view.choices.length < 2;
    $("choice").replaceChildren(...view.choices.map((one) => new Option(one.label, one.label, false, one === this.choice)));
    $("view-note").replaceChildren(...withCode(view.note));
    const swatch = (tone, sign) => element("i", { class: "swatch", "data-tone": tone }, sign);
    this.entries = view.categories.map(({ label, tone, sign }) => element("span", {}, swatch(tone, sign), `${label}:`, element("b")));
    const legend = [...this.entries];
    if (!view.categories.length) {
      const shades = Array.from({ length: SHADES }, (_, shade) => swatch(`s${shade}`));
      legend.push(element("span", { class: "ramp" }, "0 ", shades, ` ${valueText(view, this.choice.maximum)}`));
    }
    if (view.id !== "state") legend.push(element("span", { class: "soft" }, element("i", { class: "swatch down", "data-tone": "neutral" }), "down"));
    if (!view.categories.length) legend.push(element("span", { class: "soft" }, view.about));
    else if (this.hasMasters) legend.push(element("span", { class: "soft" }, element("i", { class: "swatch master", "data-tone": "neutral" }), "runs a master"));
    const clients = run.machines.length - run.servers;
    if (view.categories.length && clients) legend.push(element("span", { class: "soft" }, `not counted: ${plural(clients, "client machine")}`));
    $("legend").replaceChildren(...legend);
  }

  colour() {
    const { block, run, time } = this.page;
    const { view, choice } = this;
    const [state] = run.views;
    const down = state.categories.findIndex((one) => one.label === "down");
    const counts = view.categories.map(() => 0);
    this.cells.forEach((cell, place) => {
      const value = valueAt(block, choice, place, time);
      let tone = "empty";
      let sign = "";
      if (value !== UNKNOWN && counts.length) {
        ({ tone, sign } = view.categories[value]);
        // The machines of clients follow the servers, and are no part of the cluster.
        if (place < run.servers) counts[value]++;
      } else if (value !== UNKNOWN) {
        // Only zero has the faintest shade: one chunk at risk must not look like none.
        tone = `s${Math.ceil(((SHADES - 1) * value) / Math.max(choice.maximum, 1))}`;
        if (this.showsNumbers && value) sign = view.unit === "%" ? `${rounded(value / 100, value < 100 ? 1 : 2)}%` : rounded(value);
      }
      const isDown = view !== state && valueAt(block, state.choices[0], place, time) === down;
      if (cell.isDown !== isDown) cell.classList.toggle("down", (cell.isDown = isDown));
      if (cell.tone !== tone) cell.dataset.tone = cell.tone = tone;
      if (cell.sign !== sign) cell.dataset.sign = cell.sign = sign;
    });
    this.entries.forEach((entry, value) => {
      entry.lastChild.textContent = counted(counts[value]);
      entry.className = counts[value] ? "" : "none";
    });
  }

  /** Mark the machines of the leaders and primaries at the chosen time, and list them. */
  showLeaders() {
    const { run, time, places, address } = this.page;
    const leaders = leadersAt(run, time);
    const key = JSON.stringify(leaders);
    if (key === this.leadersKey) return;
    this.leadersKey = key;
    for (const mark of $("racks").querySelectorAll(".leads")) mark.remove();
    for (const machine of new Set(leaders.map((leader) => leader.machine))) {
      const systems = new Set(leaders.filter((leader) => leader.machine === machine).map(({ name }) => name.split(" ")[0]));
      this.cells[places.get(machine)]?.append(element("i", { class: "leads" }, "★", element("span", {}, ` ${[...systems].join(", ")}`)));
    }
    const entries = leaders.map(({ name, machine }) => {
      const click = () => address.set({ story: `machine:${machine}` });
      const where = machine ? element("button", { class: "link", click }, machine) : element("b", { class: "bad" }, "none");
      return element("span", {}, `★ ${name}: `, where);
    });
    $("leaders").replaceChildren(...entries);
  }

  /** The faults that last and the alarms that fire at the chosen time. */
  showPresent() {
    const { run, time, address } = this.page;
    const faults = run.faults.filter(([, , start, end]) => start <= time && (time < end || time === start || end === run.duration));
    const alarms = run.alarms.filter(([, , start, end]) => start <= time && (end === null || time < end));
    const chips = (found, sort, sign) => [
      ...found.slice(0, 4).map(([what, where, , , roleName]) => {
        const click = () => address.set({ story: `${sort}:${what} ${where}` });
        const label = sort === "fault" && roleName ? `${roleName}:` : what;
        return element("button", { class: `chip ${sort}`, click }, `${sign} ${label} ${shortened(where, 24)}`);
      }),
      ...(found.length > 4 ? [element("span", { class: "soft" }, `and ${plural(found.length - 4, `more ${sort}`)}`)] : []),
    ];
    const key = JSON.stringify([faults.length, alarms.length, faults.slice(0, 4), alarms.slice(0, 4)]);
    if (key === this.presentKey) return;
    this.presentKey = key;
    const words = faults.length + alarms.length ? "Now" : "Now: no active fault or alarm.";
    $("present").replaceChildren(element("span", { class: "soft" }, words), ...chips(faults, "fault", "Fault"), ...chips(alarms, "alarm", "Alarm"));
  }

  markChosen() {
    const { run, address } = this.page;
    this.chosen?.removeAttribute("aria-selected");
    this.chosen = this.cells[run.machines.findIndex((name) => address.shown.story === `machine:${name}`)];
    this.chosen?.setAttribute("aria-selected", true);
  }

  showTip(place) {
    const tip = $("tip");
    tip.hidden = place < 0;
    if (place < 0) return;
    const lines = machineSummary(this.page, place).filter(([, what]) => what);
    tip.textContent = [this.page.run.machines[place], ...lines.map((line) => line.join(": "))].join("\n");
    const cell = this.cells[place].getBoundingClientRect();
    const left = cell.right + 10 + tip.offsetWidth < innerWidth ? cell.right + 10 : cell.left - 10 - tip.offsetWidth;
    tip.style.left = `${Math.max(left, 0)}px`;
    tip.style.top = `${Math.min(cell.top, innerHeight - tip.offsetHeight - 8)}px`;
  }
}

const shortened = (text, most) => (text.length > most ? `${text.slice(0, most - 1)}…` : text);
const isOfMasters = (run) => (places) => places.length <= MASTERS_MOST && places.length < run.machines.length / 2;

/** What all views say of a machine at the chosen time, and its roles. */
function machineSummary({ run, block, time }, place) {
  // A view with a note knows only the start and the end of the run.
  const titleOf = (view) => (view.note && time < run.duration ? `${view.title} at the start` : view.title);
  const values = run.views.map((view) => [titleOf(view), valueText(view, valueAt(block, view.choices[0], place, time))]);
  // Roles that every server has say nothing about this one.
  const roles = Object.keys(run.roles).filter((role) => run.roles[role].length < run.servers && run.roles[role].includes(place));
  const leads = leadersAt(run, time).filter(({ machine }) => machine === run.machines[place]);
  return [...values, ["Now", leads.map(({ name }) => name).join(", ")], ["Special roles", roles.join(", ")]];
}
