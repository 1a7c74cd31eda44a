// Collects flag values from the command line, then the environment, then the defaults. Supports the
// etcd 0.4 flags that still have an equivalent. Errors name the invalid value and its source (etcd
// 2.3, etcdmain/config.go and pkg/flags).
import { isIP } from 'node:net';
import {
  goFlagsMessage,
  nearestName,
  parseGoBoolean,
  parseGoDuration,
  parseGoFlags,
  parseGoInteger,
  parseGoUnsigned,
} from '@corral/kit';
import { helpText, usageText, variableOf } from './program.js';
import type { Flag, Program } from './program.js';
import { parseUrls } from './urls.js';

export type Environment = Readonly<Record<string, string | undefined>>;

/** A flag's value and its source, such as "flag -name" or an environment variable. */
export type Given = { readonly value: string; readonly where: string };

/** The value of every flag by name. `given` has the names of those that were set explicitly. */
export type Collected = {
  readonly values: Map<string, string>;
  readonly given: ReadonlySet<string>;
  readonly warnings: string[];
  /** Log messages that say which environment variables or configuration file were used. */
  readonly notices: readonly string[];
};

export type ConfigFile = {
  readonly path: string;
  /** The values by flag name. */
  readonly values: ReadonlyMap<string, Given>;
  readonly warnings: readonly string[];
};

/** Makes the process exit with this code and message. With code 0, the message is help text for standard output. */
export class Refused extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** The error for flags that contradict each other, with exit code 1. */
export function verifying(message: string, more = ''): Refused {
  return new Refused(1, `error verifying flags, ${message}. See 'etcd --help'.${more}`);
}

/** The error for an unknown flag or an invalid value, with exit code 2. */
function usage(program: Program, message: string, hint = ''): Refused {
  return new Refused(2, `${message}${hint}\n${usageText(program)}`);
}

/**
 * Resolves the value of every flag. If there is a configuration file, the command line and
 * environment are ignored. Throws `Refused`.
 */
export function collect(
  program: Program,
  words: readonly string[],
  environment: Environment,
  file?: ConfigFile,
): Collected {
  const warnings: string[] = [...(file?.warnings ?? [])];
  const said = readWords(program, words, warnings);
  const raw = file === undefined ? said : new Map(file.values);
  const notices =
    file === undefined
      ? addEnvironment(program, environment, raw, warnings)
      : [
          `using the configuration file ${file.path}; other flags and environment variables ` +
            'are ignored',
        ];
  const given = new Map<string, Given>();
  const todays = todaysNames(program);
  for (const [name, one] of raw) {
    const today = todays.get(name);
    if (today !== undefined) {
      if (raw.has(today)) {
        const both = `cannot set --${name} and --${today} at the same time`;
        throw new Refused(1, `${both}, please use --${today} only`);
      }
      warnings.push(`--${name} is the etcd 3.5 name, and was removed in 3.7: use --${today}`);
      given.set(today, one);
      continue;
    }
    const modern = program.legacyAddresses.get(name);
    if (modern !== undefined && raw.has(modern)) {
      throw verifying(`Set only one of flags -${modern} and -${name}`);
    }
    if (modern === undefined) {
      given.set(name, one);
      continue;
    }
    checkLegacyAddress(program, one);
    given.set(modern, { value: `${legacyScheme(name, raw)}://${one.value}`, where: one.where });
  }
  listenWhereLegacyAdvertises(raw, given);
  const values = new Map<string, string>();
  for (const flag of program.flags) {
    const one = given.get(flag.name);
    if (one !== undefined) checkValue(program, flag, one);
    values.set(flag.name, one?.value ?? flag.fallback);
  }
  return { values, given: new Set(given.keys()), warnings, notices };
}

/** Maps each flag's former name to its current name. */
function todaysNames({ flags }: Program): ReadonlyMap<string, string> {
  return new Map(
    flags.flatMap(({ name, formerly }) => (formerly === undefined ? [] : [[formerly, name]])),
  );
}

/** Returns the configuration file named on the command line or in the environment, unless `--version` is given. */
export function configFileOf(
  program: Program,
  words: readonly string[],
  environment: Environment,
): string | undefined {
  const path = saidOf('config-file', program, words, environment);
  return path === '' ? undefined : path;
}

