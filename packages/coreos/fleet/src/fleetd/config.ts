// Parses fleetd's command line and settings into the typed configuration that its components take.
import {
  errorMessage,
  goFlagsMessage,
  parseGoBoolean,
  parseGoFlags,
  readPemFile,
  redirectEndpoints,
  unbracketHost,
} from '@corral/kit';
import { FleetError } from '../model/errors.js';
import { fleetVersion } from '../model/version.js';
import { readSettings } from './settings.js';
import type { Environment, SettingKey, Setting, Settings } from './settings.js';
import type { ListenAddress } from './sockets.js';

/** `parseConfig` defines and documents the fields. */
export type FleetdConfig = ReturnType<typeof parseConfig>;

type ConfigResult =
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

/**
 * Reads the configuration from the command line, the config file and the environment. For an
 * invalid setting, throws FleetError E_FLEETD_CONFIG with the setting's name and source.
 */
export function readConfig(args: readonly string[], environment: Environment): ConfigResult {
  const parsed = parseGoFlags(args, flags);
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
  const settings = readSettings(values.get('config'), environment);
  return { kind: 'run', config: parseConfig(settings, environment, readPem) };
}

/** Converts raw settings to typed values. Only `loadPem` reads files. Throws like `readConfig`. */
export function parseConfig(
  { values, notices }: Settings,
  environment: Environment,
  loadPem: (setting: Setting) => string | undefined,
) {
  const text = (key: SettingKey): string | undefined => values[key].text || undefined;
  const seconds = (key: SettingKey): number => parseSeconds(values[key]) * 1_000;
  const flag = (key: SettingKey): boolean => parseBoolean(values[key]);
  if (flag('systemd_user')) {
    throw invalidSetting(
      values.systemd_user,
      'only the system instance of systemd is supported. Remove this setting',
    );
  }
  const extraNotices = [
    ...(flag('enable_grpc')
      ? ['enable_grpc is ignored: states are reported only to the registry']
      : []),
    ...(values.units_directory.text.replace(/\/*$/, '/') === '/run/fleet/units/'
      ? []
      : ['units_directory is ignored: units are kept in /run/fleet/units/']),
  ];
  const { endpoints, ignoresTlsFiles } = redirectEndpoints(
    parseUrls(values.etcd_servers),
    environment,
    (warning) => extraNotices.push(`${values.etcd_servers.source}: ${warning}`),
  );
  const pem = (key: SettingKey): string | undefined =>
    ignoresTlsFiles ? undefined : loadPem(values[key]);
  return {
    isVerbose: parseNumber(values.verbosity, 'a number') > 0,
    etcd: {
      endpoints,
      username: text('etcd_username'),
      password: text('etcd_password'),
      key: pem('etcd_keyfile'),
      cert: pem('etcd_certfile'),
      ca: pem('etcd_cafile'),
      headerTimeoutMs: seconds('etcd_request_timeout'),
    },
    keyPrefix: values.etcd_key_prefix.text,
    engineIntervalMs: seconds('engine_reconcile_interval'),
    agentTtlMs: parseAgentTtl(values.agent_ttl),
    /** The address that this machine advertises to others. If empty, it is detected automatically. */
    publicIp: values.public_ip.text,
    metadata: parseMetadata(`${values.default_metadata.text},${values.metadata.text}`),
    pageLimit: parseNumber(values.token_limit, 'a number'),
    /** Addresses to listen on, in addition to the sockets that systemd passes. */
    listen: parseListenAddresses(values.listen),
    /** The port on which other machines can fetch unit reports from this one. 0 disables it. */
    reportsPort: parsePort(values.reports_port),
    isEngineDisabled: flag('disable_engine'),
    /** Whether to watch the registry for changes, instead of only polling it. */
    isWatching: !flag('disable_watches'),
    machineIdFile: values.machine_id_file.text,
    fenceFile: values.fence_file.text,
    /** Whether to stop units when this machine cannot reach the store and other machines may start them. */
    isFencing: !flag('disable_fencing'),
    /** Whether to move the units of lost machines even while fewer than half of the machines are up. */
    movesInMinority: flag('move_without_majority'),
    /** Messages about ignored settings, to be logged. */
    notices: [...notices, ...extraNotices],
  } as const;
}

/** Parses a list of URLs, written as `a,b` or, in config files, as `["a","b"]`. */
function parseUrls(setting: Setting): readonly string[] {
  const unbracketedText = setting.text.replace(/^\[(.*)\]$/, '$1');
  const urls = unbracketedText.split(',').map((part) => part.trim().replace(/^"(.*)"$/, '$1'));
  const invalidUrl = urls.find((url) => !/^https?:\/\/[^/\s]/.test(url));
  if (invalidUrl === undefined) return urls;
  throw invalidSetting(setting, `${JSON.stringify(invalidUrl)} is not a URL. Use http://HOST:PORT`);
}

function parseListenAddresses(setting: Setting): readonly ListenAddress[] {
  if (setting.text.trim() === '') return [];
  return setting.text.split(',').map((part) => {
    const address = parseListenAddress(part.trim());
    if (address !== undefined) return address;
    const reason = `${JSON.stringify(part.trim())} is not a valid listen address`;
    throw invalidSetting(setting, `${reason}. Use unix:///PATH or http://HOST:PORT`);
  });
}

/** Parses `unix:///run/fleet.sock` or `http://127.0.0.1:49153`. Returns undefined for anything else. */
export function parseListenAddress(text: string): ListenAddress | undefined {
  const path = /^unix:\/\/(\/.+)$/.exec(text)?.[1];
  if (path !== undefined) return { path };
  const [, host, port] = /^http:\/\/([^/]+):(\d{1,5})\/?$/.exec(text) ?? [];
  if (host === undefined || Number(port) > 65_535) return undefined;
  return { host: unbracketHost(host), port: Number(port) };
}

function parsePort(setting: Setting): number {
  const port = parseNumber(setting, 'a port');
  if (Number.isInteger(port) && port <= 65_535) return port;
  throw invalidSetting(setting, `${setting.text} is not a port`);
}

/**
 * Parses `key=value,key=value`. Items without `=` are ignored, as in fleet. For a duplicate key,
 * the last value wins.
 */
function parseMetadata(text: string): ReadonlyMap<string, string> {
  return new Map(
    text.split(',').flatMap((item) => {
      const equals = item.indexOf('=');
      if (equals < 0) return [];
      return [[item.slice(0, equals).trim(), item.slice(equals + 1).trim()] as const];
    }),
  );
}

function parseNumber(setting: Setting, expected: string): number {
  const value = Number(setting.text);
  if (setting.text.trim() !== '' && Number.isFinite(value) && value >= 0) return value;
  throw invalidSetting(setting, `${JSON.stringify(setting.text)} is not ${expected}`);
}

function parseSeconds(setting: Setting): number {
  const value = parseNumber(setting, 'a number of seconds');
  if (value > 0) return value;
  throw invalidSetting(setting, 'it must be greater than 0');
}

function parseBoolean(setting: Setting): boolean {
  const value = parseGoBoolean(setting.text);
  if (value !== undefined) return value;
  throw invalidSetting(setting, `${JSON.stringify(setting.text)} must be true or false`);
}

const msPerUnit: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };

/**
 * Parses the agent TTL, a Go duration such as 30s or 1m30s. The minimum is 2s, because etcd TTLs
 * are whole seconds and keys must be renewed before they expire.
 */
function parseAgentTtl(setting: Setting): number {
  const parts = [...setting.text.matchAll(/(\d+(?:\.\d+)?)(ms|s|m|h)/g)];
  const isWellFormed = parts.map(([part]) => part).join('') === setting.text && parts.length > 0;
  const ms = parts.reduce(
    (sum, [, count, unit = '']) => sum + Number(count) * (msPerUnit[unit] ?? 0),
    0,
  );
  if (isWellFormed && ms >= 2_000) return ms;
  const reason = isWellFormed
    ? 'is shorter than 2s'
    : 'is not a duration. Include the unit, as in 30s';
  throw invalidSetting(setting, `${JSON.stringify(setting.text)} ${reason}`);
}

function readPem(setting: Setting): string | undefined {
  if (setting.text === '') return undefined;
  try {
    return readPemFile(setting.text);
  } catch (error) {
    throw invalidSetting(setting, `cannot read ${setting.text}: ${errorMessage(error)}`);
  }
}

function invalidSetting({ source }: Setting, reason: string): FleetError {
  return new FleetError('E_FLEETD_CONFIG', `${source}: ${reason}`);
}
