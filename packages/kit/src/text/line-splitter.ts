// Splits a stream of byte chunks into lines. Each byte is scanned once, however many chunks a line
// spans, and only the start of an overlong line is buffered.
import { StringDecoder } from 'node:string_decoder';

export type SplitLine = {
  readonly text: string;
  /** The line's length in the input, including its newline. */
  readonly bytes: number;
};

/** A longer line is truncated, and ends with a note of how many bytes were omitted. */
export const lineBytesMax = 1024 * 1024;
const newline = 10;

export class LineSplitter {
  readonly #bytesMax: number;
  #parts: Buffer[] = [];
  #held = 0;
  #bytes = 0;

  constructor(bytesMax = lineBytesMax) {
    this.#bytesMax = bytesMax;
  }

  /** Returns the lines that end in `chunk`. The caller may reuse the chunk's memory afterwards. */
  push(piece: Buffer): readonly SplitLine[] {
    const lines: SplitLine[] = [];
    let from = 0;
    for (;;) {
      const end = piece.indexOf(newline, from);
      if (end === -1) break;
      this.#hold(piece.subarray(from, end));
      lines.push({ bytes: this.#bytes + 1, text: this.rest() });
      from = end + 1;
    }
    // Copy the remainder, because it outlives the chunk.
    if (from < piece.length) this.#hold(Buffer.from(piece.subarray(from)));
    return lines;
  }

  /** Returns the buffered partial line, and starts a new line. */
  rest(): string {
    const [only, ...more] = this.#parts;
    const held = only === undefined || more.length > 0 ? Buffer.concat(this.#parts) : only;
    const missing = this.#bytes - this.#held;
    this.#parts = [];
    this.#held = 0;
    this.#bytes = 0;
    if (missing === 0) return held.toString('utf8');
    // StringDecoder drops an incomplete character at the end.
    const text = new StringDecoder('utf8').write(held);
    return `${text}… (${missing} more bytes of this line omitted)`;
  }

  #hold(part: Buffer): void {
    const held = part.subarray(0, this.#bytesMax - this.#held);
    if (held.length > 0) this.#parts.push(held);
    this.#held += held.length;
    this.#bytes += part.length;
  }
}
