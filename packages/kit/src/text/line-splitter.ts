// Lines of bytes that come in pieces. Each byte is looked at once, however many pieces a line takes, and of an
// endless line only the beginning is held.
import { StringDecoder } from 'node:string_decoder';

export type SplitLine = {
  readonly text: string;
  /** Its length in the file, with its end. */
  readonly bytes: number;
};

/** A longer line ends with a mark that says how much is missing. */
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

  /** The lines that end in this piece. Its memory may be used again. */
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
    // A copy, since it outlives the piece.
    if (from < piece.length) this.#hold(Buffer.from(piece.subarray(from)));
    return lines;
  }

  /** The line that has begun; what follows is another one. */
  rest(): string {
    const [only, ...more] = this.#parts;
    const held = only === undefined || more.length > 0 ? Buffer.concat(this.#parts) : only;
    const missing = this.#bytes - this.#held;
    this.#parts = [];
    this.#held = 0;
    this.#bytes = 0;
    if (missing === 0) return held.toString('utf8');
    // Without half a character at its end.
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
