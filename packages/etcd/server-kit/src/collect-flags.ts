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
import { helpText, usageText, flagToEnvVar } from './program.js';
import type { Flag, ProgramSpec } from './program.js';
import { parseUrls } from './urls.js';

export type Environment = Readonly<Record<string, string | undefined>>;

/** A flag's value and its source, such as "flag -name" or an environment variable. */
export type FlagValue = { readonly value: string; readonly where: string };

export type CollectedFlags = {
  readonly values: Map<string, string>;
  /** The names of the flags that were set explicitly. */
  readonly given: ReadonlySet<string>;
  readonly warnings: string[];
  /** Log messages that say which environment variables or configuration file were used. */
  readonly notices: readonly string[];
};

export type ConfigFile = {
  readonly path: string;
  readonly values: ReadonlyMap<string, FlagValue>;
  readonly warnings: readonly string[];
};

/**
 * Thrown to end startup with this exit code and message, usually because of invalid flags. With
 * code 0, the message is help text for standard output.
 */
export class Refused extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** The error for flags that contradict each other, with exit code 1. */
export function flagVerificationError(message: string, suffix = ''): Refused {
  return new Refused(1, `error verifying flags, ${message}. See 'etcd --help'.${suffix}`);
}

/** The error for an unknown flag or an invalid value, with exit code 2. */
function usageError(program: ProgramSpec, message: string, hint = ''): Refused {
  return new Refused(2, `${message}${hint}\n${usageText(program)}`);
}

/**
 * Resolves the value of every flag. If there is a configuration file, the command line and
 * environment are ignored. Throws `Refused`.
 */
export function collectFlags(
  program: ProgramSpec,
  args: readonly string[],
  environment: Environment,
  file?: ConfigFile,
): CollectedFlags {
  const warnings: string[] = [...(file?.warnings ?? [])];
  const commandLineValues = parseCommandLine(program, args, warnings);
  const rawValues = file === undefined ? commandLineValues : new Map(file.values);
  const notices =
    file === undefined
      ? addEnvironment(program, environment, rawValues, warnings)
      : [
          `using the configuration file ${file.path}; other flags and environment variables ` +
            'are ignored',
        ];
  const explicit = new Map<string, FlagValue>();
  const renamedFlags = mapFormerNames(program);
  for (const [name, entry] of rawValues) {
    const currentName = renamedFlags.get(name);
    if (currentName !== undefined) {
      if (rawValues.has(currentName)) {
        const conflict = `cannot set --${name} and --${currentName} at the same time`;
        throw new Refused(1, `${conflict}, please use --${currentName} only`);
      }
      warnings.push(`--${name} is the etcd 3.5 name, and was removed in 3.7: use --${currentName}`);
      explicit.set(currentName, entry);
      continue;
    }
    const replacement = program.legacyAddresses.get(name);
    if (replacement !== undefined && rawValues.has(replacement)) {
      throw flagVerificationError(`Set only one of flags -${replacement} and -${name}`);
    }
    if (replacement === undefined) {
      explicit.set(name, entry);
      continue;
    }
    checkLegacyAddress(program, entry);
    explicit.set(replacement, {
      value: `${legacyScheme(name, rawValues)}://${entry.value}`,
      where: entry.where,
    });
  }
  deriveLegacyListenUrls(rawValues, explicit);
  const values = new Map<string, string>();
  for (const flag of program.flags) {
    const entry = explicit.get(flag.name);
    if (entry !== undefined) checkValue(program, flag, entry);
    values.set(flag.name, entry?.value ?? flag.fallback);
  }
  return { values, given: new Set(explicit.keys()), warnings, notices };
}

function mapFormerNames({ flags }: ProgramSpec): ReadonlyMap<string, string> {
  return new Map(
    flags.flatMap(({ name, formerly }) => (formerly === undefined ? [] : [[formerly, name]])),
  );
}

/** Returns the configuration file named on the command line or in the environment, unless `--version` is given. */
export function findConfigFile(
  program: ProgramSpec,
  args: readonly string[],
  environment: Environment,
): string | undefined {
  const path = peekFlag('config-file', program, args, environment);
  return path === '' ? undefined : path;
}

/**
 * Reads a single flag ahead of full parsing. Returns undefined if `--version` is given or the
 * command line is invalid.
 */
export function peekFlag(
  name: string,
  program: ProgramSpec,
  args: readonly string[],
  environment: Environment,
): string | undefined {
  const parsed = parseGoFlags(args, declaredFlags(program));
  if (!parsed.ok || parsed.flags.values.has('version')) return undefined;
  return parsed.flags.values.get(name) ?? environment[flagToEnvVar(name)];
}

