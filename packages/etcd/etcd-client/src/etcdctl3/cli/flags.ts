// Parses the v3 command line as etcdctl does. Flags may appear anywhere, in long (--name) or short
// (-n) form, and "--" ends them. Error messages match the original (Go packages spf13/pflag and
// strconv).
import { parseGoBoolean, parseGoDuration } from '@corral/kit';
import { fromByteString } from '../../command-line/bytes.js';
import { ExitError, badArguments } from './exit-error.js';
import { unquote } from '../go-format/go-text.js';

type FlagKind = 'bool' | 'text' | 'int' | 'duration';

export type Flag = {
  readonly name: string;
  readonly short?: string;
  readonly kind: FlagKind;
  readonly defaultValue: string;
  readonly usage: string;
};

export function flag(kind: FlagKind, defaultValue: string, name: string, usage: string): Flag {
  return { kind, defaultValue, name, usage };
}

export function bool(name: string, usage: string): Flag {
  return flag('bool', 'false', name, usage);
}

export function int(name: string, usage: string): Flag {
  return flag('int', '0', name, usage);
}

export function text(name: string, usage: string, defaultValue = ''): Flag {
  return flag('text', defaultValue, name, usage);
}

export class Flags {
  readonly #definitions: ReadonlyMap<string, Flag>;
  readonly #values = new Map<string, string>();

  constructor(definitions: readonly Flag[]) {
    this.#definitions = new Map(definitions.map((flag) => [flag.name, flag]));
  }

