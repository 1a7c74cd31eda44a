// The output of a command: its last lines are kept with their times, and all goes on to where it would go.
import { Writable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { stripVTControlCharacters } from 'node:util';
import type { Ends } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import type { Said } from '@corral/search';

/** One that never ends its lines fills no memory. */
const lengthMax = 2_000;

type Filter = (line: string) => boolean;

const everything: Filter = () => true;

export class RecordedOutput {
  readonly ends: Ends;
  readonly #linesMax: number;
  #lines: Said[] = [];

  /** Without `stdio` it is only kept. `stdoutFilter` sees each line of stdout as it comes. */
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

  /** Takes lines without an end, too. */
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
    // As it is on a screen in the end: a bar of progress is written again and again on one line.
    const text = stripVTControlCharacters(written).trimEnd().replace(/^.*\r/s, '');
    if (text === '' || !keeps(text)) return;
    this.#lines.push({ at, text });
    if (this.#lines.length > this.#linesMax) this.#lines.shift();
  }
}
