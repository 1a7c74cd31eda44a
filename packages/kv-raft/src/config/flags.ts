// The command lines of etcd 3.6 (with what 3.4 and 3.5 have besides) and of etcd 2.3.8, and what is Corral's own.
// Each flag is described once. Help prints them in this order.
import { proxyFlags } from '@corral/proxy/flags';
import type { Flag, FlagKind, Program } from '@corral/server-kit';
import { failovers } from './failover.js';
import { checksItself, featureNames, features, readFeatures } from './features.js';
import { serverVersion, v3ServerVersion } from './version.js';

const peers = 'http://localhost:2380';
const clients = 'http://localhost:2379';
const noDatabase = { idle: 'keys are in memory, and on disk in the log and its snapshots' };
const noTracing = 'there is no tracing here';
const noV3Discovery = {
  missing: 'members are not found through the v3 API. Use --discovery or --initial-cluster',
};
const v3DiscoveryIdle = { idle: 'members are not found through the v3 API' };
const needsV3 = { missing: 'use --enable-v3' };
const notToldApart = { missing: 'such certificates are not told apart here' };
const oneForBoth = { missing: 'give one that is good for both' };
const gatewayNeedsNone = { idle: 'the JSON gateway needs none' };
const givenUpSooner = { idle: 'a silent member is given up after an election time-out' };

type Remarks = Pick<Flag, 'choices' | 'check' | 'missing' | 'idle'>;
type Described = Omit<Flag, 'group'>;

function flag(
  name: string,
  kind: FlagKind,
  fallback: string,
  help: string,
  remarks: Remarks = {},
): Described {
  return { name, kind, fallback, help, ...remarks };
}

/** One that 3.5 calls experimental. */
function renamed(...[name, kind, fallback, help, remarks]: Parameters<typeof flag>): Described {
  return { ...flag(name, kind, fallback, help, remarks), formerly: `experimental-${name}` };
}

/** Such flags that change nothing here, for one reason. */
function idle(
  why: string,
  ...rows: readonly (readonly [string, FlagKind, string, string])[]
): readonly Described[] {
  return rows.map((row) => renamed(...row, { idle: why }));
}

function group(name: string, flags: readonly Described[]): readonly Flag[] {
  return flags.map((one) => ({ ...one, group: name }));
}

const member = group('member', [
  flag('name', 'text', 'default', 'human-readable name of this member'),
  flag('data-dir', 'text', '', 'data directory (default NAME.etcd)'),
  flag('wal-dir', 'text', '', 'directory of the write-ahead log (default in data-dir)'),
  flag('snapshot-count', 'number', '10000', 'committed entries between two snapshots'),
  flag('heartbeat-interval', 'number', '100', 'milliseconds between heartbeats'),
  flag('election-timeout', 'number', '1000', 'milliseconds without a leader before an election'),
  flag('initial-election-tick-advance', 'boolean', 'true', 'elect sooner at the start', {
    idle: 'the first election waits for nothing in any case',
  }),
  flag('listen-peer-urls', 'urls', peers, 'URLs to listen on for other members'),
  flag('listen-client-urls', 'urls', clients, 'URLs to listen on for clients'),
  flag(
    'listen-client-http-urls',
    'text',
    '',
    'URLs to listen on for HTTP alone; listen-client-urls then speak gRPC alone',
  ),
  flag('max-snapshots', 'number', '5', 'snapshot files kept (0 = all)'),
  flag('max-wals', 'number', '5', 'log segments kept (0 = all)'),
  flag(
    'quota-backend-bytes',
    'integer',
    '0',
    'bytes of keys, values and history, above which only deletions go on (0 = 2 GiB, below 0 = no limit)',
  ),
  flag('backend-bbolt-freelist-type', 'text', 'map', 'kind of free list', noDatabase),
  flag('backend-batch-interval', 'duration', '0s', 'time between commits', noDatabase),
  flag('backend-batch-limit', 'number', '0', 'operations between commits', noDatabase),
  flag('max-txn-ops', 'number', '128', 'most operations of a transaction'),
  flag('max-request-bytes', 'number', '1572864', 'most bytes of a request'),
  flag(
    'max-concurrent-streams',
    'number',
    '4294967295',
    'most calls and watches of one connection at a time',
  ),
  flag(
    'grpc-keepalive-min-time',
    'duration',
    '5s',
    'least time between two pings of a client; one that pings more often loses its connection',
  ),
  flag(
    'grpc-keepalive-interval',
    'duration',
    '2h',
    'silence after which a client is asked whether it is there (0 = never)',
  ),
  flag('grpc-keepalive-timeout', 'duration', '20s', 'time that it has to answer'),
  flag('socket-reuse-port', 'boolean', 'false', 'share a port with other programs', {
    missing: 'Node does not share ports',
  }),
  flag('socket-reuse-address', 'boolean', 'false', 'take an address that was just left', {
    idle: 'this is always so',
  }),
  flag('raft-read-timeout', 'duration', '5s', 'time to read from a member', givenUpSooner),
  flag('raft-write-timeout', 'duration', '5s', 'time to write to a member', givenUpSooner),
]);