  /**
   * Sets a flag, or throws `UsageError` if `value` is invalid. `spelling` is how the error message
   * names the flag.
   */
  set(name: string, value: string, spelling = `--${name}`): void {
    const problem = validateValue(this.#flag(name).kind, value);
    if (problem !== undefined)
      throw usageError(`invalid argument "${value}" for "${spelling}" flag: ${problem}`);
    this.#values.set(name, value);
  }

  isGiven(name: string): boolean {
    return this.#values.has(name);
  }

  text(name: string): string {
    return this.#values.get(name) ?? this.#flag(name).defaultValue;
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
    const flag = this.#definitions.get(name);
    if (flag === undefined) throw new Error(`there is no flag ${name}`);
    return flag;
  }
}

export type ParsedArgs = {
  readonly flags: Flags;
  readonly args: readonly string[];
  /** The number of arguments before `--`, or undefined if there is no `--`. */
  readonly argsLenAtDash: number | undefined;
};

/** Throws `UsageError` for an unknown flag or an invalid value. */
export function parseArgs(argv: readonly string[], definitions: readonly Flag[]): ParsedArgs {
  const flags = new Flags(definitions);
  const args: string[] = [];
  const remaining = [...argv];
  for (let arg = remaining.shift(); arg !== undefined; arg = remaining.shift()) {
    if (arg === '--') return { flags, args: [...args, ...remaining], argsLenAtDash: args.length };
    if (arg.startsWith('--')) readLongFlag(arg, remaining, definitions, flags);
    else if (arg.startsWith('-') && arg !== '-') readShortFlags(arg, remaining, definitions, flags);
    else args.push(arg);
  }
  return { flags, args, argsLenAtDash: undefined };
}

function readLongFlag(
  arg: string,
  remaining: string[],
  definitions: readonly Flag[],
  flags: Flags,
): void {
  const [, name = '', value] = /^--([^=]*)(?:=([^]*))?$/.exec(arg) ?? [];
  const flag = definitions.find((candidate) => candidate.name === name);
  if (flag === undefined) throw usageError(`unknown flag: --${name}`);
  const flagValue = value ?? (flag.kind === 'bool' ? 'true' : remaining.shift());
  if (flagValue === undefined) throw usageError(`flag needs an argument: --${name}`);
  flags.set(name, flagValue);
}

/** Handles the forms `-i`, `-w json`, `-wjson`, `-w=json` and `-iw json`. */
function readShortFlags(
  arg: string,
  remaining: string[],
  definitions: readonly Flag[],
  flags: Flags,
): void {
  let rest = arg.slice(1);
  while (rest !== '') {
    const letter = rest.slice(0, 1);
    const flag = definitions.find(({ short }) => short === letter);
    if (flag === undefined) throw usageError(`unknown shorthand flag: '${letter}' in ${arg}`);
    rest = rest.slice(1);
    const spelling = `-${letter}, --${flag.name}`;
    if (flag.kind === 'bool' && !rest.startsWith('=')) {
      flags.set(flag.name, 'true', spelling);
      continue;
    }
    const flagValue = rest === '' ? remaining.shift() : rest.replace(/^=/, '');
    if (flagValue === undefined) throw usageError(`flag needs an argument: '${letter}' in ${arg}`);
    flags.set(flag.name, flagValue, spelling);
    return;
  }
}

/** A command-line syntax error, which is printed together with the command's help. */
export class UsageError extends ExitError {}

function usageError(message: string): UsageError {
  return new UsageError('error', message);
}

function validateValue(kind: FlagKind, value: string): string | undefined {
  switch (kind) {
    case 'text':
      return undefined;
    case 'bool':
      return parseGoBoolean(value) === undefined
        ? invalidSyntaxMessage('ParseBool', value)
        : undefined;
    case 'int':
      return /^[+-]?\d+$/.test(value) ? undefined : invalidSyntaxMessage('ParseInt', value);
    case 'duration':
      if (parseGoDuration(value) !== undefined) return undefined;
      return /^\d+$/.test(value)
        ? `time: missing unit in duration "${value}"`
        : `time: invalid duration "${value}"`;
  }
}

function invalidSyntaxMessage(parser: string, value: string): string {
  return `strconv.${parser}: parsing "${value}": invalid syntax`;
}

/** On failure, throws the `ExitError` that `toError` builds from the reason. */
export function parseDecimal(arg: string, toError: (reason: string) => ExitError): number {
  if (/^[+-]?\d+$/.test(arg)) return Number(arg);
  throw toError(invalidSyntaxMessage('ParseInt', arg));
}

/** Parses a hexadecimal lease ID. */
export function parseLeaseId(arg: string, label = 'lease ID arg'): bigint {
  const [, sign, digits] = /^([+-]?)([0-9a-f]{1,16})$/i.exec(arg) ?? [];
  if (digits === undefined) {
    throw badArguments(
      `bad ${label} (${invalidSyntaxMessage('ParseInt', arg)}), expecting ID in Hex`,
    );
  }
  const id = BigInt.asIntN(64, BigInt(`0x${digits}`));
  return sign === '-' ? -id : id;
}

/** Returns `args` if there are exactly `count` of them, and throws `message` otherwise. */
export function requireArgCount(
  args: readonly string[],
  count: number,
  message: string,
): readonly string[] {
  if (args.length !== count) throw badArguments(message);
  return args;
}

export function requireSingleArg(args: readonly string[], message: string): string {
  return requireArgCount(args, 1, message)[0] ?? '';
}

/**
 * Parses a hexadecimal member ID. On failure, throws an `ExitError` with the message that `formatError`
 * builds from the reason.
 */
export function parseMemberId(
  arg: string,
  formatError = (reason: string): string => `bad member ID arg (${reason}), expecting ID in Hex`,
): bigint {
  if (/^[0-9a-f]{1,16}$/i.test(arg)) return BigInt(`0x${arg}`);
  throw badArguments(formatError(invalidSyntaxMessage('ParseUint', arg)));
}

/**
 * Splits an interactive command line into arguments, as etcdctl does. Double quotes support Go's
 * escapes, and single quotes are literal. `line` is a byte string, and the returned arguments are
 * decoded text.
 */
export function splitLine(line: string): readonly string[] {
  const tokens = line.match(/"(?:[^"\\]|\\.)*"|'[^']*'|[^'"\s]\S*[^'"\s]?/g) ?? [];
  return tokens.map((token) => {
    if (token.startsWith("'")) return fromByteString(token.slice(1, -1));
    if (!token.startsWith('"')) return fromByteString(token);
    const bytes = unquote(token);
    if (bytes === undefined) throw new ExitError('invalidInput', 'invalid syntax');
    return fromByteString(bytes);
  });
}