function declaredFlags(program: ProgramSpec): ReadonlyMap<string, { readonly boolean: boolean }> {
  const declared = new Map<string, { boolean: boolean }>();
  for (const { name, formerly, kind } of program.flags) {
    declared.set(name, { boolean: kind === 'boolean' });
    if (formerly !== undefined) declared.set(formerly, { boolean: kind === 'boolean' });
  }
  for (const name of [...program.refused, ...program.legacyAddresses.keys()]) {
    declared.set(name, { boolean: false });
  }
  for (const name of program.ignored) {
    declared.set(name, { boolean: ['force', 'snapshot', 'v', 'vv'].includes(name) });
  }
  return declared;
}

function parseCommandLine(
  program: ProgramSpec,
  args: readonly string[],
  warnings: string[],
): Map<string, FlagValue> {
  const declared = declaredFlags(program);
  const parsed = parseGoFlags(args, declared);
  if (!parsed.ok) {
    const { problem } = parsed;
    if (problem.kind === 'help') throw new Refused(0, helpText(program));
    const suggestion =
      problem.kind === 'unknown' ? nearestName(problem.flag, [...declared.keys()]) : undefined;
    throw usageError(
      program,
      goFlagsMessage(problem),
      suggestion === undefined ? '' : `. Did you mean -${suggestion}?`,
    );
  }
  const { values, rest } = parsed.flags;
  if (rest.length > 0) throw flagVerificationError(`'${rest[0] ?? ''}' is not a valid flag`);
  const rawValues = new Map<string, FlagValue>();
  for (const [name, value] of values) {
    if (program.refused.includes(name)) {
      throw usageError(program, `flag "-${name}" is no longer supported.`);
    }
    if (program.ignored.includes(name)) {
      warnings.push(`flag "-${name}" is no longer supported - ignoring.`);
    } else {
      rawValues.set(name, { value, where: `flag -${name}` });
    }
  }
  return rawValues;
}

/**
 * Flags whose values are not logged. The discovery URL lets anyone join the cluster, and the proxy
 * URL may contain a password.
 */
const secretFlags = ['discovery', 'discovery-proxy'];

/**
 * Adds the value of each non-empty ETCD_* variable whose flag is not on the command line. Returns
 * the notices to log, in etcd's wording.
 */
function addEnvironment(
  program: ProgramSpec,
  environment: Environment,
  rawValues: Map<string, FlagValue>,
  warnings: string[],
): string[] {
  const { flags, refused: removedFlags, ignored: ignoredFlags, legacyAddresses } = program;
  const notices: string[] = [];
  const names = [
    ...flags.map((flag) => flag.name),
    ...mapFormerNames(program).keys(),
    ...legacyAddresses.keys(),
  ];
  const flagsByVariable = new Map(names.map((name) => [flagToEnvVar(name), name]));
  const removedVariables = new Set(removedFlags.map(flagToEnvVar));
  const ignoredVariables = new Set(ignoredFlags.map(flagToEnvVar));
  const commandLineFlags = new Set(rawValues.keys());
  if (program.name === 'etcd') rejectShadowedVariables(commandLineFlags, environment);
  const variables = Object.keys(environment).filter((name) => name.startsWith('ETCD_'));
  for (const variable of variables.sort()) {
    const value = environment[variable];
    const name = flagsByVariable.get(variable);
    if (value === undefined || value === '' || variable === 'ETCD_UNSUPPORTED_ARCH') continue;
    if (removedVariables.has(variable)) {
      throw new Refused(1, `the variable ${variable} is no longer supported. Unset it`);
    }
    if (ignoredVariables.has(variable)) {
      warnings.push(`the variable ${variable} is no longer supported - ignoring.`);
    } else if (name === undefined || name === 'version') {
      const suggestion = nearestName(variable, [...flagsByVariable.keys()]);
      const hint = suggestion === undefined ? '' : `; did you mean ${suggestion}?`;
      warnings.push(`unrecognized environment variable ${variable}=${value}${hint}`);
    } else if (commandLineFlags.has(name)) {
      warnings.push(
        `recognized environment variable ${variable}, but unused: shadowed by corresponding flag`,
      );
    } else {
      rawValues.set(name, { value, where: variable });
      const loggedValue = secretFlags.includes(name) ? '(not shown)' : value;
      notices.push(`recognized and used environment variable ${variable}=${loggedValue}`);
    }
  }
  return notices;
}

