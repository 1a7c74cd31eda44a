// Reads standard input from a pipe or a terminal. A command uses one reader for all its prompts, so
// that input typed ahead is not lost. The terminal's line editing stays enabled.
import { spawnSync } from 'node:child_process';
import { describeLimit, decodeRawText } from '@corral/kit';
import { inputBytesMax } from './io.js';
import { exitBySignal } from './process-io.js';

export class StandardInput {
  #chunks: AsyncIterator<Buffer> | undefined;
  /** Input that has arrived but was not consumed yet, with one character per byte. */
  #buffered = '';
  #isEchoOff = false;

  /** On a terminal, Ctrl-D ends the input. */
  async readAll(): Promise<string> {
    const chunks: Buffer[] = [Buffer.from(this.#buffered, 'latin1')];
    let size = this.#buffered.length;
    this.#buffered = '';
    for (
      let chunk = await this.#readChunk();
      chunk !== undefined;
      chunk = await this.#readChunk()
    ) {
      size += chunk.length;
      if (size > inputBytesMax) throw tooLargeError('standard input');
      chunks.push(chunk);
    }
    return decodeRawText(Buffer.concat(chunks));
  }

  /**
   * Yields lines as they arrive, with one character per byte and without newlines. An unterminated
   * last line is dropped.
   */
  async *lines(): AsyncGenerator<string, void, undefined> {
    while (await this.#waitForLine()) yield this.#takeLine();
  }

  /** Reads the next line without its newline, or the remaining input if no newline follows. */
  async readLine(): Promise<string> {
    await this.#waitForLine();
    return decodeRawText(Buffer.from(this.#takeLine(), 'latin1'));
  }

  /** Reads a line without echoing it, and trims surrounding whitespace. */
  async readPassword(prompt: string): Promise<string> {
    this.#setEchoOff(true);
    process.stdout.write(prompt);
    try {
      return (await this.readLine()).trim();
    } finally {
      this.#setEchoOff(false);
      process.stdout.write('\n');
    }
  }

  /** Releases standard input, which would keep the process alive as long as more input can arrive. */
  close(): void {
    if (this.#chunks !== undefined) process.stdin.destroy();
  }

  async #waitForLine(): Promise<boolean> {
    // Only new input is searched, so that a long line takes linear time.
    let lineEnd = this.#buffered.indexOf('\n');
    while (lineEnd < 0 && this.#buffered.length <= inputBytesMax) {
      const chunk = await this.#readChunk();
      if (chunk === undefined) return false;
      const newlineIndex = chunk.indexOf('\n');
      if (newlineIndex >= 0) lineEnd = this.#buffered.length + newlineIndex;
      this.#buffered += chunk.toString('latin1');
    }
    if (lineEnd < 0 || lineEnd > inputBytesMax) throw tooLargeError('a line of standard input');
    return true;
  }

  #takeLine(): string {
    const [line = ''] = this.#buffered.split('\n', 1);
    this.#buffered = this.#buffered.slice(line.length + 1);
    return line;
  }

  /**
   * Reads the next chunk. If a termination signal arrives meanwhile, restores the terminal's echo
   * and exits, because nothing else would interrupt the wait for user input.
   */
  async #readChunk(): Promise<Buffer | undefined> {
    const onSignal = (signal: NodeJS.Signals): void => {
      if (this.#isEchoOff) process.stdout.write('\n');
      this.#setEchoOff(false);
      exitBySignal(signal);
    };
    const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
    for (const signal of signals) process.on(signal, onSignal);
    try {
      this.#chunks ??= process.stdin[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
      const result = await this.#chunks.next();
      return result.done === true ? undefined : result.value;
    } finally {
      for (const signal of signals) process.off(signal, onSignal);
    }
  }

  #setEchoOff(isEchoOff: boolean): void {
    if (!process.stdin.isTTY || isEchoOff === this.#isEchoOff) return;
    const stdio = ['inherit', 'ignore', 'ignore'] as const;
    const { status } = spawnSync('stty', [isEchoOff ? '-echo' : 'echo'], { stdio: [...stdio] });
    if (isEchoOff && status !== 0) {
      throw new Error('cannot hide the password on this terminal: "stty -echo" failed');
    }
    this.#isEchoOff = isEchoOff;
  }
}

function tooLargeError(subject: string): Error {
  return new Error(`${subject} is larger than the limit of ${describeLimit(inputBytesMax)}`);
}
