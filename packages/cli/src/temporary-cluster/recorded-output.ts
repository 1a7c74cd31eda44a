// Records the last lines of a command's output with timestamps, while passing all of it through.
import { Writable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { stripVTControlCharacters } from 'node:util';
import type { Ends } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import type { Said } from '@corral/search';

/** Lines are truncated, so that output without newlines cannot exhaust memory. */
const lengthMax = 2_000;

type Filter = (line: string) => boolean;

const everything: Filter = () => true;

export class RecordedOutput {
  readonly ends: Ends;
  readonly #linesMax: number;
  #lines: Said[] = [];

  /**
   * Without `stdio`, the output is only recorded. `stdoutFilter` is called for each line of stdout
   * as it arrives.
   */
  constructor(ends?: Ends, linesMax = 40, keepsOfStdout = everything) {
    this.#linesMax = linesMax;
    const [stdout, stderr] = [
      this.#tee(ends?.stdout, keepsOfStdout),
      this.#tee(ends?.stderr, everything),
    ];
    this.ends = { stdin: undefined, ...ends, stdout, stderr };
  }

  /** The last lines, oldest first. */
  get lines(): readonly Said[] {
    return this.#lines;
  }

  /** Flushes any unterminated last lines. */
  finish(): void {
    this.ends.stdout.end();
    this.ends.stderr.end();
  }

  #tee(target: Writable | undefined, keeps: Filter): Writable {
    const decoder = new StringDecoder();
    let begun: Said = { at: 0, text: '' };
    return new Writable({
      write: (chunk: Buffer, _encoding, done) => {
        const at = systemClock.wallTime();
        for (const [i, text] of decoder.write(chunk).split('\n').entries()) {
          if (i > 0) this.#keep(begun, keeps);
          const before = i === 0 && begun.text !== '' ? begun : { at, text: '' };
          begun = { at: before.at, text: `${before.text}${text}`.slice(0, lengthMax) };
        }
        if (target === undefined || target.write(chunk)) done();
        else target.once('drain', done);
      },
      final: (done) => {
        this.#keep(begun, keeps);
        done();
      },
    });
  }

  #keep({ at, text: written }: Said, keeps: Filter): void {
    // Keep only what would remain on a screen, because a progress bar rewrites one line many times.
    const text = stripVTControlCharacters(written).trimEnd().replace(/^.*\r/s, '');
    if (text === '' || !keeps(text)) return;
    this.#lines.push({ at, text });
    if (this.#lines.length > this.#linesMax) this.#lines.shift();
  }
}
