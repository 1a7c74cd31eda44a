// Parses the fleetctl command line. Flags may appear anywhere, and a command may be abbreviated to
// a unique prefix. Each global flag can also be set with a FLEETCTL_NAME variable.
import { parseArgs } from 'node:util';
import { parseGoBoolean } from '@corral/kit';
import { FleetError } from '../model/errors.js';
import { commands, globalFlags } from './command-table.js';
import type { Flag } from './command-table.js';

/** Flag values, with defaults for the flags that were not given. */
export class Flags {
  readonly #given: ReadonlyMap<string, string>;
  readonly #known: readonly Flag[];

  constructor(given: ReadonlyMap<string, string>, known: readonly Flag[]) {
    this.#given = given;
    this.#known = known;
  }

  /** Returns the explicitly given value, or undefined if the flag was not set. */
  given(name: string): string | undefined {
    return this.#given.get(name);
  }

  /** Returns the value or its default, or an empty string if there is neither. */
  text(name: string): string {
    return this.given(name) ?? this.#known.find((flag) => flag.name === name)?.fallback ?? '';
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
  const given = new Map<string, string>();
  const words: string[] = [];
  let command = '';
  for (const token of tokensOf(args)) {
    if (token.kind === 'option-terminator') continue;
    if (token.kind === 'option') {
      const [name, value] = readFlag(token);
      given.set(name, value);
    } else if (command === '') {
      command = fullName(token.value);
    } else if (command === 'ssh' && words.length === (hasTarget(given) ? 0 : 1)) {
      // The remaining arguments are the remote command line.
      words.push(...args.slice(token.index));
      break;
    } else {
      words.push(token.value);
    }
  }
  const known = [...globalFlags, ...(commands[command]?.flags ?? [])];
  const foreign = [...given.keys()].find((name) => known.every((flag) => flag.name !== name));
  if (foreign !== undefined) throw usage(`${command} has no flag --${foreign}`, command);
  for (const { name, value } of globalFlags) {
    const variable = `FLEETCTL_${name.toUpperCase().replaceAll('-', '_')}`;
    const text = environment[variable] ?? '';
    if (text === '' || given.has(name)) continue;
    given.set(name, checked(variable, text, value));
  }
  return { command, flags: new Flags(given, known), words };
}

function hasTarget(given: ReadonlyMap<string, string>): boolean {
  return given.has('machine') || given.has('unit');
}

type Tokens = NonNullable<ReturnType<typeof parseArgs>['tokens']>;

function tokensOf(args: readonly string[]): Tokens {
  const options: NonNullable<Parameters<typeof parseArgs>[0]>['options'] = {};
  for (const { name, short, value } of allFlags) {
    const type = value === undefined ? 'boolean' : 'string';
    options[name] = { type, ...(short === undefined ? {} : { short }) };
    // fleetctl 1.0 spells short flags with two dashes, as in "--l".
    if (short !== undefined) options[short] = { type };
  }
  return parseArgs({ args: [...args], options, strict: false, tokens: true }).tokens;
}

function readFlag(token: Extract<Tokens[number], { kind: 'option' }>): readonly [string, string] {
  const { name, rawName, value } = token;
  const flag = allFlags.find((one) => one.name === name || one.short === name);
  if (flag === undefined) throw usage(`unknown flag ${rawName}`);
  if (flag.value !== undefined && value === undefined) throw usage(`${rawName} needs a value`);
  return [flag.name, checked(rawName, value ?? 'true', flag.value)];
}

function checked(where: string, text: string, kind: Flag['value']): string {
  const shown = `${where}: ${JSON.stringify(text)}`;
  if (kind === 'number' && !/^\d+(\.\d+)?$/.test(text)) throw usage(`${shown} is not a number`);
  if (kind !== undefined) return text;
  const isOn = parseGoBoolean(text);
  if (isOn === undefined) throw usage(`${shown} must be true or false`);
  return String(isOn);
}

/** Returns the command whose name is `prefix` or starts with it. */
function fullName(word: string): string {
  if (commands[word] !== undefined) return word;
  const [only, ...more] = Object.keys(commands).filter((name) => name.startsWith(word));
  if (only === undefined) throw usage(`unknown command ${JSON.stringify(word)}`);
  if (more.length > 0)
    throw usage(`${word} is ambiguous: it could be ${[only, ...more].join(' or ')}`);
  return only;
}

function usage(problem: string, command = ''): FleetError {
  const help = command === '' ? 'fleetctl --help' : `fleetctl ${command} --help`;
  return new FleetError('E_FLEETCTL_USAGE', `${problem}. See ${help}`);
}