const clustering = group('clustering', [
  flag('initial-advertise-peer-urls', 'urls', peers, 'peer URLs told to the other members'),
  flag(
    'initial-cluster',
    'text',
    `default=${peers}`,
    'initial members as NAME=URL, comma separated',
  ),
  flag('initial-cluster-state', 'choice', 'new', 'new or existing', {
    choices: ['new', 'existing'],
  }),
  flag('initial-cluster-token', 'text', 'etcd-cluster', 'token that tells clusters apart'),
  flag('advertise-client-urls', 'urls', clients, 'client URLs told to clients'),
  flag('discovery', 'text', '', 'discovery URL'),
  flag('discovery-fallback', 'choice', 'proxy', 'when discovery is full: exit or proxy', {
    choices: ['proxy', 'exit'],
  }),
  flag('discovery-proxy', 'text', '', 'HTTP proxy for the discovery service'),
  flag('discovery-token', 'text', '', 'token of the cluster in another etcd', noV3Discovery),
  flag('discovery-endpoints', 'text', '', 'addresses of that etcd', noV3Discovery),
  ...(
    [
      ['dial-timeout', 'duration', '2s', 'time to connect to it'],
      ['request-timeout', 'duration', '5s', 'time that it has to answer'],
      ['keepalive-time', 'duration', '2s', 'silence after which it is asked whether it is there'],
      ['keepalive-timeout', 'duration', '6s', 'time that it has to answer then'],
      ['insecure-transport', 'boolean', 'true', 'ask it without TLS'],
      ['insecure-skip-tls-verify', 'boolean', 'false', 'take any certificate from it'],
      ['cert', 'text', '', 'certificate to show it'],
      ['key', 'text', '', 'key of that'],
      ['cacert', 'text', '', 'CA of its certificate'],
      ['user', 'text', '', 'user, or user:password'],
      ['password', 'text', '', 'password of the user'],
    ] as const
  ).map(([name, kind, fallback, help]) =>
    flag(`discovery-${name}`, kind, fallback, help, v3DiscoveryIdle),
  ),
  flag('discovery-srv', 'text', '', 'DNS domain whose SRV records are the members'),
  flag('discovery-srv-name', 'text', '', 'what the names of these SRV records end with'),
  flag(
    'strict-reconfig-check',
    'boolean',
    'true',
    'refuse membership changes that would lose quorum',
  ),
  flag('pre-vote', 'boolean', 'true', 'ask before an election', { idle: 'members always ask' }),
  flag('auto-compaction-mode', 'choice', 'periodic', 'periodic or revision', {
    choices: ['periodic', 'revision'],
  }),
  flag(
    'auto-compaction-retention',
    'text',
    '0',
    'history that is kept: hours, a time such as 5m, or revisions (0 = all)',
  ),
  flag('enable-v2', 'boolean', 'false', 'serve the v2 API, too'),
  flag('experimental-enable-v2v3', 'text', '', 'prefix of v2 keys among those of v3', {
    missing: 'v2 keys have a store of their own. Use --enable-v2',
  }),
  flag('v2-deprecation', 'text', 'write-only', 'what becomes of v2 data', {
    idle: 'v2 data stay, whether they are served or not',
  }),
]);

