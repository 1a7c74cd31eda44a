// The command line of etcdctl: global flags, a command (perhaps of two words), its flags, its words.
// One or two dashes, "--f v" or "--f=v", booleans without a value or with "=false". A command's
// flags may also stand behind its words ("set /a 1 --ttl 60"); "--" ends them. (etcdctl 2.3, README)
import { CodedError, parseGoBoolean } from '@corral/kit';
import { commands, globalFlags, groups } from './command-table.js';
import type { Flag } from './command-table.js';

export class EtcdctlUsageError extends CodedError<'E_ETCDCTL_USAGE'> {}

/** By the full name; a flag that may be given more than once has a value for each. */
export type FlagValues = ReadonlyMap<string, readonly string[]>;

export type Parsed = {
  readonly global: FlagValues;
  readonly command: string;
  readonly flags: FlagValues;
  readonly words: readonly string[];
};

const help: Flag = { names: ['help', 'h'], usage: 'show help' };

const credentialsOfV3: readonly Flag[] = ['user', 'password'].map((name) => {
  return { names: [name], value: { text: 'value' }, usage: '' };
});

/** Throws EtcdctlUsageError with what to print. `mayUseBothApis`: no API is chosen, so v3's flags for credentials work too. */
export function parseCommandLine(words: readonly string[], isFree = false): Parsed {
  const head = readFlags(words, [...globalFlags, ...(isFree ? credentialsOfV3 : [])], undefined);
  let [command = '', ...rest] = head.rest;
  if (groups[command] !== undefined && rest[0] !== undefined) {
    const group = command;
    if (rest[0].startsWith('-')) {
      const { flags } = readFlags(rest.slice(0, 1), [help], group, '.');
      return { global: head.flags, command, flags, words: [] };
    }
    command = `${group} ${rest[0]}`;
    rest = rest.slice(1);
  }
  const known = commands[command];
  if (known === undefined) return { global: head.flags, command, flags: new Map(), words: rest };
  const flags = [...(known.flags ?? []), help];
  // What follows the key of exec-watch is somebody else's command line.
  const tail = readFlags(rest, flags, command, ':', command === 'exec-watch' ? 1 : Infinity);
  return { global: head.flags, command, flags: tail.flags, words: tail.rest };
}

/**
 * With `command` its flags, also between the first `positionalsMax` words; without one the flags before
 * the command.
 */
function readFlags(
  words: readonly string[],
  known: readonly Flag[],
  command: string | undefined,
  mark: '.' | ':' = '.',
  wordsMax = Infinity,
): { readonly flags: Map<string, string[]>; readonly rest: string[] } {
  const flags = new Map<string, string[]>();
  const rest: string[] = [];
  for (let i = 0; i < words.length; i += 1) {
    const word = words[i] ?? '';
    if (rest.length > wordsMax) return { flags, rest: [...rest, ...words.slice(i)] };
    if (word === '--') return { flags, rest: [...rest, ...words.slice(i + 1)] };
    const match = /^--?([^-=][^=]*)(?:=([^]*))?$/.exec(word);
    const [, name = '', inline] = match ?? [];
    const flag = known.find((one) => one.names.includes(name));
    // Behind the first word an unknown flag is a word, as in etcdctl.
    if (match === null || (flag === undefined && rest.length > 0)) {
      if (command === undefined) return { flags, rest: words.slice(i) };
      rest.push(word);
      continue;
    }
    if (flag === undefined) {
      throw usage(`flag provided but not defined: -${name}`, command, mark);
    }
    const [fullName = name] = flag.names;
    if (flag.value === undefined) {
      const set = parseGoBoolean(inline ?? 'true');
      if (set === undefined) {
        const message = `invalid boolean value "${inline ?? ''}" for -${name}: parse error`;
        throw usage(message, command, mark);
      }
      if (set) flags.set(fullName, ['true']);
      else flags.delete(fullName);
      continue;
    }
    if (inline === undefined) i += 1;
    const given = inline ?? words[i];
    if (given === undefined) throw usage(`flag needs an argument: -${name}`, command, mark);
    flags.set(fullName, flag.value.many ? [...(flags.get(fullName) ?? []), given] : [given]);
  }
  return { flags, rest };
}

/** A number as a flag's value; `fallback` when it is not given. */
export function readNumber(parsed: Parsed, flag: string, fallback = 0): number {
  const text = parsed.flags.get(flag)?.[0];
  if (text === undefined) return fallback;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  const message = `invalid value "${text}" for flag -${flag}: parse error`;
  throw usage(message, parsed.command, ':');
}

/** Milliseconds of a Go duration ("1m30s", "500ms"). */
export function readDuration(parsed: Parsed, flag: string, fallbackMs: number): number {
  const text = parsed.global.get(flag)?.[0];
  if (text === undefined) return fallbackMs;
  if (!/^(\d+(\.\d+)?(ms|s|m|h))+$/.test(text)) {
    throw usage(`invalid value "${text}" for flag -${flag}: parse error`, undefined);
  }
  const units: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
  let total = 0;
  for (const [, amount, unit] of text.matchAll(/(\d+(?:\.\d+)?)(ms|s|m|h)/g)) {
    total += Number(amount) * (units[unit ?? ''] ?? 0);
  }
  return total;
}

function usage(
  message: string,
  command: string | undefined,
  mark: '.' | ':' = '.',
): EtcdctlUsageError {
  return new EtcdctlUsageError('E_ETCDCTL_USAGE', message, {
    details: command === undefined ? { mark } : { mark, command },
  });
}
