// Reads fleetd's raw settings from its config file and the environment. (fleet 1.0, fleetd/fleetd.go)
import { errorMessage, readLimitedSync, systemErrorCode } from '@corral/kit';
import { FleetError } from '../model/errors.js';

export type Environment = Readonly<Record<string, string | undefined>>;

export const defaults = {
  verbosity: '0',
  etcd_servers: 'http://127.0.0.1:2379,http://127.0.0.1:4001',
  etcd_username: '',
  etcd_password: '',
  etcd_keyfile: '',
  etcd_certfile: '',
  etcd_cafile: '',
  etcd_key_prefix: '/_coreos.com/fleet/',
  // The original fleet's default is 1 s, but an etcd election alone can take that long.
  etcd_request_timeout: '5.0',
  engine_reconcile_interval: '2.0',
  public_ip: '',
  metadata: '',
  agent_ttl: '30s',
  units_directory: '/run/fleet/units/',
  systemd_user: 'false',
  token_limit: '100',
  enable_grpc: 'false',
  disable_engine: 'false',
  disable_watches: 'false',
  // The remaining settings are Corral's extensions.
  machine_id_file: '/etc/machine-id',
  fence_file: '/run/fleet/fence',
  listen: '',
  default_metadata: '',
  reports_port: '0',
  disable_fencing: 'false',
  move_without_majority: 'false',
} as const;

export type SettingKey = keyof typeof defaults;

export type Setting = {
  readonly text: string;
  /** The setting's source for messages, such as `agent_ttl of /etc/fleet/fleet.conf` or `FLEET_AGENT_TTL`. */
  readonly source: string;
};

export type Settings = {
  readonly values: Readonly<Record<SettingKey, Setting>>;
  /** Messages that say which settings were ignored, and why. */
  readonly notices: readonly string[];
};

const defaultFile = '/etc/fleet/fleet.conf';
const fileBytesMax = 1024 * 1024;
const unsupportedKeys = ['verify_units', 'authorized_keys_file'];

/** Environment variables override the file. Throws FleetError E_FLEETD_CONFIG if the file cannot be read. */
export function readSettings(file: string | undefined, environment: Environment): Settings {
  const path = file ?? defaultFile;
  return parseSettings(environment, readFile(path, file === undefined), path);
}

/** Merges the defaults, the text of the config file at `path`, and the environment. No I/O. */
export function parseSettings(
  environment: Environment,
  fileText = '',
  path = defaultFile,
): Settings {
  const notices: string[] = [];
  const settings = new Map<string, Setting>();
  for (const [key, text] of parseFile(fileText)) {
    settings.set(key, { text, source: `${key} of ${path}` });
  }
  for (const key of [...Object.keys(defaults), ...unsupportedKeys]) {
    const name = `FLEET_${key.toUpperCase()}`;
    const text = environment[name] ?? '';
    if (text !== '') settings.set(key, { text: stripQuotes(text), source: name });
  }
  for (const [key, { source }] of settings) {
    if (unsupportedKeys.includes(key)) {
      notices.push(`Config option ${key} is no longer supported - ignoring`);
    } else if (!(key in defaults)) {
      notices.push(`ignoring unknown setting ${source}`);
    }
  }
  const values = Object.entries(defaults).map(([key, text]) => {
    return [key, settings.get(key) ?? { text, source: `default of ${key}` }] as const;
  });
  return { values: Object.fromEntries(values) as Settings['values'], notices };
}

function readFile(path: string, mayBeAbsent: boolean): string {
  try {
    return readLimitedSync(path, fileBytesMax).toString();
  } catch (error) {
    if (mayBeAbsent && systemErrorCode(error) === 'ENOENT') return '';
    const message = `cannot read the configuration ${path}: ${errorMessage(error)}`;
    throw new FleetError('E_FLEETD_CONFIG', message, { cause: error });
  }
}

/** Parses the `key=value` lines before the first section. `#` and `;` start comment lines. */
function parseFile(text: string): readonly (readonly [string, string])[] {
  const lines = text.split('\n').map((line) => line.trim());
  const section = lines.findIndex((line) => line.startsWith('['));
  const top = section < 0 ? lines : lines.slice(0, section);
  return top
    .filter((line) => line !== '' && !/^[#;]/.test(line))
    .map((line) => {
      const [, key = '', value = ''] = /^([^=]*)=?(.*)$/s.exec(line) ?? [];
      return [key.trim(), stripQuotes(value.trim())] as const;
    });
}

function stripQuotes(text: string): string {
  return /^(["'])(.*)\1$/.exec(text)?.[2] ?? text;
}
