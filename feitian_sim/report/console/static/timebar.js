// Time bar: the slider with the faults above it, and play.

// Faults that would cover each other are drawn as one mark.
const MARK_PIXELS = 3;
const CHARACTER_PIXELS = 6;

/** The faults of a mark by name, such as "machine-loss r7/m0, r6/m1", and in short, such as "2 machine-loss faults". */
function nameFaults(faults) {
  const kinds = [...new Set(faults.map(([kind]) => kind))];
  const listTargets = (kind) => faults.filter(([own]) => own === kind).map(([, target]) => target).join(", ");
  const full = kinds.map((kind) => `${kind} ${listTargets(kind)}`).join("; ");
  const roleName = faults[0][4];
  if (faults.length === 1 && roleName) return { full: `${roleName} (${faults[0][1]})`, short: roleName };
  if (faults.length === 1) return { full, short: kinds[0] };
  return { full, short: plural(faults.length, kinds.length === 1 ? `${kinds[0]} fault` : "fault") };
}

class Timebar {
  constructor(page) {
    this.page = page;
    const { run, address } = page;
    this.step = timeStep(run.duration / 800);
    // The slider must not move when the time gets more digits.
    $("now").style.minWidth = `${Math.max(clock(run.duration, run.duration > 86400 ? 0 : 3).length - 1, 8)}ch`;
    $("slider").max = run.duration;
    $("slider").addEventListener("input", (event) => {
      const time = Number(event.target.value);
      page.goTo(time >= run.duration * 0.9999 ? run.duration : Math.round(time / this.step) * this.step);
    });
    const usual = timeStep(run.duration / 60);
    const speeds = [...new Set([1 / 30, 1 / 6, 1, 4].map((factor) => timeStep(usual * factor)))];
    $("speed").append(...speeds.map((speed) => new Option(speed <= 600 ? `${speed}×` : `${quantity(speed, "s")}/s`, speed, false, speed === usual)));
    $("speed").title = "Simulated time for each second of play";
    $("play").addEventListener("click", () => this.toggle());
    $("fault-before").addEventListener("click", () => this.toFault(-1));
    $("fault-after").addEventListener("click", () => this.toFault(1));
    $("fault-before").disabled = $("fault-after").disabled = !run.faults.length;
    new ResizeObserver(() => this.drawMarks()).observe($("ticks"));
    address.watch(["t"], () => {
      $("slider").value = page.time;
      $("now").textContent = clock(page.time, run.duration > 86400 ? 0 : 3);
      $("slider").setAttribute("aria-valuetext", $("now").textContent);
    });
  }

  drawMarks() {
    const { run } = this.page;
    const width = $("ticks").clientWidth;
    const pixel = (time) => (width * time) / run.duration;
    const step = timeStep(run.duration / Math.max(2, width / 75));
    const ticks = Array.from({ length: Math.floor(run.duration / step + 1e-9) + 1 }, (_, place) => place * step);
    $("ticks").replaceChildren(...ticks.map((time) => element("span", { style: `left: ${pixel(time)}px` }, tickLabel(time, step))));
    const shown = [];
    for (const fault of run.faults) {
      const last = shown.at(-1)?.[0];
      if (!last || pixel(fault[2] - last[2]) >= MARK_PIXELS || pixel(fault[3] - last[3]) >= MARK_PIXELS) shown.push([fault]);
      else shown.at(-1).push(fault);
    }
    const marks = shown.map((faults, place) => {
      const [, , start, end] = faults[0];
      const { full, short } = nameFaults(faults);
      const room = pixel((shown[place + 1]?.[0][2] ?? run.duration) - start) - 6;
      const count = faults.length > 1 ? `${plural(faults.length, "fault")}, ` : "";
      const title = `${count}${shortened(full, 100)}: ${clock(start)}${end > start ? ` to ${clock(end)}` : ""}`;
      const style = `left: ${pixel(start)}px; width: ${pixel(end - start)}px`;
      const words = room > CHARACTER_PIXELS * full.length ? full : short;
      const label = room > 36 && element("span", { style: `max-width: ${room}px` }, words);
      return element("button", { title, "aria-label": title, style, tabindex: -1, click: () => this.page.goTo(start) }, label);
    });
    $("fault-marks").replaceChildren(...marks);
  }

  /** Go to the next start or end of a fault, forwards (1) or backwards (-1). */
  toFault(direction) {
    const { run, time } = this.page;
    const distances = run.faults.flatMap(([, , start, end]) => [start, end]).map((one) => direction * (one - time));
    const nearest = distances.reduce((least, one) => (one > 1e-5 && one < least ? one : least), Infinity);
    if (nearest < Infinity) this.page.goTo(time + direction * nearest);
  }

  toggle() {
    const { page } = this;
    const plays = this.frame === undefined;
    cancelAnimationFrame(this.frame);
    this.frame = undefined;
    $("play").firstChild.className = plays ? "icon pause" : "icon play";
    $("play").setAttribute("aria-label", plays ? "Pause" : "Play");
    if (!plays) return;
    if (page.time >= page.run.duration) page.goTo(0);
    let before;
    const advance = (now) => {
      // A page that was hidden gets no frames, and must not jump when it is seen again.
      page.goTo(page.time + (Math.min(now - (before ?? now), 250) / 1000) * Number($("speed").value));
      before = now;
      if (page.time >= page.run.duration) this.toggle();
      else this.frame = requestAnimationFrame(advance);
    };
    this.frame = requestAnimationFrame(advance);
  }
}
