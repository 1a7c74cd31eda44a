// Parses the fleetctl command line. Flags may appear anywhere, and a command may be abbreviated to
// a unique prefix. Each global flag can also be set with a FLEETCTL_NAME variable.
import { parseArgs } from 'node:util';
import { parseGoBoolean } from '@corral/kit';
import { FleetError } from '../../model/errors.js';
import { commands, globalFlags } from './command-table.js';
import type { Flag } from './command-table.js';

export class Flags {
  readonly #values: ReadonlyMap<string, string>;
  readonly #definitions: readonly Flag[];

  constructor(values: ReadonlyMap<string, string>, definitions: readonly Flag[]) {
    this.#values = values;
    this.#definitions = definitions;
  }

  /** Returns the explicitly given value, or undefined if the flag was not set. */
  given(name: string): string | undefined {
    return this.#values.get(name);
  }

  /** Returns the value or its default, or an empty string if there is neither. */
  text(name: string): string {
    return (
      this.given(name) ?? this.#definitions.find((flag) => flag.name === name)?.defaultValue ?? ''
    );
  }

  number(name: string): number {
    return Number(this.text(name));
  }

  isOn(name: string): boolean {
    return this.text(name) === 'true';
  }
}

export type CommandLine = {
  /** Empty if no command was given. */
  readonly command: string;
  readonly flags: Flags;
  /** The positional arguments after the command. */
  readonly words: readonly string[];
};

type Environment = Readonly<Record<string, string | undefined>>;

const allFlags = [...globalFlags, ...Object.values(commands).flatMap(({ flags }) => flags)];

/** Throws `FleetError` E_FLEETCTL_USAGE for an invalid command line. */
export function readCommandLine(args: readonly string[], environment: Environment): CommandLine {
  const values = new Map<string, string>();
  const positionals: string[] = [];
  let command = '';
  for (const token of tokenize(args)) {
    if (token.kind === 'option-terminator') continue;
    if (token.kind === 'option') {
      const [name, value] = readFlag(token);
      values.set(name, value);
    } else if (command === '') {
      command = resolveCommand(token.value);
    } else if (command === 'ssh' && positionals.length === (hasTarget(values) ? 0 : 1)) {
      positionals.push(...args.slice(token.index));
      break;
    } else {
      positionals.push(token.value);
    }
  }
  const definitions = [...globalFlags, ...(commands[command]?.flags ?? [])];
  const unsupportedFlag = [...values.keys()].find((name) =>
    definitions.every((flag) => flag.name !== name),
  );
  if (unsupportedFlag !== undefined)
    throw usageError(`${command} has no flag --${unsupportedFlag}`, command);
  for (const { name, value } of globalFlags) {
    const variable = `FLEETCTL_${name.toUpperCase().replaceAll('-', '_')}`;
    const text = environment[variable] ?? '';
    if (text === '' || values.has(name)) continue;
    values.set(name, validateValue(variable, text, value));
  }
  return { command, flags: new Flags(values, definitions), words: positionals };
}

function hasTarget(values: ReadonlyMap<string, string>): boolean {
  return values.has('machine') || values.has('unit');
}

type Tokens = NonNullable<ReturnType<typeof parseArgs>['tokens']>;

function tokenize(args: readonly string[]): Tokens {
  const options: NonNullable<Parameters<typeof parseArgs>[0]>['options'] = {};
  for (const { name, short, value } of allFlags) {
    const type = value === undefined ? 'boolean' : 'string';
    options[name] = { type, ...(short === undefined ? {} : { short }) };
    // Also accept short flags with two dashes ("--l"), which is how fleetctl 1.0 spells them.
    if (short !== undefined) options[short] = { type };
  }
  return parseArgs({ args: [...args], options, strict: false, tokens: true }).tokens;
}

function readFlag(token: Extract<Tokens[number], { kind: 'option' }>): readonly [string, string] {
  const { name, rawName, value } = token;
  const flag = allFlags.find((candidate) => candidate.name === name || candidate.short === name);
  if (flag === undefined) throw usageError(`unknown flag ${rawName}`);
  if (flag.value !== undefined && value === undefined) throw usageError(`${rawName} needs a value`);
  return [flag.name, validateValue(rawName, value ?? 'true', flag.value)];
}

function validateValue(source: string, text: string, kind: Flag['value']): string {
  const label = `${source}: ${JSON.stringify(text)}`;
  if (kind === 'number' && !/^\d+(\.\d+)?$/.test(text))
    throw usageError(`${label} is not a number`);
  if (kind !== undefined) return text;
  const isOn = parseGoBoolean(text);
  if (isOn === undefined) throw usageError(`${label} must be true or false`);
  return String(isOn);
}

/** Returns the command whose name is `prefix` or starts with it. */
function resolveCommand(prefix: string): string {
  if (commands[prefix] !== undefined) return prefix;
  const [match, ...otherMatches] = Object.keys(commands).filter((name) => name.startsWith(prefix));
  if (match === undefined) throw usageError(`unknown command ${JSON.stringify(prefix)}`);
  if (otherMatches.length > 0)
    throw usageError(
      `${prefix} is ambiguous: it could be ${[match, ...otherMatches].join(' or ')}`,
    );
  return match;
}

function usageError(problem: string, command = ''): FleetError {
  const help = command === '' ? 'fleetctl --help' : `fleetctl ${command} --help`;
  return new FleetError('E_FLEETCTL_USAGE', `${problem}. See ${help}`);
}
