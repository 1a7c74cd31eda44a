// Splits a stream of byte chunks into lines. Each byte is scanned once, however many chunks a line
// spans, and only the start of an overlong line is buffered.
import { StringDecoder } from 'node:string_decoder';

export type SplitLine = {
  readonly text: string;
  /** The line's length in the input, including its newline. */
  readonly bytes: number;
};

/**
 * The default limit on a line's length. A longer line is truncated, and ends with a note of how
 * many bytes were omitted.
 */
export const lineBytesMax = 1024 * 1024;
const newline = 10;

export class LineSplitter {
  readonly #bytesMax: number;
  #chunks: Buffer[] = [];
  #bufferedBytes = 0;
  #lineBytes = 0;

  constructor(bytesMax = lineBytesMax) {
    this.#bytesMax = bytesMax;
  }

  /** Returns the lines that end in `chunk`. The caller may reuse the chunk's memory afterwards. */
  push(chunk: Buffer): readonly SplitLine[] {
    const lines: SplitLine[] = [];
    let start = 0;
    for (;;) {
      const end = chunk.indexOf(newline, start);
      if (end === -1) break;
      this.#append(chunk.subarray(start, end));
      lines.push({ bytes: this.#lineBytes + 1, text: this.rest() });
      start = end + 1;
    }
    // Copy the remainder, because it outlives the chunk.
    if (start < chunk.length) this.#append(Buffer.from(chunk.subarray(start)));
    return lines;
  }

  /** Returns the buffered partial line, and starts a new line. */
  rest(): string {
    const [first, ...others] = this.#chunks;
    const buffered = first === undefined || others.length > 0 ? Buffer.concat(this.#chunks) : first;
    const omittedBytes = this.#lineBytes - this.#bufferedBytes;
    this.#chunks = [];
    this.#bufferedBytes = 0;
    this.#lineBytes = 0;
    if (omittedBytes === 0) return buffered.toString('utf8');
    // StringDecoder drops an incomplete character at the end.
    const text = new StringDecoder('utf8').write(buffered);
    return `${text}… (${omittedBytes} more bytes of this line omitted)`;
  }

  #append(chunk: Buffer): void {
    const buffered = chunk.subarray(0, this.#bytesMax - this.#bufferedBytes);
    if (buffered.length > 0) this.#chunks.push(buffered);
    this.#bufferedBytes += buffered.length;
    this.#lineBytes += chunk.length;
  }
}
