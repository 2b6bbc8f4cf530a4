// Gate: Dayu's part of the page. It asks its server for the run, shows the rollout, and sends the operator's answers.
//
// The token goes with each request as a header. It is no cookie, which other servers on this computer would get too.

const POLL_MS = 1000;
const ANSWER_LABELS = { go: "Continue", pause: "Pause", rollback: "Roll back", stop: "Stop here" };

/** The server's answer as `{status, body}`; status 0 if the server is gone. */
async function askServer(path, sent) {
  const headers = { Authorization: `Bearer ${encodeURIComponent(sessionStorage.token)}`, "Content-Type": "application/json" };
  try {
    const response = await fetch(path, sent ? { method: "POST", headers, body: JSON.stringify(sent) } : { headers });
    return { status: response.status, body: await response.json() };
  } catch {
    return { status: 0, body: { error: "The server does not answer. All answers are kept. Start it again." } };
  }
}

/** The document of the run from the server, as soon as the operator has given the right token. */
async function servedDocument() {
  let words = "Enter the token that feitian dayu serve has printed.";
  for (;;) {
    if (sessionStorage.token) {
      $("cover-text").textContent = "Opening the rollout…";
      const { status, body } = await askServer("run");
      if (status === 200) return body;
      if (status !== 401) throw new Error(body.error);
      words = body.error;
    }
    $("cover-text").textContent = words;
    $("token-form").hidden = false;
    $("token").select();
    await new Promise((resolve) => ($("token-form").onsubmit = (event) => resolve(event.preventDefault())));
    sessionStorage.token = $("token").value.trim();
    $("token-form").hidden = true;
  }
}

class Gate {
  constructor(page) {
    this.page = page;
    const { rollout } = page.run;
    this.message = element("p", { class: "note", role: "alert" });
    this.progress = element("progress", { hidden: "", "aria-label": "The run is repeated up to the next gate" });
    this.buttons = rollout.offers.map(({ answer, rejection_reason }) => {
      const attributes = { class: answer === "go" && !rollout.found ? "primary" : "", title: rejection_reason, click: () => (answer === "rollback" ? this.confirmation.showModal() : this.answer(answer)) };
      return element("button", attributes, ANSWER_LABELS[answer]);
    });
    this.confirmation = this.buildConfirmation();
    const plan = element("div", { class: "scroll", tabindex: 0 }, this.plan());
    $("gate").append(
      element("div", { class: "bar" }, element("h2", { class: "title grow", title: rollout.title }, rollout.title), element("span", { id: "outcome", class: `badge ${rollout.tone}` }, rollout.outcome)),
      summary(rollout.summary.map(([term, what]) => [term, term === "Found" && rollout.found ? [element("b", { class: "bad" }, `▲ ${what}`)] : what])),
      element("div", { class: "bar answers" }, this.buttons, this.progress),
      this.message,
      plan,
      this.confirmation,
    );
    $("gate").hidden = false;
    this.showWork(null);
    plan.scrollTop = (plan.querySelector(".open")?.offsetTop ?? 0) - plan.clientHeight / 2;
    this.poll();
  }

  /** The dialog that Roll back opens. Cancel has the focus, so that a second Enter changes nothing. */
  buildConfirmation() {
    // The page's keys do not act behind the dialog.
    const attributes = { id: "confirmation", class: "card", "aria-labelledby": "confirmation-title", keydown: (event) => event.stopPropagation() };
    return element(
      "dialog",
      attributes,
      element("h2", { id: "confirmation-title" }, "Roll back?"),
      element("p", {}, `${this.page.run.rollout.title}. The upgraded machines return to their previous versions. This answer cannot be withdrawn.`),
      element("form", { method: "dialog" }, element("button", { autofocus: "" }, "Cancel"), " ", element("button", { class: "primary", click: () => this.answer("rollback") }, "Roll back")),
    );
  }

  /** Show the error of a reply, if any, and the command that starts a server that is gone. */
  showError({ status, body }) {
    const command = status === 0 ? [" ", element("code", {}, this.page.run.serve)] : [];
    // The same text is not replaced, so that it stays selected while the page polls.
    const shown = element("p", {}, body.error, command);
    if (shown.textContent !== this.message.textContent) this.message.replaceChildren(...shown.childNodes);
  }

  plan() {
    const row = (tag, cells, attributes) => element("tr", attributes, cells.map((cell) => element(tag, {}, cell)));
    const rows = this.page.run.rollout.steps.map((step, place) => {
      const machines = step.machines.length === 1 ? step.machines[0] : plural(step.count, "machine");
      const started = step.started === null ? "" : element("button", { class: "link", click: () => this.page.goTo(step.started) }, clock(step.started));
      return row("td", [String(place + 1), step.role, step.version, machines, started, step.gate], { class: step.state, title: `${shortened(step.machines.join(" "), 400)}\n${step.found}` });
    });
    return element("table", {}, row("th", ["", "Role", "Version", "Machines", "Started", "Gate"], {}), rows);
  }

  /** Show how far the server is with an answer, from 0 to 1; null while it waits for one. */
  showWork(ratio) {
    this.progress.hidden = ratio === null;
    this.progress.value = ratio ?? 0;
    this.buttons.forEach((button) => (button.disabled = ratio !== null || button.title !== ""));
  }

  async answer(answer) {
    this.isAnswering = true;
    this.showWork(0);
    this.message.textContent = "";
    const { status, body } = await askServer("answer", { answer, digest: this.page.run.digest });
    this.isAnswering = false;
    if (status === 200) return this.reload();
    this.showWork(null);
    this.showError({ status, body });
  }

  /** Poll for changes: the command line may have answered meanwhile. */
  async poll() {
    const { status, body } = await askServer("status");
    if (status === 401 || (status === 200 && body.digest !== this.page.run.digest && body.progress === null)) return this.reload();
    if (status === 200) this.showWork(body.progress ?? (this.isAnswering ? this.progress.value : null));
    if (status !== 200 || this.hadNoServer) this.showError({ status, body });
    this.hadNoServer = status !== 200;
    setTimeout(() => this.poll(), POLL_MS);
  }

  reload() {
    this.page.address.set({ t: "", zoom: "" });
    this.page.address.write();
    location.reload();
  }
}