/**
 * Reads a single flag ahead of full parsing. Returns undefined if `--version` is given or the
 * command line is invalid.
 */
export function saidOf(
  name: string,
  program: Program,
  words: readonly string[],
  environment: Environment,
): string | undefined {
  const parsed = parseGoFlags(words, knownFlags(program));
  if (!parsed.ok || parsed.flags.values.has('version')) return undefined;
  return parsed.flags.values.get(name) ?? environment[variableOf(name)];
}

function knownFlags(program: Program): ReadonlyMap<string, { readonly boolean: boolean }> {
  const known = new Map<string, { boolean: boolean }>();
  for (const { name, formerly, kind } of program.flags) {
    known.set(name, { boolean: kind === 'boolean' });
    if (formerly !== undefined) known.set(formerly, { boolean: kind === 'boolean' });
  }
  for (const name of [...program.refused, ...program.legacyAddresses.keys()]) {
    known.set(name, { boolean: false });
  }
  for (const name of program.ignored) {
    known.set(name, { boolean: ['force', 'snapshot', 'v', 'vv'].includes(name) });
  }
  return known;
}

function readWords(
  program: Program,
  words: readonly string[],
  warnings: string[],
): Map<string, Given> {
  const known = knownFlags(program);
  const parsed = parseGoFlags(words, known);
  if (!parsed.ok) {
    const { problem } = parsed;
    if (problem.kind === 'help') throw new Refused(0, helpText(program));
    const near =
      problem.kind === 'unknown' ? nearestName(problem.flag, [...known.keys()]) : undefined;
    throw usage(
      program,
      goFlagsMessage(problem),
      near === undefined ? '' : `. Did you mean -${near}?`,
    );
  }
  const { values, rest } = parsed.flags;
  if (rest.length > 0) throw verifying(`'${rest[0] ?? ''}' is not a valid flag`);
  const raw = new Map<string, Given>();
  for (const [name, value] of values) {
    if (program.refused.includes(name)) {
      throw usage(program, `flag "-${name}" is no longer supported.`);
    }
    if (program.ignored.includes(name)) {
      warnings.push(`flag "-${name}" is no longer supported - ignoring.`);
    } else {
      raw.set(name, { value, where: `flag -${name}` });
    }
  }
  return raw;
}

/** These URLs are secrets: one admits a member to the cluster, and the other may contain a proxy password. */
const secretFlags = ['discovery', 'discovery-proxy'];

/**
 * Adds each non-empty variable whose flag is not on the command line. Returns the notices that etcd
 * logs about them.
 */
function addEnvironment(
  program: Program,
  environment: Environment,
  raw: Map<string, Given>,
  warnings: string[],
): string[] {
  const { flags, refused: refusedFlags, ignored: ignoredFlags, legacyAddresses } = program;
  const notices: string[] = [];
  const names = [
    ...flags.map((one) => one.name),
    ...todaysNames(program).keys(),
    ...legacyAddresses.keys(),
  ];
  const nameOf = new Map(names.map((name) => [variableOf(name), name]));
  const refused = new Set(refusedFlags.map(variableOf));
  const ignored = new Set(ignoredFlags.map(variableOf));
  const onLine = new Set(raw.keys());
  if (program.name === 'etcd') checkShadowed(onLine, environment);
  const variables = Object.keys(environment).filter((name) => name.startsWith('ETCD_'));
  for (const variable of variables.sort()) {
    const value = environment[variable];
    const name = nameOf.get(variable);
    if (value === undefined || value === '' || variable === 'ETCD_UNSUPPORTED_ARCH') continue;
    if (refused.has(variable)) {
      throw new Refused(1, `the variable ${variable} is no longer supported. Unset it`);
    }
    if (ignored.has(variable)) {
      warnings.push(`the variable ${variable} is no longer supported - ignoring.`);
    } else if (name === undefined || name === 'version') {
      const near = nearestName(variable, [...nameOf.keys()]);
      const hint = near === undefined ? '' : `; did you mean ${near}?`;
      warnings.push(`unrecognized environment variable ${variable}=${value}${hint}`);
    } else if (onLine.has(name)) {
      warnings.push(
        `recognized environment variable ${variable}, but unused: shadowed by corresponding flag`,
      );
    } else {
      raw.set(name, { value, where: variable });
      const shown = secretFlags.includes(name) ? '(not shown)' : value;
      notices.push(`recognized and used environment variable ${variable}=${shown}`);
    }
  }
  return notices;
}

