// Tests that every flag and environment variable of etcd 2.3.8 is either honored or rejected, never
// silently dropped.
import { describe, expect, it } from 'vitest';
import { readConfig } from '../../src/config/config.js';
import type { ServerConfig } from '../../src/config/config.js';
import { noLimits } from '../../src/config/limits.js';

type Environment = Readonly<Record<string, string>>;

function parseConfig(args: readonly string[], environment: Environment = {}): ServerConfig {
  const result = readConfig(args, environment);
  if (result.kind === 'exit') throw new Error(`exit ${result.code}: ${result.stderr}`);
  return result.config;
}

function parseError(args: readonly string[], environment: Environment = {}): [number, string] {
  const result = readConfig(args, environment);
  if (result.kind === 'config') throw new Error('expected the configuration to be rejected');
  return [result.code, result.stderr.split('\n')[0] ?? ''];
}

const toVariableName = (name: string): string => `ETCD_${name.toUpperCase().replaceAll('-', '_')}`;

/** Each row has a flag, a non-default value, and the resulting configuration. */
const supportedFlags: readonly (readonly [string, string, Partial<ServerConfig>])[] = [
  ['name', 'n1', { name: 'n1' }],
  ['data-dir', '/d', { dataDir: '/d' }],
  ['wal-dir', '/w', { walDir: '/w' }],
  ['snapshot-count', '7', { snapshotCount: 7 }],
  ['heartbeat-interval', '50', { heartbeatMs: 50 }],
  ['election-timeout', '2000', { electionMs: 2000 }],
  ['listen-peer-urls', 'http://b:2,http://a:1', { listenPeerUrls: ['http://a:1', 'http://b:2'] }],
  ['max-snapshots', '0', { maxSnapshots: 0 }],
  ['max-wals', '9', { maxWals: 9 }],
  ['cors', 'http://a,http://b', { corsOrigins: ['http://a', 'http://b'] }],
  ['initial-advertise-peer-urls', 'http://a:1', { initialAdvertisePeerUrls: ['http://a:1'] }],
  ['initial-cluster', 'x=http://a:1', { initialCluster: new Map([['x', ['http://a:1']]]) }],
  ['initial-cluster-state', 'existing', { initialClusterState: 'existing' }],
  ['initial-cluster-token', 'tok', { initialClusterToken: 'tok' }],
  ['initial-data', '/b', { initialData: '/b' }],
  ['bump-revision', '1000', { bumpRevision: 1000 }],
  ['advertise-client-urls', 'http://a:1', { advertiseClientUrls: ['http://a:1'] }],
  ['discovery', 'http://d/T', { discovery: 'http://d/T' }],
  ['discovery-fallback', 'exit', { discoveryFallback: 'exit' }],
  ['discovery-proxy', 'p:1', { discoveryProxy: 'p:1' }],
  ['strict-reconfig-check', 'true', { strictReconfigCheck: true }],
  ['proxy', 'readonly', { proxy: 'readonly' }],
  ['proxy-failure-wait', '1', { proxyFailureWaitMs: 1 }],
  ['proxy-refresh-interval', '2', { proxyRefreshIntervalMs: 2 }],
  ['proxy-dial-timeout', '3', { proxyDialTimeoutMs: 3 }],
  ['proxy-write-timeout', '4', { proxyWriteTimeoutMs: 4 }],
  ['proxy-read-timeout', '5', { proxyReadTimeoutMs: 5 }],
  ['debug', 'true', { logLevel: 'debug' }],
  ['log-package-levels', 'wal=E', { logPackageLevels: new Map([['wal', 'error']]) }],
  ['limit-nodes', '7', { limits: { ...noLimits, nodes: 7 } }],
  ['limit-connections-per-address', '8', { limits: { ...noLimits, connectionsPerAddress: 8 } }],
  ['enable-pprof', 'true', { enablePprof: true }],
  ['discovery-srv', 'example.com', { discoverySrv: 'example.com' }],
  ['force-new-cluster', 'true', { forceNewCluster: true }],
  ['quorum-read', 'log', { quorumRead: 'log' }],
  ['failover', 'quick', { failover: 'quick' }],
  ['disk-reserve', '0', { diskReserveBytes: 0 }],
  ['watch-history', '10000', { watchHistory: 10_000 }],
  ['strict-requests', 'true', { strictRequests: true }],
  ['enable-v3', 'true', { enableV3: true }],
  ['removed-exit-code', '3', { removedExitCode: 3 }],
];

