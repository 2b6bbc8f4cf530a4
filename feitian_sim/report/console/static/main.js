// Main: opens the document of the run, joins the parts of the page, and listens to the keyboard.

/** What all parts share: the run, its facts, and the address with the chosen time. */
class Page {
  constructor(run, block, address) {
    Object.assign(this, { run, block, address });
    this.facts = new Facts(run.facts, block);
    this.places = new Map(run.machines.map((name, place) => [name, place]));
  }

  /** The chosen time in seconds. Without one, a run is opened at the chosen event or its first fault that lasts, and a rollout at its end. */
  get time() {
    const { run, address } = this;
    const given = Number.parseFloat(address.shown.t);
    if (Number.isFinite(given)) return clamp(given, 0, run.duration);
    if (address.shown.event) this.firstTime ??= this.facts.times[this.facts.named(address.shown.event)];
    return (this.firstTime ??= run.rollout ? run.duration : inMicroseconds(run.faults.find((one) => one[3] > one[2])?.[2] ?? 0));
  }

  goTo(time) {
    this.address.set({ t: inMicroseconds(clamp(time, 0, this.run.duration)) });
  }
}

const inMicroseconds = (seconds) => Number(seconds.toFixed(6));

function showHeader({ run }) {
  document.title = `${run.name} · Feitian console`;
  $("name").textContent = run.name;
  $("question").textContent = $("question").title = run.question;
  $("origin").textContent = [run.run, `seed ${run.seed}`, `digest ${run.digest.slice(0, 12)}`].filter(Boolean).join(" · ");
  $("notices").append(...run.notices.map((text) => element("p", { class: "note" }, text)));
  if (!run.expectations.length) return;
  const held = run.expectations.filter((one) => one.held).length;
  const isAll = held === run.expectations.length;
  const { runs } = run.expectations[0];
  const over = runs > 1 ? ` over ${plural(runs, "run")}` : "";
  $("verdict").textContent = `${isAll ? "✓" : "✕"} ${held} of ${plural(run.expectations.length, "expectation")} passed${over}`;
  $("verdict").title = run.expectations.map((one) => `${one.held ? "✓" : "✕"} ${one.text}`).join("\n");
  $("verdict").classList.add(isAll ? "good" : "bad");
}

function followTheme(address) {
  const system = matchMedia("(prefers-color-scheme: dark)");
  const show = () => (document.documentElement.dataset.theme = address.shown.theme || (system.matches ? "dark" : "light"));
  address.watch(["theme"], show);
  system.addEventListener("change", () => {
    show();
    dispatchEvent(new Event("systemtheme"));
  });
  $("theme").addEventListener("click", () => address.set({ theme: document.documentElement.dataset.theme === "dark" ? "light" : "dark" }));
}

function listenToKeys(page, timebar, plots) {
  const { run, address } = page;
  const step = (event, direction) => page.goTo(page.time + direction * timebar.step * (event.shiftKey ? 10 : 1));
  const actions = {
    " ": () => timebar.toggle(),
    ArrowLeft: (event) => step(event, -1),
    ArrowRight: (event) => step(event, 1),
    Home: () => page.goTo(0),
    End: () => page.goTo(run.duration),
    "[": () => timebar.toFault(-1),
    "]": () => timebar.toFault(1),
    "+": () => plots.zoomBy(0.5),
    "-": () => plots.zoomBy(2),
    "/": () => $("filter-text").focus(),
    "?": () => $("keys").showModal(),
    m: () => $("racks").focus(),
    f: () => $("list").focus(),
    d: () => $("theme").click(),
    Escape: () => address.set({ story: "" }),
    ...Object.fromEntries(run.views.map((view, place) => [place + 1, () => address.set({ view: view.id, choice: "" })])),
  };
  addEventListener("keydown", (event) => {
    if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey || $("keys").open) return;
    if (event.target.matches("select, input:not([type=range])")) return event.key === "Escape" && event.target.blur();
    const action = actions[event.key] ?? actions[event.key.toLowerCase()];
    if (!action || (event.key === " " && event.target.matches("button"))) return;
    event.preventDefault();
    action(event);
  });
  $("help").addEventListener("click", actions["?"]);
}

async function start() {
  const address = new Address();
  followTheme(address);
  const run = JSON.parse($("document").textContent) ?? (await servedDocument());
  const page = new Page(run, await Block.open(run.block), address);
  $("cover").hidden = true;
  $("console").hidden = false;
  showHeader(page);
  if (run.rollout) new Gate(page);
  // The list comes first: it sets a scroll position, which is cheap while nothing else has changed.
  new FactList(page);
  const timebar = new Timebar(page);
  new Racks(page);
  const plots = new Plots(page);
  addEventListener("systemtheme", () => plots.draw());
  new Story(page);
  listenToKeys(page, timebar, plots);
  await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  performance.mark("drawn");
  document.body.dataset.ready = "";
}

start().catch((error) => {
  $("console").hidden = true;
  $("cover").hidden = false;
  const remedy = $("document").textContent === "null" ? "" : " Write it again with feitian explore, and use a browser of 2023 or later.";
  $("cover-text").textContent = `This page cannot be shown: ${error.message}${remedy}`;
  console.error(error);
});
