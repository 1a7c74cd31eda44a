// The flags of every command, and the variables that stand for them.
import { isMarked } from '@corral/kit';
import { bool, flag, int, text } from './flags.js';
import type { Flag, Flags } from './flags.js';

export const globalFlags: readonly Flag[] = [
  text('cacert', 'trust servers whose certificate this file with CAs vouches for'),
  text('cert', 'show this certificate to servers'),
  flag(
    'duration',
    '5s',
    'command-timeout',
    'time for a short command, without that for the connection',
  ),
  bool('debug', 'print settings and requests'),
  flag('duration', '2s', 'dial-timeout', 'time for a connection to come up'),
  { ...text('discovery-srv', 'find the endpoints by the SRV records of this domain'), short: 'd' },
  text('discovery-srv-name', 'end of the service name in the SRV records'),
  text('endpoints', 'client URLs of members, with commas between them', '127.0.0.1:2379'),
  bool('hex', 'print keys and values in hexadecimal'),
  flag('bool', 'true', 'insecure-discovery', 'take endpoints without TLS from SRV records'),
  bool('insecure-skip-tls-verify', 'take any certificate of a server; for tests only'),
  flag(
    'bool',
    'true',
    'insecure-transport',
    'speak without TLS to endpoints that are no https:// URL',
  ),
  flag('duration', '2s', 'keepalive-time', 'has no effect here'),
  flag('duration', '6s', 'keepalive-timeout', 'has no effect here'),
  text('key', 'the private key of --cert'),
  int('max-recv-bytes', 'has no effect here: answers may have any length'),
  int('max-request-bytes', 'has no effect here: the server has a limit'),
  text('password', 'the password of --user'),
  text('user', 'log in as NAME or NAME:PASSWORD; asks for a password that is not given'),
  { ...text('write-out', 'simple, fields, json, protobuf or table', 'simple'), short: 'w' },
];

/** While no API is chosen, the v2 spelling of --user works too. */
export const freeGlobalFlags: readonly Flag[] = [
  ...globalFlags,
  { ...text('username', 'the same as --user'), short: 'u' },
];

export const helpFlag: Flag = { ...bool('help', ''), short: 'h' };

const prefix = 'ETCDCTL_';
/** Variables that are no flags. */
const others = new Set(['ETCDCTL_API', 'ETCDCTL_WATCH_KEY', 'ETCDCTL_WATCH_RANGE_END']);

/** The variable of a flag that is given, too: a person has said two things. */
export function conflictingVariable(
  flags: Flags,
  environment: Readonly<Record<string, string | undefined>>,
): string | undefined {
  return globalFlags
    .filter(({ name }) => flags.isGiven(name))
    .map(({ name }) => variableOf(name))
    .find((variable) => {
      return environment[variable] !== undefined && !isMarked(variable, environment);
    });
}

/** Turns the v2 spelling of --user, flag or variable, into that flag; gives the remaining variables. */
export function readUsername(
  flags: Flags,
  { ETCDCTL_USERNAME: variable = '', ...rest }: Readonly<Record<string, string | undefined>>,
): Readonly<Record<string, string | undefined>> {
  const user = flags.text('username') || (rest['ETCDCTL_USER'] ? '' : variable);
  if (user !== '' && !flags.isGiven('user')) flags.set('user', user);
  return rest;
}

/** Fills in what the command line leaves open; gives the variables that mean nothing. */
export function readVariables(
  flags: Flags,
  environment: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  const names = new Map(globalFlags.map(({ name }) => [variableOf(name), name]));
  const unknown: string[] = [];
  for (const [variable, value] of Object.entries(environment)) {
    if (!variable.startsWith(prefix) || value === undefined || others.has(variable)) continue;
    const name = names.get(variable);
    if (name === undefined) unknown.push(variable);
    else if (!flags.isGiven(name) && value !== '') flags.set(name, value, variable);
  }
  return unknown;
}

function variableOf(flag: string): string {
  return prefix + flag.toUpperCase().replaceAll('-', '_');
}