const unsupportedFlags: readonly (readonly [string, string])[] = [
  ['experimental-v3demo', 'true'],
  ['experimental-gRPC-addr', '127.0.0.1:1'],
  ['experimental-auto-compaction-retention', '1'],
];

describe('supported flags', () => {
  it.each(supportedFlags)(
    'applies -%s=%s from the command line and from the environment',
    (name, value, expected) => {
      const defaults = parseConfig([]);

      const fromFlag = parseConfig([`-${name}=${value}`]);
      const fromVariable = parseConfig([], { [toVariableName(name)]: value });

      const [field = ''] = Object.keys(expected);
      expect(fromFlag).toMatchObject(expected);
      expect(fromVariable).toMatchObject(expected);
      expect(defaults[field as keyof ServerConfig]).not.toEqual(Object.values(expected)[0]);
    },
  );

  it('applies -listen-client-urls when -advertise-client-urls is also set', () => {
    const result = parseConfig([], {
      ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379',
      ETCD_ADVERTISE_CLIENT_URLS: 'http://10.0.0.1:2379',
    });

    expect(result.listenClientUrls).toEqual(['http://0.0.0.0:2379']);
  });
});

describe('v3 demo flags', () => {
  it.each(unsupportedFlags)('rejects -%s=%s with a reason and a remedy', (name, value) => {
    const [flagCode, flagMessage] = parseError([`--${name}=${value}`]);
    const [variableCode, fromVariable] = parseError([], { [toVariableName(name)]: value });

    expect([flagCode, variableCode]).toEqual([1, 1]);
    expect(flagMessage).toContain(' is not supported: use --enable-v3. ');
    expect(flagMessage).toContain(`Remove -${name}, and unset ${toVariableName(name)}`);
    expect(fromVariable).toBe(flagMessage);
  });

  it.each(unsupportedFlags)('accepts -%s at its default value', (name, value) => {
    const fallback = { 'experimental-gRPC-addr': '127.0.0.1:2378' }[name];
    const isNumber = name === 'experimental-auto-compaction-retention';
    const defaultValue = fallback ?? (value === 'true' ? 'false' : isNumber ? '0' : '');

    expect(parseConfig([`-${name}=${defaultValue}`]).name).toBe('default');
  });
});

