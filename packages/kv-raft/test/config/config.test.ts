// Tests that every flag and environment variable of etcd 2.3.8 is either honored or rejected, never
// silently dropped.
import { describe, expect, it } from 'vitest';
import { readConfig } from '../../src/config/config.js';
import type { ServerConfig } from '../../src/config/config.js';
import { noLimits } from '../../src/config/limits.js';

type Environment = Readonly<Record<string, string>>;

function config(words: readonly string[], environment: Environment = {}): ServerConfig {
  const read = readConfig(words, environment);
  if (read.kind === 'exit') throw new Error(`exit ${read.code}: ${read.stderr}`);
  return read.config;
}

function refusal(words: readonly string[], environment: Environment = {}): [number, string] {
  const read = readConfig(words, environment);
  if (read.kind === 'config') throw new Error('expected the configuration to be rejected');
  return [read.code, read.stderr.split('\n')[0] ?? ''];
}

const variable = (name: string): string => `ETCD_${name.toUpperCase().replaceAll('-', '_')}`;

/** Each row has a flag, a non-default value, and the resulting configuration. */
const honoured: readonly (readonly [string, string, Partial<ServerConfig>])[] = [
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

const refused: readonly (readonly [string, string])[] = [
  ['experimental-v3demo', 'true'],
  ['experimental-gRPC-addr', '127.0.0.1:1'],
  ['experimental-auto-compaction-retention', '1'],
];

describe('supported flags', () => {
  it.each(honoured)(
    'applies -%s=%s from the command line and from the environment',
    (name, value, wanted) => {
      const none = config([]);

      const byFlag = config([`-${name}=${value}`]);
      const byVariable = config([], { [variable(name)]: value });

      const [field = ''] = Object.keys(wanted);
      expect(byFlag).toMatchObject(wanted);
      expect(byVariable).toMatchObject(wanted);
      expect(none[field as keyof ServerConfig]).not.toEqual(Object.values(wanted)[0]);
    },
  );

  it('applies -listen-client-urls when -advertise-client-urls is also set', () => {
    const read = config([], {
      ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379',
      ETCD_ADVERTISE_CLIENT_URLS: 'http://10.0.0.1:2379',
    });

    expect(read.listenClientUrls).toEqual(['http://0.0.0.0:2379']);
  });
});

describe('v3 demo flags', () => {
  it.each(refused)('rejects -%s=%s with a reason and a remedy', (name, value) => {
    const [lineCode, line] = refusal([`--${name}=${value}`]);
    const [variableCode, byVariable] = refusal([], { [variable(name)]: value });

    expect([lineCode, variableCode]).toEqual([1, 1]);
    expect(line).toContain(' is not supported: use --enable-v3. ');
    expect(line).toContain(`Remove -${name}, and unset ${variable(name)}`);
    expect(byVariable).toBe(line);
  });

  it.each(refused)('accepts -%s at its default value', (name, value) => {
    const fallback = { 'experimental-gRPC-addr': '127.0.0.1:2378' }[name];
    const isNumber = name === 'experimental-auto-compaction-retention';
    const word = fallback ?? (value === 'true' ? 'false' : isNumber ? '0' : '');

    expect(config([`-${name}=${word}`]).name).toBe('default');
  });
});

describe('command line', () => {
  it('accepts one or two dashes, an optional "=", and booleans without a value', () => {
    const read = config([
      '-name',
      'a',
      '--heartbeat-interval=20',
      '-debug',
      '--election-timeout',
      '0x7d0',
    ]);

    expect(read).toMatchObject({ name: 'a', heartbeatMs: 20, logLevel: 'debug', electionMs: 2000 });
  });

  it('overrides an environment variable, and warns that it is unused', () => {
    const read = config(['-name', 'line'], { ETCD_NAME: 'variable' });

    expect(read.name).toBe('line');
    expect(read.warnings).toContain(
      'recognized environment variable ETCD_NAME, but unused: shadowed by corresponding flag',
    );
  });

  it('reports the variables that it uses, but hides secret values', () => {
    const read = config([], { ETCD_NAME: 'n1', ETCD_DISCOVERY: 'http://d/TOKEN' });

    expect(read.notices).toEqual([
      'recognized and used environment variable ETCD_DISCOVERY=(not shown)',
      'recognized and used environment variable ETCD_NAME=n1',
    ]);
  });

  it('ignores an empty variable and warns about an unknown one', () => {
    const read = config([], { ETCD_NAME: '', ETCD_DATADIR: '/d', ETCD_UNSUPPORTED_ARCH: 'arm' });

    expect(read.name).toBe('default');
    expect(read.warnings).toContain(
      'unrecognized environment variable ETCD_DATADIR=/d; did you mean ETCD_DATA_DIR?',
    );
    expect(read.warnings.join()).not.toContain('ARCH');
  });

  it.each([
    [['-h'], 0],
    [['--help'], 0],
    [['--version'], 0],
    [['-version=T'], 0],
  ])('prints help or the version and exits with 0 for %j', (words, code) => {
    const read = readConfig(words, {});

    expect(read).toMatchObject({ kind: 'exit', code, stderr: '' });
    expect(read.kind === 'exit' ? read.stdout : '').toMatch(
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
  ])('exits with 2 and prints the usage for %j', (words, message) => {
    const read = readConfig(words, {});

    expect(refusal(words)).toEqual([2, message]);
    expect(read.kind === 'exit' ? read.stderr : '').toMatch(/\n +etcd2 -h \| --help\n/);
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
  ])('exits with 1 for the invalid settings %j', (words, message) => {
    expect(refusal(words)).toEqual([1, message]);
  });

  it('exits with 1 and names the variable that has an invalid value', () => {
    expect(refusal([], { ETCD_HEARTBEAT_INTERVAL: 'abc' })).toEqual([
      1,
      'invalid value "abc" for ETCD_HEARTBEAT_INTERVAL: strconv.ParseUint: parsing "abc": invalid syntax',
    ]);
  });
});

describe('etcd 0.4 flags', () => {
  it('maps them to their successors, and listens on the advertised ports', () => {
    const words = ['-addr', '10.0.0.1:4001', '-peer-addr', '10.0.0.1:7001'];

    const read = config(words);

    expect(read).toMatchObject({
      advertiseClientUrls: ['http://10.0.0.1:4001'],
      listenClientUrls: ['http://[::]:4001'],
      initialAdvertisePeerUrls: ['http://10.0.0.1:7001'],
      listenPeerUrls: ['http://[::]:7001'],
    });
    expect(config([...words, '-bind-addr', '0.0.0.0:1'])).toMatchObject({
      listenClientUrls: ['http://0.0.0.0:1'],
    });
  });

  it('uses https when certificates are configured', () => {
    const peers = ['-peer-addr', '10.0.0.1:7001', '-peer-cert-file', '/c', '-peer-key-file', '/k'];

    const read = config(['-addr', '10.0.0.1:4001', ...peers]);

    expect(read).toMatchObject({
      advertiseClientUrls: ['http://10.0.0.1:4001'],
      initialAdvertisePeerUrls: ['https://10.0.0.1:7001'],
      listenPeerUrls: ['https://[::]:7001'],
    });
  });

  it('reads them from environment variables too', () => {
    const read = config([], { ETCD_ADDR: '10.0.0.1:4001' });

    expect(read.advertiseClientUrls).toEqual(['http://10.0.0.1:4001']);
    expect(refusal([], { ETCD_PEERS: 'a:1' })).toEqual([
      1,
      'the variable ETCD_PEERS is no longer supported. Unset it',
    ]);
  });

  it('ignores obsolete flags with a warning, like etcd', () => {
    const read = config(['-snapshot', '-max-retry-attempts', '3'], { ETCD_VV: 'true' });

    expect(read.warnings).toEqual([
      'flag "-snapshot" is no longer supported - ignoring.',
      'flag "-max-retry-attempts" is no longer supported - ignoring.',
      'the variable ETCD_VV is no longer supported - ignoring.',
      'no data-dir provided, using default data-dir ./default.etcd',
    ]);
  });
});

describe('defaults', () => {
  it('matches etcd 2.3.8, with the member’s name in the initial cluster', () => {
    const read = config(['-name', 'n1']);

    const both = ['http://localhost:2380', 'http://localhost:7001'];
    expect(read).toMatchObject({
      dataDir: 'n1.etcd',
      snapshotCount: 10_000,
      heartbeatMs: 100,
      electionMs: 1_000,
      listenPeerUrls: both,
      listenClientUrls: ['http://localhost:2379', 'http://localhost:4001'],
      maxSnapshots: 5,
      maxWals: 5,
      initialClusterToken: 'etcd-cluster',
      discoveryFallback: 'proxy',
      strictReconfigCheck: false,
      proxy: 'off',
    });
    expect([...read.initialCluster]).toEqual([['n1', both]]);
  });

  it('does not require advertised client URLs with discovery and the proxy fallback', () => {
    const words = ['-discovery=http://d/T', '-listen-client-urls=http://a:1'];

    expect(config(words).advertiseClientUrlsGiven).toBe(false);
    expect(refusal([...words, '-discovery-fallback=exit'])[0]).toBe(1);
  });
});