/**
 * Rejects a flag whose variable is also set, even to an empty value, because etcd does not choose
 * between the two.
 */
function checkShadowed(onLine: ReadonlySet<string>, environment: Environment): void {
  const shadowed = [...onLine].find((name) => environment[variableOf(name)] !== undefined);
  if (shadowed === undefined) return;
  throw new Refused(
    1,
    `conflicting environment variable ${variableOf(shadowed)} is shadowed by corresponding ` +
      `command-line flag: either unset the variable or remove --${shadowed}`,
  );
}

/** Returns https if the flag's side (client or peer) has certificates (etcd 2.3, pkg/flags/urls.go). */
function legacyScheme(name: string, raw: ReadonlyMap<string, unknown>): 'http' | 'https' {
  const prefix = name.startsWith('peer-') ? 'peer-' : '';
  return raw.has(`${prefix}cert-file`) && raw.has(`${prefix}key-file`) ? 'https' : 'http';
}

/** Checks for the form ip:port (etcd 2.3, pkg/flags/ipaddressport.go). */
function checkLegacyAddress(program: Program, { value, where }: Given): void {
  const [, ip, port] = /^([^:]*):(.*)$/.exec(value) ?? [];
  const why =
    ip === undefined || port === undefined
      ? 'bad format in address specification'
      : isIP(ip) === 0
        ? 'bad IP in address specification'
        : /^\d{1,5}$/.test(port)
          ? undefined
          : `strconv.ParseInt: parsing "${port}": invalid syntax`;
  if (why !== undefined) throw badValue(program, { value, where }, `${why} (expected ip:port)`);
}

function badValue(program: Program, { value, where }: Given, why: string): Refused {
  const text = `invalid value "${value}" for ${where}: ${why}`;
  return where.startsWith('flag') ? usage(program, text) : new Refused(1, text);
}

/** With only -addr, etcd listens on that port on all addresses. The same applies to -peer-addr. */
function listenWhereLegacyAdvertises(
  raw: ReadonlyMap<string, Given>,
  given: Map<string, Given>,
): void {
  const pairs = [
    ['addr', 'listen-client-urls'],
    ['peer-addr', 'listen-peer-urls'],
  ] as const;
  for (const [advertised, listened] of pairs) {
    const one = raw.get(advertised);
    if (one === undefined || given.has(listened)) continue;
    const port = /:(\d+)$/.exec(one.value)?.[1];
    if (port !== undefined)
      given.set(listened, { ...one, value: `${legacyScheme(advertised, raw)}://[::]:${port}` });
  }
}

function checkValue(program: Program, flag: Flag, given: Given): void {
  const { value } = given;
  const fail = (why: string): Refused => badValue(program, given, why);
  switch (flag.kind) {
    case 'number':
      if (parseGoUnsigned(value) === undefined) {
        throw fail(`strconv.ParseUint: parsing "${value}": invalid syntax`);
      }
      break;
    case 'integer':
      if (parseGoInteger(value) === undefined) {
        throw fail(`strconv.ParseInt: parsing "${value}": invalid syntax`);
      }
      break;
    case 'duration':
      if (parseGoDuration(value) === undefined) {
        throw fail(`time: invalid duration "${value}" (use a value such as 5s or 1h30m)`);
      }
      break;
    case 'boolean':
      if (parseGoBoolean(value) === undefined) {
        throw fail(`strconv.ParseBool: parsing "${value}": invalid syntax`);
      }
      break;
    case 'choice':
      if (flag.choices?.includes(value) !== true) {
        throw fail(`invalid value. Choose one of ${flag.choices?.join(', ') ?? ''}`);
      }
      break;
    case 'urls':
      try {
        parseUrls(value);
      } catch (error) {
        throw fail(error instanceof Error ? error.message : '');
      }
      break;
    case 'features':
      try {
        flag.check?.(value);
      } catch (error) {
        throw fail(error instanceof Error ? error.message : '');
      }
      break;
    case 'text':
      break;
    default:
      flag.kind satisfies never;
  }
}