const security = group('security', [
  flag('cert-file', 'text', '', 'certificate for clients'),
  flag('key-file', 'text', '', 'key for clients'),
  flag('client-cert-file', 'text', '', 'certificate of the JSON gateway', gatewayNeedsNone),
  flag('client-key-file', 'text', '', 'key of the JSON gateway', gatewayNeedsNone),
  flag('client-cert-auth', 'boolean', 'false', 'demand client certificates'),
  flag('client-crl-file', 'text', '', 'revoked client certificates', notToldApart),
  flag('client-cert-allowed-hostname', 'text', '', 'names in client certificates', notToldApart),
  flag('trusted-ca-file', 'text', '', 'CA of client certificates'),
  flag('auto-tls', 'boolean', 'false', 'make a certificate for clients'),
  flag('peer-cert-file', 'text', '', 'certificate for peers'),
  flag('peer-key-file', 'text', '', 'key for peers'),
  flag('peer-client-cert-file', 'text', '', 'another one as a client of peers', oneForBoth),
  flag('peer-client-key-file', 'text', '', 'its key', oneForBoth),
  flag('peer-client-cert-auth', 'boolean', 'false', 'demand peer certificates'),
  flag('peer-trusted-ca-file', 'text', '', 'CA of peer certificates'),
  flag('peer-auto-tls', 'boolean', 'false', 'make a certificate for peers'),
  flag('self-signed-cert-validity', 'number', '1', 'years that it is valid'),
  flag('peer-crl-file', 'text', '', 'revoked peer certificates', notToldApart),
  flag('peer-cert-allowed-cn', 'text', '', 'common names of peer certificates', notToldApart),
  flag('peer-cert-allowed-hostname', 'text', '', 'names in peer certificates', notToldApart),
  flag('cipher-suites', 'text', '', 'cipher suites of TLS 1.2, as Go names them'),
  flag('tls-min-version', 'choice', 'TLS1.2', 'oldest version of TLS', {
    choices: ['TLS1.2', 'TLS1.3'],
  }),
  flag('tls-max-version', 'choice', '', 'newest version of TLS', {
    choices: ['', 'TLS1.2', 'TLS1.3'],
  }),
  flag('cors', 'text', '*', 'comma-separated list of allowed origins'),
  flag('host-whitelist', 'text', '*', 'hosts that HTTP requests may name', {
    missing: 'requests are taken whatever host they name. Listen where none but your clients come',
  }),
]);

const auth = group('auth', [
  flag(
    'auth-token',
    'text',
    'simple',
    'simple, or jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=5m',
  ),
  flag('auth-token-ttl', 'number', '300', 'seconds after which an idle token ends'),
  flag('bcrypt-cost', 'number', '10', 'cost of a password hash, from 4 to 31'),
]);

const monitoring = group('monitoring', [
  flag('enable-pprof', 'boolean', 'false', 'profiles of Node below /debug/pprof/'),
  flag('metrics', 'choice', 'basic', 'basic, or extensive with the times of calls', {
    choices: ['basic', 'extensive'],
  }),
  flag('listen-metrics-urls', 'text', '', 'more URLs to listen on, for /metrics and /health alone'),
  flag('logger', 'choice', 'zap', 'form of the log', {
    choices: ['zap', 'capnslog'],
    idle: 'the log is JSON, line by line',
  }),
  flag('log-outputs', 'text', 'default', 'stderr, stdout, and files'),
  flag('log-level', 'choice', 'info', 'debug, info, warn or error', {
    choices: ['debug', 'info', 'warn', 'error', 'dpanic', 'panic', 'fatal'],
  }),
  flag('enable-grpc-gateway', 'boolean', 'true', 'serve JSON below /v3/'),
  flag('log-format', 'choice', 'json', 'json or console', { choices: ['json', 'console'] }),
  flag('enable-log-rotation', 'boolean', 'false', 'begin new files for the log', {
    missing: 'use logrotate with copytruncate',
  }),
  flag('log-rotation-config-json', 'text', '', 'when to begin one', {
    idle: 'the log is not rotated',
  }),
  flag('debug', 'boolean', 'false', 'of 3.4: log at debug level'),
  flag('log-output', 'text', '', 'of 3.4: the same as log-outputs'),
  flag('log-package-levels', 'text', '', 'of 3.4: levels by package'),
]);

