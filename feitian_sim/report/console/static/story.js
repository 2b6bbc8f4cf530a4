// Story: everything that happened to one thing, in order, with the command that traces its cause.
//
// A story is named `sort:name`. Each sort gives its title, its facts, and the option of `feitian why` that asks about it.

const ENTRIES_AT_ONCE = 200;
// So many facts of one kind in a row are folded into one entry. Kinds that are frequent in a story are folded together.
const FOLDED_FROM = 3;
const FREQUENT_FROM = 8;
const quoted = (word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
const halves = (name) => name.split(/ (.*)/);
const PARTITION_FIELDS = ["partition", "first", "second", "merged"];

/** The story that a click on a fact opens. */
function storyOf(facts, fact) {
  const value = (name) => facts.value(fact, name);
  const kind = facts.kind(fact).name;
  if (kind.startsWith("shennong.alarm_")) return `alarm:${value("rule")} ${value("subject")}`;
  if (kind === "faults.started" || kind === "faults.ended") return `fault:${value("kind")} ${value("target")}`;
  return `${facts.load(fact) ? "request" : "fact"}:${facts.name(fact)}`;
}

/** The story of the thing that a field names; undefined if it has none. */
function storyOfField({ facts, places }, fact, name, value) {
  const other = (field) => facts.value(fact, field);
  if (name === "chunk") return value >= 0 ? `chunk:${value}` : undefined;
  if (name === "job" || name === "app") return `job:${value}`;
  if (PARTITION_FIELDS.includes(name) && other("app")) return `partition:${other("app")} ${value}`;
  if (name === "rule" && other("subject")) return `alarm:${value} ${other("subject")}`;
  if ((name === "instance" || name === "database") && typeof value === "string" && !other("table")) return `${name}:${value}`;
  // A machine stands alone, in quotes, or in a part, an address or a process, which may end in the number of its start.
  const named = (typeof value === "string" && value.match(/(?:^|@|\/\/|^"(?=[^"]*"$))([^/@:,|"]+\/[^/@:,|"]+)/)?.[1]) || "";
  const machine = [named, named.replace(/#\d+$/, "")].find((one) => places.has(one));
  return machine && `machine:${machine}`;
}

/** The facts of trouble between two times, but for single requests: what may have to do with something. */
function troubleBetween(facts, from, to) {
  const found = facts.find((kind) => !kind.isRoutine && (kind.name === "faults.ended" || facts.troubles(kind)));
  return found.subarray(facts.until(found, from - 1e-6), facts.until(found, to));
}

const merged = (...lists) => Uint32Array.from(new Set(lists.flatMap((list) => [...list]))).sort();
const faultFacts = (facts, isNamed) => facts.find((kind) => kind.part === "faults" && facts.mask(kind.field.get("target"), isNamed));

function byField(sort, ...fields) {
  return ({ facts }, name) => ({ title: `${sort} ${name}`, found: facts.find((kind) => facts.equal(kind, fields, name)) });
}

/** The story of an event of the timeline: the events at its start and its end, and the trouble and the reruns between. */
function timelineStory(facts, fact) {
  const [start, end] = [facts.times[fact], facts.value(fact, "timeline end")];
  const between = (found, from, to) => found.subarray(facts.until(found, from - 1e-6), facts.until(found, to + 1e-6));
  const events = facts.find((kind) => !kind.isTimeline && facts.events(kind));
  const text = facts.value(fact, "event");
  const own = between(facts.find((kind) => !kind.isTimeline && facts.mask(kind.field.get("timeline words"), (words) => words.endsWith(text))), start, end);
  return {
    title: `Event of the timeline: ${text} (${facts.value(fact, "source")})`,
    found: merged([fact], own, between(events, start, start), between(events, end, end), troubleBetween(facts, start, end)),
    selected: own[0],
    aside: ["With the events at its start and its end, and all trouble while it lasted, whatever its cause."],
  };
}

const SORTS = {
  machine(page, name) {
    const { facts, places, address } = page;
    if (!places.has(name)) return { title: `Machine ${name}`, found: [] };
    const isNamed = naming(name, page.run.machines);
    const all = facts.find((kind) => facts.anyText(kind, isNamed));
    const found = facts.find((kind) => both(facts.anyText(kind, isNamed), facts.events(kind)));
    const click = () => address.set({ machine: name, level: "all", part: "", kind: "", text: "" });
    const rest = element("button", { class: "link", click }, `${counted(all.length - found.length)} samples and requests`);
    return {
      title: `Machine ${name}`,
      found,
      summary: () => machineSummary(page, places.get(name)),
      aside: all.length > found.length ? ["Not shown here: ", rest, "."] : [],
      empty: "Nothing happened to this machine.",
    };
  },

  chunk(page, name) {
    const { facts } = page;
    const { title, found } = byField("Chunk", "chunk")(page, name);
    // A repair begins with a loss, which the master reports for a whole server.
    const queued = Array.from(found, (fact) => facts.value(fact, "queued_s")).filter((time) => time !== undefined);
    const losses = facts
      .find((kind) => kind.name === "pangu.replicas_lost")
      .filter((fact) => queued.some((time) => Math.abs(time - facts.times[fact]) < 1e-5));
    const aside = losses.length ? ["The losses are those that the master noted at the instant at which this chunk was queued for repair."] : [];
    return { title, found: merged(found, losses), option: found.length && `--chunk ${quoted(name)}`, aside };
  },

  job(page, name) {
    const { title, found } = byField("Job", "job", "app")(page, name);
    const isJob = found.some((fact) => page.facts.value(fact, "job") !== undefined);
    return isJob ? { title, found, option: `--job ${quoted(name)}` } : { title: `Application ${name}`, found };
  },

  partition({ facts }, name) {
    const [app, number] = halves(name);
    const maskOf = (kind) => kind.field.has("app") && both(facts.equal(kind, PARTITION_FIELDS, number), facts.equal(kind, ["app"], app));
    return { title: `Partition ${number} of ${app}`, found: facts.find((kind) => !kind.isRoutine && maskOf(kind)) };
  },

  instance: byField("Instance", "instance"),

  database({ facts }, name) {
    return { title: `Database ${name}`, found: facts.find((kind) => both(facts.equal(kind, ["database"], name), facts.events(kind))) };
  },

  alarm({ facts, run }, name) {
    const [rule, subject = ""] = halves(name);
    const own = facts.find((kind) => both(facts.equal(kind, ["rule"], rule), !kind.field.has("subject") || facts.equal(kind, ["subject"], subject)));
    const fired = own.find((fact) => facts.isTrouble(fact));
    const faults = faultFacts(facts, naming(subject.split("@").at(-1).split("/").slice(0, 2).join("/"), run.machines));
    const aside = faults.length ? ["With the faults that affected its subject."] : [];
    return { title: `Alarm ${rule} about ${subject}`, found: fired === undefined ? [] : merged(own, faults), selected: fired, aside };
  },

  fault({ facts, run }, name) {
    const [kindName, target = ""] = halves(name);
    const own = faultFacts(facts, (text) => text === target).filter((fact) => facts.value(fact, "kind") === kindName);
    const windows = run.faults.filter((one) => one[0] === kindName && one[1] === target).slice(0, 20);
    const found = own.length ? merged(own, ...windows.map(([, , start, end]) => troubleBetween(facts, start, end))) : [];
    return { title: `Fault ${name}`, found, aside: ["With all trouble while it lasted, whatever its cause."] };
  },

  request({ facts, run }, name) {
    const fact = facts.named(name);
    if (fact === undefined || !facts.load(fact)) return { title: `Request ${name}`, found: [] };
    const [load, start, end] = [facts.load(fact), facts.value(fact, "start_s"), facts.times[fact]];
    const request = `${load}:${name.split(":")[1]}`;
    const isAlone = facts.kinds.filter((kind) => kind.loads.includes(load)).length === 1;
    const lasting = run.faults.filter((one) => one[2] <= end && one[3] >= start);
    const starts = faultFacts(facts, () => true).filter((one) => lasting.some(([, target, at]) => Math.abs(at - facts.times[one]) < 1e-5 && target === facts.value(one, "target")));
    const outcome = facts.isTrouble(fact) ? `failed: ${facts.value(fact, "error") || "unanswered"}` : "served";
    return {
      title: `Request ${request}`,
      found: merged(starts, troubleBetween(facts, start, end), [fact]),
      started: start,
      selected: fact,
      option: isAlone && `--request ${quoted(request)}`,
      summary: () => [["Outcome", outcome], ["Took", quantity(end - start, "s", 4)]],
      aside: ["With the faults and the trouble of that time. The command shows which of them it met."],
    };
  },

  fact({ facts }, name) {
    const fact = facts.named(name);
    if (fact !== undefined && facts.kind(fact).isTimeline) return timelineStory(facts, fact);
    return { title: `Event ${name}`, found: fact === undefined ? [] : [fact] };
  },
};

function kindCounts(facts, found) {
  const counts = new Map();
  for (const fact of found) counts.set(facts.kind(fact).name, (counts.get(facts.kind(fact).name) ?? 0) + 1);
  return counts;
}

class Story {
  constructor(page) {
    this.page = page;
    page.address.watch(["story", "why"], () => this.isChoosing || this.open());
    page.address.watch(["t"], () => this.showTime());
  }

  open() {
    const { facts, address } = this.page;
    const [sort, name = ""] = address.shown.story.split(/:(.*)/);
    const hadFocus = $("story").contains(document.activeElement);
    this.content = Object.hasOwn(SORTS, sort) ? SORTS[sort](this.page, name) : undefined;
    $("story").hidden = !this.content;
    if (!this.content) return;
    const { title, found, option, aside = [], empty = "This page has no event about it." } = this.content;
    this.summary = element("div");
    this.code = element("code", { id: "why" });
    this.entries = element("ol", { class: "entries" });
    const copy = element("button", { click: () => this.copy(copy) }, "Copy");
    const close = element("button", { title: "Close (Esc)", "aria-label": "Close the story", click: () => address.set({ story: "" }) }, "✕");
    const words = found.length ? aside : [`${empty} `, ...(sort === "machine" ? aside : [])];
    // `feitian why` knows the facts of the run, not the events of its timeline.
    const traceable = found.filter((fact) => !facts.kind(fact).isTimeline);
    $("story").replaceChildren(
      element("div", { class: "bar" }, element("h2", { class: "title grow", title }, title), close),
      this.summary,
      traceable.length ? element("div", { class: "command" }, element("b", {}, "Why?"), this.code, copy) : "",
      element("div", { class: "scroll" }, this.entries, element("p", { class: "aside" }, words)),
    );
    // The first trouble that is not the fault itself is the most informative.
    const isEffect = (fact) => facts.isTrouble(fact) && facts.kind(fact).part !== "faults";
    const named = address.shown.why ? facts.named(address.shown.why) : undefined;
    const chosen = traceable.includes(named) ? named : undefined;
    this.selected = chosen ?? this.content.selected ?? (option ? undefined : (traceable.find(isEffect) ?? traceable.at(-1)));
    if (traceable.length) this.showCommand((chosen === undefined && option) || `--fact ${facts.name(this.selected)}`);
    this.entries.append(...this.entriesOf(this.groups()));
    this.showTime();
    // A long story is opened at the chosen time.
    const scroll = this.entries.parentElement;
    const present = [...this.entries.children].findLast((entry) => entry.time <= this.page.time);
    if (present && present.offsetTop > 0.75 * scroll.clientHeight) scroll.scrollTop = present.offsetTop - scroll.clientHeight / 2;
    if (hadFocus) $("story").focus();
    $("story").scrollIntoView({ block: "nearest" });
  }

  showCommand(option) {
    this.code.textContent = `${this.page.run.why} ${option}`;
  }

  async copy(button) {
    getSelection().selectAllChildren(this.code);
    const isCopied = await navigator.clipboard?.writeText(this.code.textContent).then(() => true, () => false);
    button.textContent = isCopied ? "Copied" : "Press Ctrl+C";
    setTimeout(() => (button.textContent = "Copy"), 1500);
  }

  /** The facts of the story in groups: single ones, and runs of frequent ones. The start of a request is a group of none. */
  groups() {
    const { facts } = this.page;
    const { found, started } = this.content;
    const counts = kindCounts(facts, found);
    // Trouble is folded only with its own kind.
    const family = (fact) => {
      const { name } = facts.kind(fact);
      return facts.isTrouble(fact) ? `trouble ${name}` : counts.get(name) >= FREQUENT_FROM && !/^(hardware|dayu|faults)/.test(name) ? "frequent" : name;
    };
    const runs = [];
    for (const fact of found) {
      const last = runs.at(-1);
      if (last && fact !== this.selected && last[0] !== this.selected && family(last[0]) === family(fact)) last.push(fact);
      else runs.push([fact]);
    }
    const groups = runs.flatMap((run) => (run.length >= FOLDED_FROM ? [run] : run.map((fact) => [fact])));
    if (started !== undefined) groups.splice(firstAfter(0, groups.length, (i) => i === groups.length - 1 || facts.times[groups[i][0]] > started), 0, []);
    return groups;
  }

  /** The entries of the first groups, and a button for more. */
  entriesOf(groups) {
    const entries = groups.slice(0, ENTRIES_AT_ONCE).map((group) => this.entry(group));
    if (groups.length <= ENTRIES_AT_ONCE) return entries;
    const click = () => this.unfold(more, groups.slice(ENTRIES_AT_ONCE));
    const more = element("li", { class: "aside" }, element("button", { class: "link", click }, `${counted(groups.length - ENTRIES_AT_ONCE)} more`));
    return [...entries, more];
  }

  unfold(entry, groups) {
    const entries = this.entriesOf(groups);
    entry.replaceWith(...entries);
    entries[0].querySelector("button").focus({ preventScroll: true });
    this.showTime();
  }

  entry(group) {
    const { page } = this;
    const { facts } = page;
    const [fact] = group;
    const time = group.length ? facts.times[fact] : this.content.started;
    const body = element("div", {}, group.length ? kindOf(facts, fact) : element("span", { class: "kind" }, "The request begins"));
    const when = element("button", { class: "link time", title: "Go to this time", click: () => page.goTo(time) }, clock(time, 3));
    const entry = element("li", { class: "entry" }, when, body);
    entry.time = time;
    entry.classList.toggle("trouble", group.length > 0 && facts.isTrouble(fact));
    entry.classList.toggle("selected", group.includes(this.selected));
    if (group.length > 1) {
      const click = () => this.unfold(entry, group.map((one) => [one]));
      const counts = [...kindCounts(facts, group)].map(([name, count]) => `${counted(count)} × ${name}`).join(", ");
      const until = facts.times[group.at(-1)] - time >= 0.001 ? `until ${clock(facts.times[group.at(-1)], 3)}, ` : "";
      body.firstChild.textContent = counts;
      body.firstChild.classList.add("folded");
      body.append(" ", element("span", { class: "soft" }, until), element("button", { class: "link", click }, "show each"));
    } else if (group.length) {
      const click = () => {
        this.entries.querySelector(".selected")?.classList.remove("selected");
        entry.classList.add("selected");
        this.showCommand(`--fact ${facts.name((this.selected = fact))}`);
        this.isChoosing = true;
        page.address.set({ why: facts.name(fact) });
        this.isChoosing = false;
      };
      if (!facts.kind(fact).isTimeline) body.append(element("button", { class: "link why", title: "Show the command for this event", click }, "why?"));
      body.append(fieldsOf(page, fact));
    }
    return entry;
  }

  showTime() {
    if (!this.content) return;
    if (this.content.summary) this.summary.replaceChildren(summary(this.content.summary(), "inline"));
    for (const entry of this.entries.children) entry.classList.toggle("later", entry.time > this.page.time);
  }
}
