// Limits how much of a run's output is kept, without losing the panics that an operator has logged.
import type { OutputLine } from './test-run.js';

/** controller-runtime logs this text when it recovers from a panic. */
export const panicMarker = 'Observed a panic';
/** How many lines a logged panic may take, including its stack trace. */
export const panicLinesMax = 80;

/**
 * Keeps the last `linesMax` lines of a run's output. With `keepsPanics`, it also keeps up to `linesMax` older
 * lines that are part of logged panics.
 */
export class OutputTail {
  readonly #linesMax: number;
  readonly #keepsPanics: boolean;
  readonly #lastLines: OutputLine[] = [];
  readonly #panicLines: OutputLine[] = [];
  #remainingPanicLines = 0;

  constructor(linesMax: number, { keepsPanics }: { readonly keepsPanics: boolean }) {
    this.#linesMax = linesMax;
    this.#keepsPanics = keepsPanics;
  }

  /** The kept lines, oldest first. */
  get lines(): readonly OutputLine[] {
    return [...this.#panicLines, ...this.#lastLines];
  }

  add(line: OutputLine): void {
    const dropped = this.#append(this.#lastLines, line);
    if (dropped === undefined || !this.#keepsPanics) return;
    if (dropped.text.includes(panicMarker)) this.#remainingPanicLines = panicLinesMax;
    if (this.#remainingPanicLines === 0) return;
    this.#remainingPanicLines -= 1;
    this.#append(this.#panicLines, dropped);
  }

  /** Appends `line` to `lines`. If the list then exceeds the limit, removes its oldest line and returns it. */
  #append(lines: OutputLine[], line: OutputLine): OutputLine | undefined {
    return lines.push(line) > this.#linesMax ? lines.shift() : undefined;
  }
}