describe('command line', () => {
  it('accepts one or two dashes, an optional "=", and booleans without a value', () => {
    const result = parseConfig([
      '-name',
      'a',
      '--heartbeat-interval=20',
      '-debug',
      '--election-timeout',
      '0x7d0',
    ]);

    expect(result).toMatchObject({
      name: 'a',
      heartbeatMs: 20,
      logLevel: 'debug',
      electionMs: 2000,
    });
  });

  it('prefers a flag to its environment variable, with a warning', () => {
    const result = parseConfig(['-name', 'line'], { ETCD_NAME: 'variable' });

    expect(result.name).toBe('line');
    expect(result.warnings).toContain(
      'recognized environment variable ETCD_NAME, but unused: shadowed by corresponding flag',
    );
  });

  it('reports the variables that it uses, but hides secret values', () => {
    const result = parseConfig([], { ETCD_NAME: 'n1', ETCD_DISCOVERY: 'http://d/TOKEN' });

    expect(result.notices).toEqual([
      'recognized and used environment variable ETCD_DISCOVERY=(not shown)',
      'recognized and used environment variable ETCD_NAME=n1',
    ]);
  });

  it('ignores an empty variable and warns about an unknown one', () => {
    const result = parseConfig([], {
      ETCD_NAME: '',
      ETCD_DATADIR: '/d',
      ETCD_UNSUPPORTED_ARCH: 'arm',
    });

    expect(result.name).toBe('default');
    expect(result.warnings).toContain(
      'unrecognized environment variable ETCD_DATADIR=/d; did you mean ETCD_DATA_DIR?',
    );
    expect(result.warnings.join()).not.toContain('ARCH');
  });

  it.each([
    [['-h'], 0],
    [['--help'], 0],
    [['--version'], 0],
    [['-version=T'], 0],
  ])('prints help or the version and exits with 0 for %j', (args, code) => {
    const result = readConfig(args, {});

    expect(result).toMatchObject({ kind: 'exit', code, stderr: '' });
    expect(result.kind === 'exit' ? result.stdout : '').toMatch(
      /^usage: etcd2|^etcd Version: 2\.3\.8\n/,
    );
  });

  it.each([
    [['-nmae', 'a'], 'flag provided but not defined: -nmae. Did you mean -name?'],
    [['--zzzzzz'], 'flag provided but not defined: -zzzzzz'],
    [['-name'], 'flag needs an argument: -name'],
    [['---name=a'], 'bad flag syntax: ---name=a'],
    [['-peers=x'], 'flag "-peers" is no longer supported.'],
    [
      ['-heartbeat-interval=abc'],
      'invalid value "abc" for flag -heartbeat-interval: strconv.ParseUint: parsing "abc": invalid syntax',
    ],
    [
      ['-debug=maybe'],
      'invalid value "maybe" for flag -debug: strconv.ParseBool: parsing "maybe": invalid syntax',
    ],
    [
      ['-proxy=maybe'],
      'invalid value "maybe" for flag -proxy: invalid value. Choose one of off, readonly, on',
    ],
    [
      ['-listen-peer-urls=ftp://a:1'],
      'invalid value "ftp://a:1" for flag -listen-peer-urls: URL scheme must be http or https: ftp://a:1',
    ],
    [
      ['-addr=nowhere'],
      'invalid value "nowhere" for flag -addr: bad format in address specification (expected ' +
        'ip:port)',
    ],
    [
      ['-peer-addr=a.example:1'],
      'invalid value "a.example:1" for flag -peer-addr: bad IP in address specification ' +
        '(expected ip:port)',
    ],
    [
      ['-bind-addr=10.0.0.1:x'],
      'invalid value "10.0.0.1:x" for flag -bind-addr: strconv.ParseInt: parsing "x": ' +
        'invalid syntax (expected ip:port)',
    ],
  ])('exits with 2 and prints the usage for %j', (args, message) => {
    const result = readConfig(args, {});

    expect(parseError(args)).toEqual([2, message]);
    expect(result.kind === 'exit' ? result.stderr : '').toMatch(/\n +etcd2 -h \| --help\n/);
  });

  it.each([
    [['extra'], "error verifying flags, 'extra' is not a valid flag. See 'etcd --help'."],
    [['-debug', 'false'], "error verifying flags, 'false' is not a valid flag. See 'etcd --help'."],
    [
      ['-listen-client-urls=http://a:1'],
      "error verifying flags, -advertise-client-urls is required when -listen-client-urls is set explicitly. See 'etcd --help'.",
    ],
    [
      ['-heartbeat-interval=300'],
      "error verifying flags, -election-timeout[1000ms] should be at least as 5 times as -heartbeat-interval[300ms]. See 'etcd --help'.",
    ],
    [
      ['-election-timeout=60000'],
      "error verifying flags, -election-timeout[60000ms] is too long, and should be set less than 50000ms. See 'etcd --help'.",
    ],
    [
      ['-heartbeat-interval=0'],
      "error verifying flags, -heartbeat-interval must be >0 (set to 0ms). See 'etcd --help'.",
    ],
    [
      ['-initial-cluster=a=http://a:1', '-discovery=http://d/T'],
      'error verifying flags, multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", "discovery" or "discovery-srv". See \'etcd --help\'.',
    ],
    [
      ['-discovery-srv=example.com', '-discovery=http://d/T'],
      'error verifying flags, multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", "discovery" or "discovery-srv". See \'etcd --help\'.',
    ],
    [
      ['-discovery-srv=example.com', '-initial-cluster=a=http://a:1'],
      'error verifying flags, multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", "discovery" or "discovery-srv". See \'etcd --help\'.',
    ],
    [
      ['-discovery=127.0.0.1:2379/x'],
      'error verifying flags, -discovery=127.0.0.1:2379/x is not a valid discovery URL: ' +
        "expected http://HOST[:PORT]/TOKEN, or the same with https. See 'etcd --help'.",
    ],
    [
      ['-addr=10.0.0.1:1', '-advertise-client-urls=http://a:1'],
      "error verifying flags, Set only one of flags -advertise-client-urls and -addr. See 'etcd --help'.",
    ],
    [
      ['-watch-history=999'],
      'error verifying flags, -watch-history[999] must be at least 1000, as in etcd. See ' +
        "'etcd --help'.",
    ],
    [
      ['-removed-exit-code=256'],
      "error verifying flags, -removed-exit-code[256] must be between 0 and 255. See 'etcd --help'.",
    ],
    [['-initial-cluster=a='], 'error setting up initial cluster: Empty URL given for "a"'],
  ])('exits with 1 for the invalid settings %j', (args, message) => {
    expect(parseError(args)).toEqual([1, message]);
  });

  it('exits with 1 and names the variable that has an invalid value', () => {
    expect(parseError([], { ETCD_HEARTBEAT_INTERVAL: 'abc' })).toEqual([
      1,
      'invalid value "abc" for ETCD_HEARTBEAT_INTERVAL: strconv.ParseUint: parsing "abc": invalid syntax',
    ]);
  });
});