/**
 * Throws if a command-line flag is also set as an environment variable, even an empty one. etcd
 * treats that as a conflict instead of preferring one of them.
 */
function rejectShadowedVariables(
  commandLineFlags: ReadonlySet<string>,
  environment: Environment,
): void {
  const shadowed = [...commandLineFlags].find(
    (name) => environment[flagToEnvVar(name)] !== undefined,
  );
  if (shadowed === undefined) return;
  throw new Refused(
    1,
    `conflicting environment variable ${flagToEnvVar(shadowed)} is shadowed by corresponding ` +
      `command-line flag: either unset the variable or remove --${shadowed}`,
  );
}

/**
 * Returns the URL scheme for a legacy address flag: https if the matching client or peer
 * certificate flags are set (etcd 2.3, pkg/flags/urls.go).
 */
function legacyScheme(name: string, rawValues: ReadonlyMap<string, unknown>): 'http' | 'https' {
  const prefix = name.startsWith('peer-') ? 'peer-' : '';
  return rawValues.has(`${prefix}cert-file`) && rawValues.has(`${prefix}key-file`)
    ? 'https'
    : 'http';
}

/** Checks that the value of a legacy address flag has the form ip:port (etcd 2.3, pkg/flags/ipaddressport.go). */
function checkLegacyAddress(program: ProgramSpec, { value, where: source }: FlagValue): void {
  const [, ip, port] = /^([^:]*):(.*)$/.exec(value) ?? [];
  const reason =
    ip === undefined || port === undefined
      ? 'bad format in address specification'
      : isIP(ip) === 0
        ? 'bad IP in address specification'
        : /^\d{1,5}$/.test(port)
          ? undefined
          : `strconv.ParseInt: parsing "${port}": invalid syntax`;
  if (reason !== undefined)
    throw invalidValueError(program, { value, where: source }, `${reason} (expected ip:port)`);
}

function invalidValueError(
  program: ProgramSpec,
  { value, where: source }: FlagValue,
  reason: string,
): Refused {
  const text = `invalid value "${value}" for ${source}: ${reason}`;
  return source.startsWith('flag') ? usageError(program, text) : new Refused(1, text);
}

/**
 * Derives a missing listen URL from -addr or -peer-addr. As in etcd, the URL combines the wildcard
 * address with that flag's port.
 */
function deriveLegacyListenUrls(
  rawValues: ReadonlyMap<string, FlagValue>,
  explicit: Map<string, FlagValue>,
): void {
  const pairs = [
    ['addr', 'listen-client-urls'],
    ['peer-addr', 'listen-peer-urls'],
  ] as const;
  for (const [advertiseFlag, listenFlag] of pairs) {
    const entry = rawValues.get(advertiseFlag);
    if (entry === undefined || explicit.has(listenFlag)) continue;
    const port = /:(\d+)$/.exec(entry.value)?.[1];
    if (port !== undefined)
      explicit.set(listenFlag, {
        ...entry,
        value: `${legacyScheme(advertiseFlag, rawValues)}://[::]:${port}`,
      });
  }
}

function checkValue(program: ProgramSpec, flag: Flag, entry: FlagValue): void {
  const { value } = entry;
  const invalid = (reason: string): Refused => invalidValueError(program, entry, reason);
  switch (flag.kind) {
    case 'number':
      if (parseGoUnsigned(value) === undefined) {
        throw invalid(`strconv.ParseUint: parsing "${value}": invalid syntax`);
      }
      break;
    case 'integer':
      if (parseGoInteger(value) === undefined) {
        throw invalid(`strconv.ParseInt: parsing "${value}": invalid syntax`);
      }
      break;
    case 'duration':
      if (parseGoDuration(value) === undefined) {
        throw invalid(`time: invalid duration "${value}" (use a value such as 5s or 1h30m)`);
      }
      break;
    case 'boolean':
      if (parseGoBoolean(value) === undefined) {
        throw invalid(`strconv.ParseBool: parsing "${value}": invalid syntax`);
      }
      break;
    case 'choice':
      if (flag.choices?.includes(value) !== true) {
        throw invalid(`invalid value. Choose one of ${flag.choices?.join(', ') ?? ''}`);
      }
      break;
    case 'urls':
      try {
        parseUrls(value);
      } catch (error) {
        throw invalid(error instanceof Error ? error.message : '');
      }
      break;
    case 'features':
      try {
        flag.check?.(value);
      } catch (error) {
        throw invalid(error instanceof Error ? error.message : '');
      }
      break;
    case 'text':
      break;
    default:
      flag.kind satisfies never;
  }
}
