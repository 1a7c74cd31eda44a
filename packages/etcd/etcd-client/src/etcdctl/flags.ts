// Parses the v2 etcdctl command line: global flags, then a command of one or two words, then the
// command's flags and arguments. The rules follow the README of etcdctl 2.3:
// - A flag has one or two dashes, and takes its value as "--f v" or "--f=v".
// - A boolean flag takes no value, or "=false".
// - A command's flags may also follow its arguments ("set /a 1 --ttl 60"). "--" ends the flags.
import { CodedError, parseGoBoolean } from '@corral/kit';
import { commands, globalFlags, commandGroups } from './command-table.js';
import type { Flag } from './command-table.js';

export class EtcdctlUsageError extends CodedError<'E_ETCDCTL_USAGE'> {}

/** Flag values by full flag name. A repeatable flag has one value for each occurrence. */
export type FlagValues = ReadonlyMap<string, readonly string[]>;

export type ParsedCommandLine = {
  readonly global: FlagValues;
  readonly command: string;
  readonly flags: FlagValues;
  readonly args: readonly string[];
};

const helpFlag: Flag = { names: ['help', 'h'], usage: 'show help' };

const v3CredentialFlags: readonly Flag[] = ['user', 'password'].map((name) => {
  return { names: [name], value: { text: 'value' }, usage: '' };
});

/**
 * Parses the command line, or throws an `EtcdctlUsageError` with the message to print. With
 * `mayUseBothApis`, also accepts the v3 flags --user and --password.
 */
export function parseCommandLine(
  args: readonly string[],
  mayUseBothApis = false,
): ParsedCommandLine {
  const globalPart = readFlags(
    args,
    [...globalFlags, ...(mayUseBothApis ? v3CredentialFlags : [])],
    undefined,
  );
  let [command = '', ...rest] = globalPart.rest;
  if (commandGroups[command] !== undefined && rest[0] !== undefined) {
    const group = command;
    if (rest[0].startsWith('-')) {
      const { flags } = readFlags(rest.slice(0, 1), [helpFlag], group, '.');
      return { global: globalPart.flags, command, flags, args: [] };
    }
    command = `${group} ${rest[0]}`;
    rest = rest.slice(1);
  }
  const definition = commands[command];
  if (definition === undefined)
    return { global: globalPart.flags, command, flags: new Map(), args: rest };
  const flags = [...(definition.flags ?? []), helpFlag];
  // Everything after the key of exec-watch is the command line of the program to run.
  const commandPart = readFlags(rest, flags, command, ':', command === 'exec-watch' ? 1 : Infinity);
  return { global: globalPart.flags, command, flags: commandPart.flags, args: commandPart.rest };
}

/**
 * Separates flags from positional arguments. Flags may be mixed with the first `positionalsMax`
 * arguments of `command`. If `command` is undefined, reads only the global flags before the command
 * name.
 */
function readFlags(
  args: readonly string[],
  knownFlags: readonly Flag[],
  command: string | undefined,
  punctuation: '.' | ':' = '.',
  positionalsMax = Infinity,
): { readonly flags: Map<string, string[]>; readonly rest: string[] } {
  const flags = new Map<string, string[]>();
  const rest: string[] = [];
  for (let i = 0; i < args.length; i += 1) {
    const arg = args[i] ?? '';
    if (rest.length > positionalsMax) return { flags, rest: [...rest, ...args.slice(i)] };
    if (arg === '--') return { flags, rest: [...rest, ...args.slice(i + 1)] };
    const match = /^--?([^-=][^=]*)(?:=([^]*))?$/.exec(arg);
    const [, name = '', inline] = match ?? [];
    const flag = knownFlags.find((candidate) => candidate.names.includes(name));
    // As in etcdctl, an unknown flag after the first argument counts as an argument.
    if (match === null || (flag === undefined && rest.length > 0)) {
      if (command === undefined) return { flags, rest: args.slice(i) };
      rest.push(arg);
      continue;
    }
    if (flag === undefined) {
      throw usageError(`flag provided but not defined: -${name}`, command, punctuation);
    }
    const [fullName = name] = flag.names;
    if (flag.value === undefined) {
      const isSet = parseGoBoolean(inline ?? 'true');
      if (isSet === undefined) {
        const message = `invalid boolean value "${inline ?? ''}" for -${name}: parse error`;
        throw usageError(message, command, punctuation);
      }
      if (isSet) flags.set(fullName, ['true']);
      else flags.delete(fullName);
      continue;
    }
    if (inline === undefined) i += 1;
    const value = inline ?? args[i];
    if (value === undefined)
      throw usageError(`flag needs an argument: -${name}`, command, punctuation);
    flags.set(fullName, flag.value.many ? [...(flags.get(fullName) ?? []), value] : [value]);
  }
  return { flags, rest };
}

/** Reads a flag as a non-negative integer, or returns `fallback` if the flag is absent. */
export function readNumber(parsed: ParsedCommandLine, flag: string, fallback = 0): number {
  const text = parsed.flags.get(flag)?.[0];
  if (text === undefined) return fallback;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  const message = `invalid value "${text}" for flag -${flag}: parse error`;
  throw usageError(message, parsed.command, ':');
}

/** Reads a global flag as a Go duration ("1m30s", "500ms") and returns it in milliseconds. */
export function readDuration(parsed: ParsedCommandLine, flag: string, fallbackMs: number): number {
  const text = parsed.global.get(flag)?.[0];
  if (text === undefined) return fallbackMs;
  if (!/^(\d+(\.\d+)?(ms|s|m|h))+$/.test(text)) {
    throw usageError(`invalid value "${text}" for flag -${flag}: parse error`, undefined);
  }
  const units: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
  let total = 0;
  for (const [, amount, unit] of text.matchAll(/(\d+(?:\.\d+)?)(ms|s|m|h)/g)) {
    total += Number(amount) * (units[unit ?? ''] ?? 0);
  }
  return total;
}

function usageError(
  message: string,
  command: string | undefined,
  punctuation: '.' | ':' = '.',
): EtcdctlUsageError {
  return new EtcdctlUsageError('E_ETCDCTL_USAGE', message, {
    details: command === undefined ? { mark: punctuation } : { mark: punctuation, command },
  });
}
