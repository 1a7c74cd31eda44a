// The flags that all v3 commands accept, and their environment variables.
import { isSetByCorral } from '@corral/kit';
import { bool, flag, int, text } from './flags.js';
import type { Flag, Flags } from './flags.js';

export const globalFlags: readonly Flag[] = [
  text('cacert', 'CA bundle for verifying server certificates'),
  text('cert', 'client certificate file'),
  flag(
    'duration',
    '5s',
    'command-timeout',
    'timeout for short-running commands, excluding the dial timeout',
  ),
  bool('debug', 'print settings and requests'),
  flag('duration', '2s', 'dial-timeout', 'timeout for establishing a connection'),
  { ...text('discovery-srv', 'domain whose SRV records list the endpoints'), short: 'd' },
  text('discovery-srv-name', 'suffix of the service name in the SRV records'),
  text('endpoints', 'comma-separated client URLs of the members', '127.0.0.1:2379'),
  bool('hex', 'print keys and values in hexadecimal'),
  flag('bool', 'true', 'insecure-discovery', 'accept non-TLS endpoints from SRV records'),
  bool('insecure-skip-tls-verify', 'do not verify server certificates; for testing only'),
  flag(
    'bool',
    'true',
    'insecure-transport',
    'connect without TLS, unless the endpoint starts with https://',
  ),
  flag('duration', '2s', 'keepalive-time', 'ignored by Corral'),
  flag('duration', '6s', 'keepalive-timeout', 'ignored by Corral'),
  text('key', 'private key file for --cert'),
  int('max-recv-bytes', 'ignored by Corral: responses can be of any size'),
  int('max-request-bytes', 'ignored by Corral: the server enforces its own limit'),
  text('password', 'password for --user'),
  text('user', 'authenticate as NAME or NAME:PASSWORD; prompts for the password if it is missing'),
  {
    ...text('write-out', 'output format: simple, fields, json, protobuf or table', 'simple'),
    short: 'w',
  },
];

/** While ETCDCTL_API is unset, --username (the v2 spelling of --user) works too. */
export const dualApiGlobalFlags: readonly Flag[] = [
  ...globalFlags,
  { ...text('username', 'alias for --user'), short: 'u' },
];

export const helpFlag: Flag = { ...bool('help', ''), short: 'h' };

const envPrefix = 'ETCDCTL_';
/** ETCDCTL_ variables that do not correspond to a flag. */
const nonFlagVariables = new Set(['ETCDCTL_API', 'ETCDCTL_WATCH_KEY', 'ETCDCTL_WATCH_RANGE_END']);

/**
 * Finds a setting that the user gave both as a flag and as an environment variable, and returns the
 * variable's name. Variables that Corral set do not count.
 */
export function conflictingVariable(
  flags: Flags,
  environment: Readonly<Record<string, string | undefined>>,
): string | undefined {
  return globalFlags
    .filter(({ name }) => flags.isGiven(name))
    .map(({ name }) => toVariableName(name))
    .find((variable) => {
      return environment[variable] !== undefined && !isSetByCorral(variable, environment);
    });
}

/**
 * Copies --username or ETCDCTL_USERNAME, the v2 spellings, into --user. Returns the environment
 * without ETCDCTL_USERNAME.
 */
export function applyV2Username(
  flags: Flags,
  { ETCDCTL_USERNAME: variable = '', ...rest }: Readonly<Record<string, string | undefined>>,
): Readonly<Record<string, string | undefined>> {
  const user = flags.text('username') || (rest['ETCDCTL_USER'] ? '' : variable);
  if (user !== '' && !flags.isGiven('user')) flags.set('user', user);
  return rest;
}

/**
 * Fills in each flag that was not given from its ETCDCTL_ environment variable. Returns the names
 * of the ETCDCTL_ variables that match no flag.
 */
export function applyEnvVariables(
  flags: Flags,
  environment: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  const names = new Map(globalFlags.map(({ name }) => [toVariableName(name), name]));
  const unknown: string[] = [];
  for (const [variable, value] of Object.entries(environment)) {
    if (!variable.startsWith(envPrefix) || value === undefined || nonFlagVariables.has(variable))
      continue;
    const name = names.get(variable);
    if (name === undefined) unknown.push(variable);
    else if (!flags.isGiven(name) && value !== '') flags.set(name, value, variable);
  }
  return unknown;
}

function toVariableName(flag: string): string {
  return envPrefix + flag.toUpperCase().replaceAll('-', '_');
}
