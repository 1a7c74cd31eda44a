// Parses the v3 command line as etcdctl does. Flags may appear anywhere, in long (--name) or short
// (-n) form, and "--" ends them. Error messages match the original (Go packages spf13/pflag and
// strconv).
import { parseGoBoolean, parseGoDuration } from '@corral/kit';
import { textOf } from '../command-line/bytes.js';
import { Exit, badArguments } from './exit.js';
import { unquoted } from './go-text.js';

export type FlagKind = 'bool' | 'text' | 'int' | 'duration';

export type Flag = {
  readonly name: string;
  readonly short?: string;
  readonly kind: FlagKind;
  readonly fallback: string;
  readonly usage: string;
};

export function flag(kind: FlagKind, fallback: string, name: string, usage: string): Flag {
  return { kind, fallback, name, usage };
}

export function bool(name: string, usage: string): Flag {
  return flag('bool', 'false', name, usage);
}

export function int(name: string, usage: string): Flag {
  return flag('int', '0', name, usage);
}

export function text(name: string, usage: string, fallback = ''): Flag {
  return flag('text', fallback, name, usage);
}

export class Flags {
  readonly #known: ReadonlyMap<string, Flag>;
  readonly #values = new Map<string, string>();

  constructor(known: readonly Flag[]) {
    this.#known = new Map(known.map((flag) => [flag.name, flag]));
  }

  /** Throws `Exit` if `value` is invalid for the flag. `spelling` is the flag's name for the error message. */
  set(name: string, value: string, as = `--${name}`): void {
    const why = problemOf(this.#flag(name).kind, value);
    if (why !== undefined) throw usage(`invalid argument "${value}" for "${as}" flag: ${why}`);
    this.#values.set(name, value);
  }

  isGiven(name: string): boolean {
    return this.#values.has(name);
  }

  text(name: string): string {
    return this.#values.get(name) ?? this.#flag(name).fallback;
  }

  bool(name: string): boolean {
    return parseGoBoolean(this.text(name)) === true;
  }

  int(name: string): number {
    return Number(this.text(name));
  }

  /** Returns the duration in milliseconds. */
  duration(name: string): number {
    return parseGoDuration(this.text(name)) ?? 0;
  }

  #flag(name: string): Flag {
    const flag = this.#known.get(name);
    if (flag === undefined) throw new Error(`there is no flag ${name}`);
    return flag;
  }
}

export type Parsed = {
  readonly flags: Flags;
  readonly words: readonly string[];
  readonly wordsBeforeDashes: number | undefined;
};

/** Throws `UsageExit` for an unknown flag or an invalid value. */
export function parseWords(given: readonly string[], known: readonly Flag[]): Parsed {
  const flags = new Flags(known);
  const words: string[] = [];
  const left = [...given];
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    if (word === '--')
      return { flags, words: [...words, ...left], wordsBeforeDashes: words.length };
    if (word.startsWith('--')) readLong(word, left, known, flags);
    else if (word.startsWith('-') && word !== '-') readShort(word, left, known, flags);
    else words.push(word);
  }
  return { flags, words, wordsBeforeDashes: undefined };
}

function readLong(word: string, left: string[], known: readonly Flag[], flags: Flags): void {
  const [, name = '', value] = /^--([^=]*)(?:=([^]*))?$/.exec(word) ?? [];
  const flag = known.find((one) => one.name === name);
  if (flag === undefined) throw usage(`unknown flag: --${name}`);
  const given = value ?? (flag.kind === 'bool' ? 'true' : left.shift());
  if (given === undefined) throw usage(`flag needs an argument: --${name}`);
  flags.set(name, given);
}