describe('etcd 0.4 flags', () => {
  it('maps -addr and -peer-addr to the advertise and listen URLs', () => {
    const args = ['-addr', '10.0.0.1:4001', '-peer-addr', '10.0.0.1:7001'];

    const result = parseConfig(args);

    expect(result).toMatchObject({
      advertiseClientUrls: ['http://10.0.0.1:4001'],
      listenClientUrls: ['http://[::]:4001'],
      initialAdvertisePeerUrls: ['http://10.0.0.1:7001'],
      listenPeerUrls: ['http://[::]:7001'],
    });
    expect(parseConfig([...args, '-bind-addr', '0.0.0.0:1'])).toMatchObject({
      listenClientUrls: ['http://0.0.0.0:1'],
    });
  });

  it('uses https when certificates are configured', () => {
    const peerArgs = [
      '-peer-addr',
      '10.0.0.1:7001',
      '-peer-cert-file',
      '/c',
      '-peer-key-file',
      '/k',
    ];

    const result = parseConfig(['-addr', '10.0.0.1:4001', ...peerArgs]);

    expect(result).toMatchObject({
      advertiseClientUrls: ['http://10.0.0.1:4001'],
      initialAdvertisePeerUrls: ['https://10.0.0.1:7001'],
      listenPeerUrls: ['https://[::]:7001'],
    });
  });

  it('reads the legacy flags from environment variables too', () => {
    const result = parseConfig([], { ETCD_ADDR: '10.0.0.1:4001' });

    expect(result.advertiseClientUrls).toEqual(['http://10.0.0.1:4001']);
    expect(parseError([], { ETCD_PEERS: 'a:1' })).toEqual([
      1,
      'the variable ETCD_PEERS is no longer supported. Unset it',
    ]);
  });

  it('ignores obsolete flags with a warning, like etcd', () => {
    const result = parseConfig(['-snapshot', '-max-retry-attempts', '3'], { ETCD_VV: 'true' });

    expect(result.warnings).toEqual([
      'flag "-snapshot" is no longer supported - ignoring.',
      'flag "-max-retry-attempts" is no longer supported - ignoring.',
      'the variable ETCD_VV is no longer supported - ignoring.',
      'no data-dir provided, using default data-dir ./default.etcd',
    ]);
  });
});

describe('defaults', () => {
  it('uses the defaults of etcd 2.3.8', () => {
    const result = parseConfig(['-name', 'n1']);

    const defaultPeerUrls = ['http://localhost:2380', 'http://localhost:7001'];
    expect(result).toMatchObject({
      dataDir: 'n1.etcd',
      snapshotCount: 10_000,
      heartbeatMs: 100,
      electionMs: 1_000,
      listenPeerUrls: defaultPeerUrls,
      listenClientUrls: ['http://localhost:2379', 'http://localhost:4001'],
      maxSnapshots: 5,
      maxWals: 5,
      initialClusterToken: 'etcd-cluster',
      discoveryFallback: 'proxy',
      strictReconfigCheck: false,
      proxy: 'off',
    });
    expect([...result.initialCluster]).toEqual([['n1', defaultPeerUrls]]);
  });

  it('does not require -advertise-client-urls if discovery can fall back to a proxy', () => {
    const args = ['-discovery=http://d/T', '-listen-client-urls=http://a:1'];

    expect(parseConfig(args).advertiseClientUrlsGiven).toBe(false);
    expect(parseError([...args, '-discovery-fallback=exit'])[0]).toBe(1);
  });
});
