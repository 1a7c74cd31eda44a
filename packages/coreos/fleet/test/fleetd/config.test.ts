import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { readConfig } from '../../src/fleetd/config.js';
import type { FleetdConfig } from '../../src/fleetd/config.js';
import { createTempDir } from '../support/temp-dir.js';

let dir: string;
let file: string;

beforeEach(() => {
  dir = createTempDir();
  file = join(dir, 'fleet.conf');
});

function loadConfig(
  text: string,
  environment: Readonly<Record<string, string>> = {},
): FleetdConfig {
  writeFileSync(file, text);
  const result = readConfig(['--config', file], environment);
  if (result.kind === 'exit') throw new Error(result.stderr);
  return result.config;
}

describe('fleetd settings', () => {
  it("uses fleet's defaults", () => {
    expect(loadConfig('')).toMatchObject({
      isVerbose: false,
      etcd: { endpoints: ['http://127.0.0.1:2379', 'http://127.0.0.1:4001'], username: undefined },
      keyPrefix: '/_coreos.com/fleet/',
      engineIntervalMs: 2_000,
      agentTtlMs: 30_000,
      publicIp: '',
      metadata: new Map(),
      pageLimit: 100,
      isEngineDisabled: false,
      isWatching: true,
      isFencing: true,
      movesInMinority: false,
      listen: [],
      reportsPort: 0,
      notices: [],
    });
  });

  it('parses the listen addresses and the reports port', () => {
    const text = 'listen=unix:///run/fleet.sock, http://127.0.0.1:49153\nreports_port=4002\n';

    expect(loadConfig(text)).toMatchObject({
      listen: [{ path: '/run/fleet.sock' }, { host: '127.0.0.1', port: 49_153 }],
      reportsPort: 4002,
    });
    expect(() => loadConfig('listen=/run/fleet.sock')).toThrow('Use unix:///PATH');
    expect(() => loadConfig('reports_port=70000')).toThrow('70000 is not a port');
  });

  it('applies default_metadata to the keys that the user has not set', () => {
    const text = 'default_metadata=role=worker\n';

    expect(loadConfig(text).metadata).toEqual(new Map([['role', 'worker']]));
    expect(loadConfig(text, { FLEET_METADATA: 'disk=ssd' }).metadata).toEqual(
      new Map([
        ['role', 'worker'],
        ['disk', 'ssd'],
      ]),
    );
    expect(loadConfig(text, { FLEET_METADATA: 'role=db' }).metadata).toEqual(
      new Map([['role', 'db']]),
    );
  });

  it('reads the config file, and lets the environment override it', () => {
    const text = `
      # comment
      ; comment
      verbosity=1
      etcd_servers=["http://10.0.0.1:2379", "http://10.0.0.2:2379"]
      public_ip = "10.0.0.3"
      metadata="region=eu, disk = ssd,nonsense,region=us"
      agent_ttl="1m30s"
      disable_watches=true
      [section]
      verbosity=0
    `;

    expect(loadConfig(text, { FLEET_PUBLIC_IP: '10.0.0.4', FLEET_METADATA: '' })).toMatchObject({
      isVerbose: true,
      etcd: { endpoints: ['http://10.0.0.1:2379', 'http://10.0.0.2:2379'] },
      publicIp: '10.0.0.4',
      metadata: new Map([
        ['region', 'us'],
        ['disk', 'ssd'],
      ]),
      agentTtlMs: 90_000,
      isWatching: false,
    });
  });

  it('ignores removed and unknown settings with a notice', () => {
    const { notices } = loadConfig('verify_units=true\nagent_tll=30s\nunits_directory=/x\n', {
      FLEET_AUTHORIZED_KEYS_FILE: '/keys',
      FLEET_ENABLE_GRPC: 'true',
    });

    expect(notices).toEqual([
      'Config option verify_units is no longer supported - ignoring',
      `ignoring unknown setting agent_tll of ${file}`,
      'Config option authorized_keys_file is no longer supported - ignoring',
      'enable_grpc is ignored: states are reported only to the registry',
      'units_directory is ignored: units are kept in /run/fleet/units/',
    ]);
  });

  it.each([
    ['FLEET_AGENT_TTL', '30', '"30" is not a duration. Include the unit, as in 30s'],
    ['FLEET_AGENT_TTL', '1s', '"1s" is shorter than 2s'],
    ['FLEET_ETCD_SERVERS', '127.0.0.1:2379', '"127.0.0.1:2379" is not a URL. Use http://HOST:PORT'],
    ['FLEET_ENGINE_RECONCILE_INTERVAL', '0', 'it must be greater than 0'],
    ['FLEET_ETCD_REQUEST_TIMEOUT', '1s', '"1s" is not a number of seconds'],
    ['FLEET_DISABLE_ENGINE', 'yes', '"yes" must be true or false'],
    ['FLEET_ETCD_CAFILE', '/no/ca', 'cannot read /no/ca: ENOENT'],
    [
      'FLEET_SYSTEMD_USER',
      'true',
      'only the system instance of systemd is supported. Remove this setting',
    ],
  ])('rejects %s=%s', (name, value, message) => {
    expect(() => loadConfig('', { [name]: value })).toThrow(
      expect.objectContaining({
        code: 'E_FLEETD_CONFIG',
        message: expect.stringContaining(`${name}: ${message}`) as string,
      }) as Error,
    );
  });
});

describe('the fleetd command line', () => {
  it.each([
    [['--version'], 0, 'fleetd version v1.0.0\n'],
    [['version'], 0, 'fleetd version v1.0.0\n'],
    [['list-units'], 1, 'Did you mean to invoke fleetctl instead?'],
    [['--nonsense'], 2, 'flag provided but not defined: -nonsense'],
    [['--help'], 0, 'Usage of fleetd:'],
  ])('handles %j with exit code %i', (args, code, text) => {
    const result = readConfig(args, {});

    expect(result).toMatchObject({ kind: 'exit', code });
    expect(result.kind === 'exit' && result.stdout + result.stderr).toContain(text);
  });

  it.each([['missing'], ['.']])('rejects a config path that is not a readable file: %s', (name) => {
    expect(() => readConfig(['--config', join(dir, name)], {})).toThrow(
      `cannot read the configuration ${join(dir, name)}`,
    );
  });
});