/** Handles the forms `-i`, `-w json`, `-wjson`, `-w=json` and `-iw json`. */
function readShort(word: string, left: string[], known: readonly Flag[], flags: Flags): void {
  let rest = word.slice(1);
  while (rest !== '') {
    const letter = rest.slice(0, 1);
    const flag = known.find(({ short }) => short === letter);
    if (flag === undefined) throw usage(`unknown shorthand flag: '${letter}' in ${word}`);
    rest = rest.slice(1);
    const as = `-${letter}, --${flag.name}`;
    if (flag.kind === 'bool' && !rest.startsWith('=')) {
      flags.set(flag.name, 'true', as);
      continue;
    }
    const given = rest === '' ? left.shift() : rest.replace(/^=/, '');
    if (given === undefined) throw usage(`flag needs an argument: '${letter}' in ${word}`);
    flags.set(flag.name, given, as);
    return;
  }
}

/** A command-line syntax error, which is printed together with the command's help. */
export class UsageExit extends Exit {}

function usage(message: string): UsageExit {
  return new UsageExit('error', message);
}

function problemOf(kind: FlagKind, value: string): string | undefined {
  switch (kind) {
    case 'text':
      return undefined;
    case 'bool':
      return parseGoBoolean(value) === undefined ? notParsed('ParseBool', value) : undefined;
    case 'int':
      return /^[+-]?\d+$/.test(value) ? undefined : notParsed('ParseInt', value);
    case 'duration':
      if (parseGoDuration(value) !== undefined) return undefined;
      return /^\d+$/.test(value)
        ? `time: missing unit in duration "${value}"`
        : `time: invalid duration "${value}"`;
  }
}

function notParsed(parser: string, value: string): string {
  return `strconv.${parser}: parsing "${value}": invalid syntax`;
}

/** Parses a decimal integer. On failure, throws the `Exit` that `toError` builds from the reason. */
export function decimalOf(word: string, why: (reason: string) => Exit): number {
  if (/^[+-]?\d+$/.test(word)) return Number(word);
  throw why(notParsed('ParseInt', word));
}

/** Parses a hexadecimal lease ID. */
export function leaseIdOf(word: string, what = 'lease ID arg'): bigint {
  const [, sign, digits] = /^([+-]?)([0-9a-f]{1,16})$/i.exec(word) ?? [];
  if (digits === undefined) {
    throw badArguments(`bad ${what} (${notParsed('ParseInt', word)}), expecting ID in Hex`);
  }
  const id = BigInt.asIntN(64, BigInt(`0x${digits}`));
  return sign === '-' ? -id : id;
}

/** Returns `args` if there are exactly `count` of them, and throws `message` otherwise. */
export function exactly(
  words: readonly string[],
  count: number,
  missing: string,
): readonly string[] {
  if (words.length !== count) throw badArguments(missing);
  return words;
}

export function onlyWord(words: readonly string[], missing: string): string {
  return exactly(words, 1, missing)[0] ?? '';
}

/**
 * Parses a hexadecimal member ID. On failure, throws an `Exit` with the message that `formatError`
 * builds from the reason.
 */
export function memberIdOf(
  word: string,
  why = (reason: string): string => `bad member ID arg (${reason}), expecting ID in Hex`,
): bigint {
  if (/^[0-9a-f]{1,16}$/i.test(word)) return BigInt(`0x${word}`);
  throw badArguments(why(notParsed('ParseUint', word)));
}

/**
 * Splits an interactive command line into arguments, as etcdctl does. Double quotes support Go's
 * escapes, and single quotes are literal. `line` is a byte string, and the returned arguments are
 * decoded text.
 */
export function splitLine(line: string): readonly string[] {
  const parts = line.match(/"(?:[^"\\]|\\.)*"|'[^']*'|[^'"\s]\S*[^'"\s]?/g) ?? [];
  return parts.map((part) => {
    if (part.startsWith("'")) return textOf(part.slice(1, -1));
    if (!part.startsWith('"')) return textOf(part);
    const bytes = unquoted(part);
    if (bytes === undefined) throw new Exit('invalidInput', 'invalid syntax');
    return textOf(bytes);
  });
}
