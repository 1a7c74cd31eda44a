// Typed access to a unit's options. As in systemd, an invalid value is ignored, so an earlier value
// or the default applies.
import { constants } from 'node:os';
import { parseBoolean, parseTimeSpan } from '../files/unit-file.js';
import type { Assignment, OnIgnored, Unit } from '../files/unit-file.js';

type Key = readonly [section: string, key: string];

export class OptionValues {
  readonly #unit: Unit;
  readonly #onIgnored: OnIgnored;

  constructor(unit: Unit, onIgnored: OnIgnored) {
    this.#unit = unit;
    this.#onIgnored = onIgnored;
  }

  /** Returns a time span in milliseconds. */
  timeSpan(keys: readonly Key[], fallback: number): number {
    return this.#lastValid(keys, parseTimeSpan, 'a time such as 5 or 1min 30s') ?? fallback;
  }

  /**
   * Reads a timeout option in milliseconds, falling back to TimeoutSec=. A value of 0 disables the
   * timeout and is returned as Infinity.
   */
  timeout(key: string, fallback: number): number {
    const keys = [key, 'TimeoutSec'].map((name): Key => ['Service', name]);
    const value = this.timeSpan(keys, fallback);
    return value === 0 ? Infinity : value;
  }

  count(keys: readonly Key[], fallback: number): number {
    const parse = (text: string): number | undefined =>
      /^\d+$/.test(text) ? Number(text) : undefined;
    return this.#lastValid(keys, parse, 'a number') ?? fallback;
  }

  boolean(key: string, fallback: boolean, section = 'Service'): boolean {
    return this.#lastValid([[section, key]], parseBoolean, 'yes or no') ?? fallback;
  }

  oneOf<T extends string>(key: string, choices: readonly T[], fallback: T): T {
    const parse = (text: string): T | undefined => choices.find((choice) => choice === text);
    return this.#lastValid([['Service', key]], parse, choices.join(', ')) ?? fallback;
  }

  signal(key: string, fallback: NodeJS.Signals): NodeJS.Signals {
    return this.#lastValid([['Service', key]], parseSignal, 'a signal such as SIGTERM') ?? fallback;
  }

  /** Returns an integer between `min` and `max`, inclusive. */
  integer(key: string, min: number, max: number): number | undefined {
    const parse = (text: string): number | undefined => {
      const number = /^[+-]?\d+$/.test(text) ? Number(text) : NaN;
      return number >= min && number <= max ? number : undefined;
    };
    return this.parseWith(key, parse, `a number from ${min} to ${max}`);
  }

  parseWith<T>(
    key: string,
    parse: (text: string) => T | undefined,
    expected: string,
  ): T | undefined {
    return this.#lastValid([['Service', key]], parse, expected);
  }

  /** Reports a warning about the option's last assignment, if it is set. */
  warn(key: string, message: string): void {
    const assignment = this.#unit.list('Service', key).at(-1);
    if (assignment !== undefined)
      this.#onIgnored(
        `${assignment.file}:${assignment.line}: ${key}=${assignment.value} ${message}`,
      );
  }

  mode(key: string, section = 'Service'): number | undefined {
    const parse = (text: string): number | undefined =>
      /^[0-7]{1,4}$/.test(text) ? parseInt(text, 8) : undefined;
    return this.#lastValid([[section, key]], parse, 'an octal number such as 0022');
  }

  /** Returns all values for which `check` does not throw, and reports the others as ignored. */
  list(key: string, check: (text: string) => unknown): readonly string[] {
    return this.#unit.list('Service', key).flatMap((assignment) => {
      try {
        check(assignment.value);
        return [assignment.value];
      } catch (error) {
        this.#reportIgnored(assignment, `${key}= is ignored: ${(error as Error).message}`);
        return [];
      }
    });
  }

  /**
   * Tries `keys` in order, and returns the first valid value found. Within a key, later assignments
   * take precedence.
   */
  #lastValid<T>(
    keys: readonly Key[],
    parse: (text: string) => T | undefined,
    expected: string,
  ): T | undefined {
    for (const [section, key] of keys) {
      for (const assignment of [...this.#unit.list(section, key)].reverse()) {
        const parsed = parse(assignment.value);
        if (parsed !== undefined) return parsed;
        this.#reportIgnored(
          assignment,
          `${key}=${assignment.value} is ignored: expected ${expected}`,
        );
      }
    }
    return undefined;
  }

  #reportIgnored({ file, line, key }: Assignment, message: string): void {
    this.#onIgnored(`${file}:${line}: ${message}`, { line, message, key });
  }
}

function parseSignal(text: string): NodeJS.Signals | undefined {
  const name = text.startsWith('SIG') ? text : `SIG${text}`;
  const entry = Object.entries(constants.signals).find(
    ([signal, number]) => signal === name || String(number) === text,
  );
  return entry?.[0] as NodeJS.Signals | undefined;
}
