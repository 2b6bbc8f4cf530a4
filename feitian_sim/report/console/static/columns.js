// Columns: reads the block that packing.py writes. A column is decoded when it is first needed.

class Block {
  static async open(base64) {
    const packed = Uint8Array.fromBase64?.(base64) ?? bytesOf(atob(base64));
    const stream = new Blob([packed]).stream().pipeThrough(new DecompressionStream("deflate"));
    return new Block(new Uint8Array(await new Response(stream).arrayBuffer()));
  }

  constructor(bytes) {
    this.bytes = bytes;
  }

  /** The numbers of a column; for texts, their places among its dictionary. */
  numbers(column) {
    return (column.decoded ??= this.decode(column));
  }

  /** The different texts of a column. */
  dictionary(column) {
    const [at, size] = column.dictionary;
    return (column.parsed ??= JSON.parse(new TextDecoder().decode(this.bytes.subarray(at, at + size))));
  }

  decode({ at, count, planes, base, rising, divisor, float }) {
    const values = new Float64Array(count);
    for (let plane = 0; plane < planes; plane++) {
      const bytes = this.bytes.subarray(at + plane * count);
      const weight = 256 ** plane;
      for (let i = 0; i < count; i++) values[i] += bytes[i] * weight;
    }
    if (rising) for (let i = 0, sum = base; i < count; i++) values[i] = sum += values[i];
    else if (base) for (let i = 0; i < count; i++) values[i] += base;
    if (divisor) for (let i = 0; i < count; i++) values[i] /= divisor;
    if (!float) return values;
    const bits = new Uint32Array(count);
    for (let i = 0; i < count; i++) bits[i] = values[i] * 256;
    return new Float32Array(bits.buffer);
  }
}

function bytesOf(text) {
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}
