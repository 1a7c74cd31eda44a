// Records the last lines of a command's output with timestamps, while passing all of it through.
import { Writable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { stripVTControlCharacters } from 'node:util';
import type { Stdio } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import { OutputTail, keptOutputLines } from '@corral/fault-search';
import type { OutputLine } from '@corral/fault-search';

/** The length at which recorded lines are truncated, so that output without newlines cannot exhaust memory. */
const lineLengthMax = 2_000;

type LineFilter = (line: string) => boolean;

const keepAll: LineFilter = () => true;

/** Creates the recorder for a test command's output. A fault search applies its rules to the recorded lines. */
export function recordTestOutput(stdoutFilter?: LineFilter): RecordedOutput {
  return new RecordedOutput(undefined, keptOutputLines, stdoutFilter, { keepsPanics: true });
}

export class RecordedOutput {
  readonly stdio: Stdio;
  readonly #tail: OutputTail;

  /**
   * Passes the output through to `stdio`, if given. `stdoutFilter` sees each line of stdout as it arrives, and
   * decides whether to record it. With `keepsPanics`, logged panics are kept even if they precede the last
   * `linesMax` lines.
   */
  constructor(stdio?: Stdio, linesMax = 40, stdoutFilter = keepAll, { keepsPanics = false } = {}) {
    this.#tail = new OutputTail(linesMax, { keepsPanics });
    const [stdout, stderr] = [
      this.#tee(stdio?.stdout, stdoutFilter),
      this.#tee(stdio?.stderr, keepAll),
    ];
    this.stdio = { stdin: undefined, ...stdio, stdout, stderr };
  }

  /** The last lines, oldest first. */
  get lines(): readonly OutputLine[] {
    return this.#tail.lines;
  }

  /** Flushes any unterminated last lines. */
  finish(): void {
    this.stdio.stdout.end();
    this.stdio.stderr.end();
  }

  #tee(target: Writable | undefined, filter: LineFilter): Writable {
    const decoder = new StringDecoder();
    let partialLine: OutputLine = { at: 0, text: '' };
    return new Writable({
      write: (chunk: Buffer, _encoding, done) => {
        const time = systemClock.wallTime();
        for (const [i, text] of decoder.write(chunk).split('\n').entries()) {
          if (i > 0) this.#record(partialLine, filter);
          const prefix = i === 0 && partialLine.text !== '' ? partialLine : { at: time, text: '' };
          partialLine = { at: prefix.at, text: `${prefix.text}${text}`.slice(0, lineLengthMax) };
        }
        if (target === undefined || target.write(chunk)) done();
        else target.once('drain', done);
      },
      final: (done) => {
        this.#record(partialLine, filter);
        done();
      },
    });
  }

  #record({ at: time, text: rawText }: OutputLine, filter: LineFilter): void {
    // Keep only what would remain on a screen, because a progress bar rewrites one line many times.
    const text = stripVTControlCharacters(rawText).trimEnd().replace(/^.*\r/s, '');
    if (text === '' || !filter(text)) return;
    this.#tail.add({ at: time, text });
  }
}
