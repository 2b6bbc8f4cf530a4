// Facts: the tables of a run, in one order of time. A fact is known by its place in that order.
//
// A search gives a mask for each kind: true for all of its rows, false for none, or a byte for each row.

const escaped = (text) => text.replace(/[.*+?^${}()|[\]\\/]/g, "\\$&");
// The characters that continue a word of a name, for a character class.
const WORD = "\\p{L}\\p{M}\\p{N}_.\\-";

/** A test for texts that name a machine or a rack, one of its parts, or the rack or the switch of the machine. */
function naming(name, machines) {
  const rack = name.split("/")[0];
  const own = `${escaped(name)}(?![${WORD}])|${escaped(rack)}(?:/(?:switch|uplink))?(?![/${WORD}])`;
  const atWordStart = (choices, flags) => new RegExp(`(?<=^|[^/#${WORD}]|//)(?:${choices})`, flags);
  const pattern = atWordStart(own, "u");
  // Other names may contain this one, as `Row A` contains `A`. They are matched first, and do not count.
  const isOther = (other) => other !== rack && other !== name && !other.startsWith(`${name}/`);
  const names = new Set(machines.flatMap((machine) => [machine, machine.split("/")[0]]));
  const longer = [...names].filter((other) => isOther(other) && pattern.test(other)).sort((one, other) => other.length - one.length);
  const any = atWordStart([...longer.map(escaped), `(${own})`].join("|"), "gu");
  return (text) => pattern.test(text) && [...text.matchAll(any)].some((match) => match[1] !== undefined);
}

function either(one, other) {
  if (one === true || !other) return one;
  if (other === true || !one) return other;
  for (let row = 0; row < one.length; row++) one[row] |= other[row];
  return one;
}

function both(one, other) {
  if (!one || other === true) return one;
  if (!other || one === true) return other;
  for (let row = 0; row < one.length; row++) one[row] &= other[row];
  return one;
}

class Facts {
  constructor(packed, block) {
    this.block = block;
    this.kinds = packed.kinds;
    this.times = block.numbers(packed.times);
    this.kindOf = Uint16Array.from(block.numbers(packed.order));
    this.rowOf = new Uint32Array(this.times.length);
    const seen = new Uint32Array(this.kinds.length);
    for (let fact = 0; fact < this.rowOf.length; fact++) this.rowOf[fact] = seen[this.kindOf[fact]]++;
    for (const kind of this.kinds) {
      kind.part = kind.name.split(".")[0];
      kind.field = new Map(kind.fields.map((field) => [field.name, field]));
    }
  }

  kind(fact) {
    return this.kinds[this.kindOf[fact]];
  }

  isTrouble(fact) {
    return this.block.numbers(this.kind(fact).trouble)[this.rowOf[fact]] === 1;
  }

  /** The name by which `feitian why` knows a fact: its kind, and its row in the table of the results folder. */
  name(fact) {
    const kind = this.kind(fact);
    return `${kind.name}:${this.block.numbers(kind.rows)[this.rowOf[fact]]}`;
  }

  /** The fact with that name; undefined if the page does not have it. */
  named(name) {
    const [kindName, row] = name.split(":");
    return this.find((kind) => kind.name === kindName && this.mask(kind.rows, (one) => one === Number(row)))[0];
  }

  /** The value of a field of a fact; undefined if it has no such field. */
  value(fact, name) {
    const field = this.kind(fact).field.get(name);
    if (!field) return undefined;
    const number = this.block.numbers(field)[this.rowOf[fact]];
    if (field.dictionary) return this.block.dictionary(field)[number];
    return field.bool ? number === 1 : field.before ? Math.max(0, this.times[fact] - number) : number;
  }

  /** The load of which a fact is a request; undefined for other facts. */
  load(fact) {
    const load = this.value(fact, "load") ?? this.value(fact, "owner")?.replace(/-\d+$/, "");
    return this.kind(fact).loads.includes(load) ? load : undefined;
  }

  /** The mask of the rows in which a column has a value that passes a test. */
  mask(column, test) {
    if (!column) return false;
    const passes = column.dictionary && Uint8Array.from(this.block.dictionary(column), test);
    if (passes && !passes.includes(1)) return false;
    const numbers = this.block.numbers(column);
    const mask = new Uint8Array(numbers.length);
    if (passes) for (let row = 0; row < mask.length; row++) mask[row] = passes[numbers[row]];
    else for (let row = 0; row < mask.length; row++) mask[row] = test(numbers[row]);
    return mask;
  }

  /** The mask of the rows in which one of some fields has this value. */
  equal(kind, names, text) {
    const number = { true: 1, false: 0 }[text] ?? (text === "" ? NaN : Number(text));
    const test = (value) => value === text || value === number;
    return names.reduce((mask, name) => either(mask, this.mask(kind.field.get(name), test)), false);
  }

  /** The mask of the rows with a text that passes a test. */
  anyText(kind, test) {
    return kind.fields.reduce((mask, field) => either(mask, field.dictionary ? this.mask(field, test) : false), false);
  }

  troubles(kind) {
    return this.mask(kind.trouble, (one) => one);
  }

  /** The mask of the events: all but samples and requests that succeeded, unless the timeline has them. */
  events(kind) {
    return !kind.isRoutine || either(this.troubles(kind), this.mask(kind.field.get("timeline words"), Boolean));
  }

  /** The mask for a word of a search: `field=value`, a whole number, or a part of a kind or a text. */
  matching(kind, word) {
    const [name, value] = word.split(/=(.*)/);
    if (value !== undefined) return this.equal(kind, [name], value);
    const lower = word.toLowerCase();
    if (kind.name.includes(lower)) return true;
    const inTexts = this.anyText(kind, (text) => text.toLowerCase().includes(lower));
    if (!/^\d+$/.test(word)) return inTexts;
    const wholes = kind.fields.filter((field) => !(field.dictionary || field.float || field.divisor || field.bool));
    return either(inTexts, this.equal(kind, wholes.map((field) => field.name), word));
  }

  /** The facts that `maskOf(kind)` chooses, in order of time. */
  find(maskOf) {
    const masks = this.kinds.map(maskOf);
    const { kindOf, rowOf } = this;
    const found = new Uint32Array(kindOf.length);
    let count = 0;
    for (let fact = 0; fact < kindOf.length; fact++) {
      const mask = masks[kindOf[fact]];
      if (mask === true || (mask && mask[rowOf[fact]])) found[count++] = fact;
    }
    return found.slice(0, count);
  }

  /** How many of some facts had happened at a time. */
  until(found, time) {
    return firstAfter(0, found.length, (place) => this.times[found[place]] > time);
  }
}
