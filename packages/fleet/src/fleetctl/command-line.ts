// The command line of fleetctl. Flags may stand anywhere, and the beginning of a command's name is enough.
// Global flags have a variable FLEETCTL_NAME each.
import { parseArgs } from 'node:util';
import { parseGoBoolean } from '@corral/kit';
import { FleetError } from '../model/errors.js';
import { commands, globalFlags } from './command-table.js';
import type { Flag } from './command-table.js';

/** Values of flags, those that were not given included. */
export class Flags {
  readonly #given: ReadonlyMap<string, string>;
  readonly #known: readonly Flag[];

  constructor(given: ReadonlyMap<string, string>, known: readonly Flag[]) {
    this.#given = given;
    this.#known = known;
  }

  /** The value as it was given; undefined without one. */
  given(name: string): string | undefined {
    return this.#given.get(name);
  }

  /** Empty when there is neither a value nor a default. */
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
  /** Empty when there is none. */
  readonly command: string;
  readonly flags: Flags;
  readonly words: readonly string[];
};

type Environment = Readonly<Record<string, string | undefined>>;

const allFlags = [...globalFlags, ...Object.values(commands).flatMap(({ flags }) => flags)];

/** Throws FleetError E_FLEETCTL_USAGE. */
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
      // The rest is somebody else's command line.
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
    // "--l", as fleetctl 1.0 wants it.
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

/** The command that a word means. */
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