/** Experimental in 3.5, and named so. */
const newer = group('newer', [
  flag('feature-gates', 'features', '', `NAME=true, comma separated, of ${featureNames}`, {
    check: readFeatures,
  }),
  renamed(
    'watch-progress-notify-interval',
    'duration',
    '10m',
    'time between notes to watches that have no events',
  ),
  renamed('max-learners', 'number', '1', 'most learners at a time; the same for all members'),
  ...idle(
    checksItself,
    ['corrupt-check-time', 'duration', '0s', 'time between comparisons of data'],
    ['compact-hash-check-time', 'duration', '1m', 'time between comparisons after compactions'],
  ),
  ...idle(
    noDatabase.idle,
    ['compaction-batch-limit', 'number', '1000', 'revisions of a step of a compaction'],
    ['compaction-sleep-interval', 'duration', '0s', 'pause between two steps'],
    ['memory-mlock', 'boolean', 'false', 'keep the database in memory'],
    ['bootstrap-defrag-threshold-megabytes', 'number', '0', 'defragment at the start'],
  ),
  ...idle('there are no downgrades', [
    'downgrade-check-time',
    'duration',
    '5s',
    'time between looks at a downgrade',
  ]),
  renamed(
    'warning-apply-duration',
    'duration',
    '100ms',
    'time after which a change or a reading is logged as slow',
  ),
  ...idle('slow calls are seen in the metrics alone', [
    'warning-unary-request-duration',
    'duration',
    '300ms',
    'time after which a call is slow',
  ]),
  ...idle('the log keeps what it has room for', [
    'snapshot-catchup-entries',
    'number',
    '5000',
    'entries kept for slow members',
  ]),
  renamed(
    'peer-skip-client-san-verification',
    'boolean',
    'false',
    'take peers whatever names their certificates have',
    { missing: 'give certificates that name the hosts of the peer URLs' },
  ),
  renamed('enable-distributed-tracing', 'boolean', 'false', 'tracing', { missing: noTracing }),
  ...idle(
    noTracing,
    ['distributed-tracing-address', 'text', 'localhost:4317', 'tracing'],
    ['distributed-tracing-service-name', 'text', 'etcd', 'tracing'],
    ['distributed-tracing-instance-id', 'text', '', 'tracing'],
    ['distributed-tracing-sampling-rate', 'number', '0', 'tracing'],
  ),
]);

const older = group('older', [
  ...features.flatMap(({ name, formerly, isOn, idle: why }) =>
    formerly === undefined
      ? []
      : [
          flag(formerly, 'boolean', String(isOn), `of 3.5: feature ${name}`, {
            ...(why === undefined ? {} : { idle: why }),
          }),
        ],
  ),
  flag(
    'experimental-backend-bbolt-freelist-type',
    'text',
    'map',
    'of 3.4: kind of free list',
    noDatabase,
  ),
  flag('next-cluster-version-compatible', 'boolean', 'false', 'of 3.4: go back', {
    idle: 'there is no way back to an older version',
  }),
]);

