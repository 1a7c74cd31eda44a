// Reads standard input, which is a pipe or a terminal. All of a command's reads share one reader,
// so no input that was typed ahead is lost. A terminal keeps its line editing.
import { spawnSync } from 'node:child_process';
import { describeLimit, rawText } from '@corral/kit';
import { inputBytesMax } from './io.js';
import { endBy } from './own-process.js';

export class StandardInput {
  #chunks: AsyncIterator<Buffer> | undefined;
  /** Input that has arrived but was not consumed yet, with one character per byte. */
  #rest = '';
  #isHidden = false;

  /** Reads all remaining input. On a terminal, Ctrl-D ends the input. */
  async whole(): Promise<string> {
    const chunks: Buffer[] = [Buffer.from(this.#rest, 'latin1')];
    let size = this.#rest.length;
    this.#rest = '';
    for (let next = await this.#next(); next !== undefined; next = await this.#next()) {
      size += next.length;
      if (size > inputBytesMax) throw tooLarge('standard input');
      chunks.push(next);
    }
    return rawText(Buffer.concat(chunks));
  }

  /**
   * Yields lines as they arrive, with one character per byte and without newlines. An unterminated
   * last line is dropped.
   */
  async *lines(): AsyncGenerator<string, void, undefined> {
    while (await this.#hasLine()) yield this.#takeLine();
  }

  /** Reads the next line without its newline, or the remaining input if no newline follows. */
  async line(): Promise<string> {
    await this.#hasLine();
    return rawText(Buffer.from(this.#takeLine(), 'latin1'));
  }

  /** Reads a line without echoing it, and trims surrounding whitespace. */
  async password(prompt: string): Promise<string> {
    this.#hide(true);
    process.stdout.write(prompt);
    try {
      return (await this.line()).trim();
    } finally {
      this.#hide(false);
      process.stdout.write('\n');
    }
  }

  /** Releases standard input, which would keep the process alive as long as more input can arrive. */
  close(): void {
    if (this.#chunks !== undefined) process.stdin.destroy();
  }

  async #hasLine(): Promise<boolean> {
    // Only new input is searched, so that a long line takes linear time.
    let end = this.#rest.indexOf('\n');
    while (end < 0 && this.#rest.length <= inputBytesMax) {
      const next = await this.#next();
      if (next === undefined) return false;
      const at = next.indexOf('\n');
      if (at >= 0) end = this.#rest.length + at;
      this.#rest += next.toString('latin1');
    }
    if (end < 0 || end > inputBytesMax) throw tooLarge('a line of standard input');
    return true;
  }

  #takeLine(): string {
    const [line = ''] = this.#rest.split('\n', 1);
    this.#rest = this.#rest.slice(line.length + 1);
    return line;
  }

  /**
   * Reads the next chunk. Handles termination signals meanwhile, because nothing else would end a
   * process that is waiting for user input.
   */
  async #next(): Promise<Buffer | undefined> {
    const end = (signal: NodeJS.Signals): void => {
      if (this.#isHidden) process.stdout.write('\n');
      this.#hide(false);
      endBy(signal);
    };
    const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
    for (const signal of signals) process.on(signal, end);
    try {
      this.#chunks ??= process.stdin[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
      const next = await this.#chunks.next();
      return next.done === true ? undefined : next.value;
    } finally {
      for (const signal of signals) process.off(signal, end);
    }
  }

  #hide(isHidden: boolean): void {
    if (!process.stdin.isTTY || isHidden === this.#isHidden) return;
    const stdio = ['inherit', 'ignore', 'ignore'] as const;
    const { status } = spawnSync('stty', [isHidden ? '-echo' : 'echo'], { stdio: [...stdio] });
    if (isHidden && status !== 0) {
      throw new Error('cannot hide the password on this terminal: "stty -echo" failed');
    }
    this.#isHidden = isHidden;
  }
}

function tooLarge(what: string): Error {
  return new Error(`${what} is larger than the limit of ${describeLimit(inputBytesMax)}`);
}
