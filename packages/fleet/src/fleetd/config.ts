// Parses fleetd's command line and settings into the typed configuration that its components take.
import {
  errorMessage,
  goFlagsMessage,
  parseGoBoolean,
  parseGoFlags,
  readPemFile,
} from '@corral/kit';
import { FleetError } from '../model/errors.js';
import { fleetVersion } from '../model/version.js';
import { readSettings } from './settings.js';
import type { Environment, Key, Setting } from './settings.js';
import { readPlace } from './sockets.js';
import type { Place } from './sockets.js';

export type FleetdConfig = {
  readonly isVerbose: boolean;
  readonly etcd: {
    readonly endpoints: readonly string[];
    readonly username: string | undefined;
    readonly password: string | undefined;
    readonly key: string | undefined;
    readonly cert: string | undefined;
    readonly ca: string | undefined;
    readonly headerTimeoutMs: number;
  };
  readonly keyPrefix: string;
  readonly engineIntervalMs: number;
  readonly agentTtlMs: number;
  /** If empty, the address through which the machine reaches other hosts is used. */
  readonly publicIp: string;
  readonly metadata: ReadonlyMap<string, string>;
  readonly pageLimit: number;
  /** Addresses to listen on, in addition to the sockets that systemd passes. */
  readonly listen: readonly Place[];
  /** The port on which other machines can fetch unit reports from this one. 0 disables it. */
  readonly reportsPort: number;
  readonly isEngineDisabled: boolean;
  readonly isWatching: boolean;
  readonly machineIdFile: string;
  readonly fenceFile: string;
  readonly isFencing: boolean;
  readonly movesInMinority: boolean;
  /** Messages about ignored settings, to be logged. */
  readonly notices: readonly string[];
};

export type Reading =
  | { readonly kind: 'run'; readonly config: FleetdConfig }
  | {
      readonly kind: 'exit';
      readonly code: number;
      readonly stdout: string;
      readonly stderr: string;
    };

const usage = `Usage of fleetd:
  -config string
    	Path to config file. Fleet will look for a config at /etc/fleet/fleet.conf by default.
  -version
    	Print the version and exit
`;

const flags = new Map([
  ['config', { boolean: false }],
  ['version', { boolean: true }],
]);

/** Throws FleetError E_FLEETD_CONFIG, whose message names the setting and its source. */
export function readConfig(words: readonly string[], environment: Environment): Reading {
  const parsed = parseGoFlags(words, flags);
  if (!parsed.ok) {
    const isHelp = parsed.problem.kind === 'help';
    const problem = isHelp ? '' : `${goFlagsMessage(parsed.problem)}\n`;
    return { kind: 'exit', code: isHelp ? 0 : 2, stdout: '', stderr: `${problem}${usage}` };
  }
  const { values, rest } = parsed.flags;
  const isVersion = rest.length === 1 && rest[0] === 'version';
  if (isVersion || parseGoBoolean(values.get('version') ?? 'false') === true) {
    return { kind: 'exit', code: 0, stdout: `fleetd version v${fleetVersion}\n`, stderr: '' };
  }
  if (rest.length > 0) {
    const hint = 'fleetd takes no arguments. Did you mean to invoke fleetctl instead?\n';
    return { kind: 'exit', code: 1, stdout: '', stderr: `${hint}${usage}` };
  }
  return { kind: 'run', config: configFrom(values.get('config'), environment) };
}