const corral = [
  ...group('corral', [
    flag(
      'initial-data',
      'text',
      '',
      'backup, data folder or snapshot that a new cluster begins with; the same for all members',
    ),
    flag(
      'bump-revision',
      'number',
      '0',
      'revisions that the v3 keys of -initial-data leave out, so that watches of old clients end',
    ),
    flag('quorum-read', 'choice', 'index', 'index (ReadIndex) or log (an entry, as etcd 2.3)', {
      choices: ['index', 'log'],
    }),
    flag('failover', 'choice', 'etcd', 'what clients see of a lost leader: etcd or quick', {
      choices: failovers,
    }),
    flag('disk-reserve', 'number', '4194304', 'bytes kept for a full disk'),
    flag(
      'watch-history',
      'number',
      '1000',
      'past events that a watch can begin from; more help who watches what seldom changes',
    ),
    flag(
      'strict-requests',
      'boolean',
      'false',
      'refuse bodies that are no form and parameters that do not exist; etcd ignores them',
    ),
    flag(
      'removed-exit-code',
      'number',
      '0',
      'exit code of a member that was removed, for supervisors that look at it',
    ),
  ]),
  ...group(
    'limits',
    (
      [
        ['head-bytes', 'of request line and headers (else 431; etcd: 1 MiB)'],
        ['url-bytes', 'of a URL (else 414)'],
        ['headers', 'of a request (else 431)'],
        ['form-bytes', 'of a form (else 413; etcd: 10 MiB, else 400)'],
        ['value-bytes', 'of a value (else 413)'],
        ['key-bytes', 'of a key (else 414)'],
        ['key-depth', 'segments of a key (else 414)'],
        ['nodes', 'in a listing (else 413)'],
        ['watches', 'open on this member (else 503)'],
        ['connections-per-address', 'of clients (else closed at once)'],
      ] as const
    ).map(([name, most]) => flag(`limit-${name}`, 'number', '0', `most ${most}; 0 = as etcd`)),
  ),
];

const last = [
  ...group('unsafe', [
    flag('force-new-cluster', 'boolean', 'false', 'one-member cluster from existing data'),
    flag('unsafe-no-fsync', 'boolean', 'false', 'do not wait for the disk', {
      idle: 'what is acknowledged is always on disk',
    }),
  ]),
  ...group('file', [
    flag('config-file', 'text', '', 'YAML with these flags; then no others count'),
  ]),
  ...group('version', [flag('version', 'boolean', 'false', 'print the version and exit')]),
];

/** They come from 0.4. */
const ignored = [
  'cluster-active-size',
  'cluster-remove-delay',
  'cluster-sync-interval',
  'config',
  'force',
  'max-result-buffer',
  'max-retry-attempts',
  'peer-heartbeat-interval',
  'peer-election-timeout',
  'retry-interval',
  'snapshot',
  'v',
  'vv',
];

export const etcd: Program = {
  name: 'etcd',
  version: v3ServerVersion,
  defaults: '3.6',
  flags: [
    ...member,
    ...clustering,
    ...security,
    ...auth,
    ...monitoring,
    ...newer,
    ...older,
    ...proxyFlags,
    ...corral,
    ...last,
  ],
  refused: [],
  ignored,
  legacyAddresses: new Map(),
};

const oldPeers = `${peers},http://localhost:7001`;
const oldClients = `${clients},http://localhost:4001`;

/** Where etcd 2.3 differs in a flag that etcd 3.6 has, too. These stay with `--defaults=3.6`: no CORS is safer. */
const differing: Readonly<Record<string, Partial<Described>>> = {
  'listen-peer-urls': { fallback: oldPeers },
  'listen-client-urls': { fallback: oldClients },
  cors: { fallback: '' },
  'initial-advertise-peer-urls': { fallback: oldPeers },
  'initial-cluster': { fallback: `default=${peers},default=http://localhost:7001` },
  'advertise-client-urls': { fallback: oldClients },
  'discovery-fallback': { choices: ['exit', 'proxy'] },
  debug: { help: 'log at debug level' },
  'log-package-levels': { help: 'levels by package: etcdserver=WARNING,rafthttp=DEBUG' },
};

/** The defaults of etcd 2.3 that `--defaults=3.6` replaces. */
const lenient: Readonly<Record<string, Partial<Described>>> = {
  'strict-reconfig-check': { fallback: 'false' },
};

