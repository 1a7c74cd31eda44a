// Standard input, a pipe or a terminal: one reader for all that a command asks for, so that nothing is lost which was
// typed ahead. A terminal lets people correct what they type.
import { spawnSync } from 'node:child_process';
import { describeLimit, rawText } from '@corral/kit';
import { inputBytesMax } from './io.js';
import { endBy } from './own-process.js';

export class StandardInput {
  #chunks: AsyncIterator<Buffer> | undefined;
  /** Input that has come and was not asked for yet, with one character for each byte. */
  #rest = '';
  #isHidden = false;

  /** All that is left; from a terminal up to Ctrl-D. */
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

  /** As they come, with one character for each byte; the end of a line is none of it, and what lacks one is no line. */
  async *lines(): AsyncGenerator<string, void, undefined> {
    while (await this.#hasLine()) yield this.#takeLine();
  }

  /** The next line without its end, or what is left. */
  async line(): Promise<string> {
    await this.#hasLine();
    return rawText(Buffer.from(this.#takeLine(), 'latin1'));
  }

  /** A line that the terminal does not show, without blanks around it. */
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

  /** Somebody may still type into it, and that would keep the process. */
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

  /** Nothing else ends a process that waits for a person. */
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