function configFrom(file: string | undefined, environment: Environment): FleetdConfig {
  const { values, notices } = readSettings(file, environment);
  const text = (key: Key): string | undefined => values[key].text || undefined;
  const seconds = (key: Key): number => secondsOf(values[key]) * 1_000;
  const flag = (key: Key): boolean => booleanOf(values[key]);
  if (flag('systemd_user')) {
    throw refused(
      values.systemd_user,
      'only the system instance of systemd is supported. Remove this setting',
    );
  }
  const more = [
    ...(flag('enable_grpc')
      ? ['enable_grpc is ignored: states are reported only to the registry']
      : []),
    ...(values.units_directory.text.replace(/\/*$/, '/') === '/run/fleet/units/'
      ? []
      : ['units_directory is ignored: units are kept in /run/fleet/units/']),
  ];
  return {
    isVerbose: numberOf(values.verbosity, 'a number') > 0,
    etcd: {
      endpoints: listOf(values.etcd_servers),
      username: text('etcd_username'),
      password: text('etcd_password'),
      key: pemOf(values.etcd_keyfile),
      cert: pemOf(values.etcd_certfile),
      ca: pemOf(values.etcd_cafile),
      headerTimeoutMs: seconds('etcd_request_timeout'),
    },
    keyPrefix: values.etcd_key_prefix.text,
    engineIntervalMs: seconds('engine_reconcile_interval'),
    agentTtlMs: durationOf(values.agent_ttl),
    publicIp: values.public_ip.text,
    metadata: new Map([
      ...metadataOf(values.default_metadata.text),
      ...metadataOf(values.metadata.text),
    ]),
    pageLimit: numberOf(values.token_limit, 'a number'),
    listen: placesOf(values.listen),
    reportsPort: portOf(values.reports_port),
    isEngineDisabled: flag('disable_engine'),
    isWatching: !flag('disable_watches'),
    machineIdFile: values.machine_id_file.text,
    fenceFile: values.fence_file.text,
    isFencing: !flag('disable_fencing'),
    movesInMinority: flag('move_without_majority'),
    notices: [...notices, ...more],
  };
}

/** Accepts `a,b`, or `["a","b"]` as written in config files. */
function listOf(setting: Setting): readonly string[] {
  const bare = setting.text.replace(/^\[(.*)\]$/, '$1');
  const urls = bare.split(',').map((part) => part.trim().replace(/^"(.*)"$/, '$1'));
  const bad = urls.find((url) => !/^https?:\/\/[^/\s]/.test(url));
  if (bad === undefined) return urls;
  throw refused(setting, `${JSON.stringify(bad)} is not a URL. Use http://HOST:PORT`);
}

function placesOf(setting: Setting): readonly Place[] {
  if (setting.text.trim() === '') return [];
  return setting.text.split(',').map((part) => {
    const place = readPlace(part.trim());
    if (place !== undefined) return place;
    const why = `${JSON.stringify(part.trim())} is not a valid listen address`;
    throw refused(setting, `${why}. Use unix:///PATH or http://HOST:PORT`);
  });
}

function portOf(setting: Setting): number {
  const port = numberOf(setting, 'a port');
  if (Number.isInteger(port) && port <= 65_535) return port;
  throw refused(setting, `${setting.text} is not a port`);
}

/** Ignores items without `=`, as fleet does. For a duplicate key, the last value wins. */
function metadataOf(text: string): ReadonlyMap<string, string> {
  return new Map(
    text.split(',').flatMap((item) => {
      const equals = item.indexOf('=');
      if (equals < 0) return [];
      return [[item.slice(0, equals).trim(), item.slice(equals + 1).trim()] as const];
    }),
  );
}

function numberOf(setting: Setting, what: string): number {
  const value = Number(setting.text);
  if (setting.text.trim() !== '' && Number.isFinite(value) && value >= 0) return value;
  throw refused(setting, `${JSON.stringify(setting.text)} is not ${what}`);
}

function secondsOf(setting: Setting): number {
  const value = numberOf(setting, 'a number of seconds');
  if (value > 0) return value;
  throw refused(setting, 'it must be greater than 0');
}

function booleanOf(setting: Setting): boolean {
  const value = parseGoBoolean(setting.text);
  if (value !== undefined) return value;
  throw refused(setting, `${JSON.stringify(setting.text)} must be true or false`);
}

const units: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };

/**
 * Parses a Go duration such as 30s or 1m30s. The minimum is 2s, because a key's TTL is at least a
 * second and it must be renewed before then.
 */
function durationOf(setting: Setting): number {
  const parts = [...setting.text.matchAll(/(\d+(?:\.\d+)?)(ms|s|m|h)/g)];
  const isWhole = parts.map(([part]) => part).join('') === setting.text && parts.length > 0;
  const ms = parts.reduce(
    (sum, [, count, unit = '']) => sum + Number(count) * (units[unit] ?? 0),
    0,
  );
  if (isWhole && ms >= 2_000) return ms;
  const why = isWhole ? 'is shorter than 2s' : 'is not a duration. Include the unit, as in 30s';
  throw refused(setting, `${JSON.stringify(setting.text)} ${why}`);
}

function pemOf(setting: Setting): string | undefined {
  if (setting.text === '') return undefined;
  try {
    return readPemFile(setting.text);
  } catch (error) {
    throw refused(setting, `cannot read ${setting.text}: ${errorMessage(error)}`);
  }
}

function refused({ from }: Setting, why: string): FleetError {
  return new FleetError('E_FLEETD_CONFIG', `${from}: ${why}`);
}