/** Some flags that etcd 3.6 has, too, in a group of the help of etcd 2.3. */
function shared(name: string, ...names: readonly string[]): readonly Flag[] {
  return etcd.flags
    .filter((one) => names.includes(one.name))
    .map((one) => ({ ...one, ...differing[one.name], ...lenient[one.name], group: name }));
}

const etcd2Flags = [
  ...shared('member', 'name', 'data-dir', 'wal-dir', 'snapshot-count', 'heartbeat-interval'),
  ...shared('member', 'election-timeout', 'listen-peer-urls', 'listen-client-urls'),
  ...shared('member', 'max-snapshots', 'max-wals', 'cors'),
  ...shared('clustering', 'initial-advertise-peer-urls', 'initial-cluster'),
  ...shared('clustering', 'initial-cluster-state', 'initial-cluster-token'),
  ...shared('clustering', 'advertise-client-urls', 'discovery', 'discovery-fallback'),
  ...shared('clustering', 'discovery-proxy', 'discovery-srv', 'strict-reconfig-check'),
  ...proxyFlags,
  ...group('security', [
    flag('ca-file', 'text', '', 'deprecated: trusted-ca-file and client-cert-auth in one'),
  ]),
  ...shared('security', 'cert-file', 'key-file', 'client-cert-auth', 'trusted-ca-file'),
  ...group('security', [
    flag(
      'peer-ca-file',
      'text',
      '',
      'deprecated: peer-trusted-ca-file and peer-client-cert-auth in one',
    ),
  ]),
  ...shared('security', 'peer-cert-file', 'peer-key-file', 'peer-client-cert-auth'),
  ...shared('security', 'peer-trusted-ca-file'),
  ...shared('logging', 'debug', 'log-package-levels'),
  ...shared('unsafe', 'force-new-cluster'),
  ...shared('profiling', 'enable-pprof'),
  ...group('experimental', [
    flag('experimental-v3demo', 'boolean', 'false', 'v3 API', needsV3),
    flag('experimental-gRPC-addr', 'text', '127.0.0.1:2378', 'v3 API address', needsV3),
    flag('experimental-auto-compaction-retention', 'number', '0', 'v3 API', needsV3),
  ]),
  ...group('corral', [
    flag(
      'enable-v3',
      'boolean',
      'false',
      'serve the v3 API too, on the same ports, and take the flags of etcd 3.6',
    ),
    flag(
      'defaults',
      'choice',
      '2.3',
      '2.3, or 3.6: strict-reconfig-check is on, and clients are served only after a first quorum',
      { choices: ['2.3', '3.6'] },
    ),
  ]),
  ...corral,
  ...shared('version', 'version'),
];

export const etcd2: Program = {
  name: 'etcd2',
  version: serverVersion,
  defaults: '2.3',
  flags: etcd2Flags,
  refused: ['peers', 'peers-file'],
  ignored,
  // They come from 0.4, like those that are refused or ignored. Each takes ip:port.
  legacyAddresses: new Map([
    ['addr', 'advertise-client-urls'],
    ['bind-addr', 'listen-client-urls'],
    ['peer-addr', 'initial-advertise-peer-urls'],
    ['peer-bind-addr', 'listen-peer-urls'],
  ]),
};

const isOfEtcd2 = new Set([...etcd2Flags.map(({ name }) => name), 'config-file']);

/** One that serves the v3 API. Flags that cannot be used are as unknown to it as to etcd 2.3. */
export const etcd2WithV3: Program = {
  ...etcd2,
  flags: [
    ...etcd2Flags,
    ...etcd.flags
      .filter(({ name, missing }) => !isOfEtcd2.has(name) && missing === undefined)
      .map((one) =>
        one.name === 'enable-v2' ? { ...one, fallback: 'true', idle: 'it is always served' } : one,
      ),
  ],
};

/** An `etcd2` that behaves like `etcd` toward clients, and keeps its own command line. */
export function withDefaultsOfEtcd(program: Program): Program {
  const strict = etcd.flags.filter(({ name }) => name in lenient);
  const flags = program.flags.map((one) => strict.find(({ name }) => name === one.name) ?? one);
  return { ...program, defaults: etcd.defaults, flags };
}
