// Address: what the page shows, kept behind the # of its address, so that a view can be shared.

// `event` is the fact that is chosen in the list, and `why` the one that is chosen in the story.
const DEFAULTS = { t: "", view: "", choice: "", level: "", part: "", kind: "", machine: "", text: "", event: "", story: "", why: "", zoom: "", theme: "" };
// Browsers refuse to change an address hundreds of times in a few seconds.
const WRITE_EVERY_MS = 400;

class Address {
  constructor() {
    this.shown = this.read();
    this.listeners = [];
    addEventListener("hashchange", () => this.apply(this.read()));
  }

  read() {
    const given = new URLSearchParams(location.hash.slice(1));
    return Object.fromEntries(Object.keys(DEFAULTS).map((key) => [key, given.get(key) ?? ""]));
  }

  /** Call `listener` now, and after each change of one of the keys. */
  watch(keys, listener) {
    this.listeners.push([keys, listener]);
    listener();
  }

  /** Change some keys. A new story is a new entry of the history, so that the browser's Back leaves it. */
  set(changes) {
    const isNewStory = "story" in changes && changes.story !== this.shown.story;
    if (isNewStory) this.write();
    this.apply(isNewStory ? { why: "", ...changes } : changes);
    if (isNewStory) history.pushState(null, "", this.text());
    else this.timer ??= setTimeout(() => this.write(), WRITE_EVERY_MS);
  }

  apply(changes) {
    const changed = Object.keys(changes).filter((key) => String(changes[key]) !== this.shown[key]);
    for (const key of changed) this.shown[key] = String(changes[key]);
    for (const [keys, listener] of this.listeners) if (keys.some((key) => changed.includes(key))) listener();
  }

  write() {
    clearTimeout(this.timer);
    this.timer = undefined;
    history.replaceState(null, "", this.text());
  }

  text() {
    const given = new URLSearchParams(Object.entries(this.shown).filter(([, value]) => value !== ""));
    return `#${given.toString().replaceAll("%2F", "/").replaceAll("%3A", ":")}`;
  }
}
