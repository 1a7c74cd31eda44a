// The command-line flags of etcd 3.6 (plus those that only 3.4 and 3.5 have), of etcd 2.3.8, and of
// Corral itself. Each flag is defined once, and the help text lists them in this order.
import { proxyFlags } from '@corral/proxy/flags';
import type { Flag, FlagKind, ProgramSpec } from '@corral/server-kit';
import { failoverModes } from './failover.js';
import { corruptCheckReason, featureNames, features, parseFeatureGates } from './features.js';
import { serverVersion, v3ServerVersion } from './version.js';

const defaultPeerUrl = 'http://localhost:2380';
const defaultClientUrl = 'http://localhost:2379';
const noDatabase = {
  idle:
    'Corral has no bbolt database; it keeps keys in memory and persists them in the log and ' +
    'snapshots',
};
const noTracing = 'Corral does not support tracing';
const noV3Discovery = {
  missing: 'Corral has no v3 discovery. Use --discovery or --initial-cluster',
};
const v3DiscoveryUnused = { idle: 'Corral has no v3 discovery' };
const needsV3 = { missing: 'use --enable-v3' };
const noCertFiltering = {
  missing: 'Corral does not filter certificates by name or by revocation list',
};
const noSeparatePeerCert = {
  missing: 'use one peer certificate that is valid for both server and client authentication',
};
const gatewayCertUnused = { idle: 'the JSON gateway does not need a certificate' };
const raftTimeoutUnused = {
  idle: 'an unresponsive member is disconnected after one election timeout',
};

type FlagOptions = Pick<Flag, 'choices' | 'check' | 'missing' | 'idle'>;
type UngroupedFlag = Omit<Flag, 'group'>;

function flag(
  name: string,
  kind: FlagKind,
  defaultValue: string,
  help: string,
  options: FlagOptions = {},
): UngroupedFlag {
  return { name, kind, fallback: defaultValue, help, ...options };
}

/** Defines a flag that etcd 3.5 names `experimental-NAME`, and that accepts both names. */
function formerlyExperimental(
  ...[name, kind, defaultValue, help, options]: Parameters<typeof flag>
): UngroupedFlag {
  return { ...flag(name, kind, defaultValue, help, options), formerly: `experimental-${name}` };
}

/** Defines formerly experimental flags that have no effect in Corral, all for the same reason. */
function noEffectFlags(
  reason: string,
  ...rows: readonly (readonly [string, FlagKind, string, string])[]
): readonly UngroupedFlag[] {
  return rows.map((row) => formerlyExperimental(...row, { idle: reason }));
}

function group(name: string, flags: readonly UngroupedFlag[]): readonly Flag[] {
  return flags.map((definition) => ({ ...definition, group: name }));
}

const memberFlags = group('member', [
  flag('name', 'text', 'default', 'human-readable name of this member'),
  flag('data-dir', 'text', '', 'data directory (default NAME.etcd)'),
  flag('wal-dir', 'text', '', 'directory of the write-ahead log (default in data-dir)'),
  flag('snapshot-count', 'number', '10000', 'number of committed entries between snapshots'),
  flag('heartbeat-interval', 'number', '100', 'milliseconds between heartbeats'),
  flag('election-timeout', 'number', '1000', 'milliseconds without a leader before an election'),
  flag(
    'initial-election-tick-advance',
    'boolean',
    'true',
    'shorten the first election timeout after startup',
    {
      idle: 'the first election always starts without delay',
    },
  ),
  flag('listen-peer-urls', 'urls', defaultPeerUrl, 'URLs to listen on for peer traffic'),
  flag('listen-client-urls', 'urls', defaultClientUrl, 'URLs to listen on for client traffic'),
  flag(
    'listen-client-http-urls',
    'text',
    '',
    'URLs to listen on for HTTP only; listen-client-urls then serve gRPC only',
  ),
  flag('max-snapshots', 'number', '5', 'number of snapshot files to keep (0 = all)'),
  flag('max-wals', 'number', '5', 'number of write-ahead log segments to keep (0 = all)'),
  flag(
    'quota-backend-bytes',
    'integer',
    '0',
    'size limit in bytes for keys, values and history; above it, only deletions are ' +
      'accepted (0 = 2 GiB, negative = no limit)',
  ),
  flag('backend-bbolt-freelist-type', 'text', 'map', 'bbolt freelist type', noDatabase),
  flag(
    'backend-batch-interval',
    'duration',
    '0s',
    'maximum time between database commits',
    noDatabase,
  ),
  flag(
    'backend-batch-limit',
    'number',
    '0',
    'maximum number of operations between database commits',
    noDatabase,
  ),
  flag('max-txn-ops', 'number', '128', 'maximum number of operations in a transaction'),
  flag('max-request-bytes', 'number', '1572864', 'maximum request size in bytes'),
  flag(
    'max-concurrent-streams',
    'number',
    '4294967295',
    'maximum number of concurrent calls and watch streams per connection',
  ),
  flag(
    'grpc-keepalive-min-time',
    'duration',
    '5s',
    'minimum interval between client pings; clients that ping more often are disconnected',
  ),
  flag(
    'grpc-keepalive-interval',
    'duration',
    '2h',
    'idle time after which the server pings a client (0 = never)',
  ),
  flag(
    'grpc-keepalive-timeout',
    'duration',
    '20s',
    'time to wait for the response to a keepalive ping',
  ),
  flag(
    'socket-reuse-port',
    'boolean',
    'false',
    'share the listening port with other processes (SO_REUSEPORT)',
    {
      missing: 'Corral does not support SO_REUSEPORT',
    },
  ),
  flag(
    'socket-reuse-address',
    'boolean',
    'false',
    'reuse an address that was recently released (SO_REUSEADDR)',
    {
      idle: 'SO_REUSEADDR is always set',
    },
  ),
  flag(
    'raft-read-timeout',
    'duration',
    '5s',
    'read timeout for peer connections',
    raftTimeoutUnused,
  ),
  flag(
    'raft-write-timeout',
    'duration',
    '5s',
    'write timeout for peer connections',
    raftTimeoutUnused,
  ),
]);

const clusteringFlags = group('clustering', [
  flag(
    'initial-advertise-peer-urls',
    'urls',
    defaultPeerUrl,
    'peer URLs to advertise to the other members',
  ),
  flag(
    'initial-cluster',
    'text',
    `default=${defaultPeerUrl}`,
    'initial members, as a comma-separated list of NAME=URL',
  ),
  flag(
    'initial-cluster-state',
    'choice',
    'new',
    '"new" to create a cluster, "existing" to join one',
    {
      choices: ['new', 'existing'],
    },
  ),
  flag(
    'initial-cluster-token',
    'text',
    'etcd-cluster',
    'token that distinguishes this cluster from others during bootstrap',
  ),
  flag('advertise-client-urls', 'urls', defaultClientUrl, 'client URLs to advertise to clients'),
  flag('discovery', 'text', '', 'discovery URL'),
  flag(
    'discovery-fallback',
    'choice',
    'proxy',
    'what to do if the discovered cluster is already full: exit or proxy',
    {
      choices: ['proxy', 'exit'],
    },
  ),
  flag('discovery-proxy', 'text', '', 'HTTP proxy for the discovery service'),
  flag('discovery-token', 'text', '', 'v3 discovery: token of the cluster', noV3Discovery),
  flag(
    'discovery-endpoints',
    'text',
    '',
    'v3 discovery: endpoints of the discovery etcd',
    noV3Discovery,
  ),
  ...(
    [
      ['dial-timeout', 'duration', '2s', 'v3 discovery: dial timeout'],
      ['request-timeout', 'duration', '5s', 'v3 discovery: request timeout'],
      ['keepalive-time', 'duration', '2s', 'v3 discovery: idle time before a keepalive ping'],
      [
        'keepalive-timeout',
        'duration',
        '6s',
        'v3 discovery: time to wait for the response to a keepalive ping',
      ],
      ['insecure-transport', 'boolean', 'true', 'v3 discovery: connect without TLS'],
      [
        'insecure-skip-tls-verify',
        'boolean',
        'false',
        'v3 discovery: do not verify the server certificate',
      ],
      ['cert', 'text', '', 'v3 discovery: client certificate file'],
      ['key', 'text', '', 'v3 discovery: client key file'],
      ['cacert', 'text', '', 'v3 discovery: CA file for the server certificate'],
      ['user', 'text', '', 'v3 discovery: user, or user:password'],
      ['password', 'text', '', 'v3 discovery: password'],
    ] as const
  ).map(([name, kind, defaultValue, help]) =>
    flag(`discovery-${name}`, kind, defaultValue, help, v3DiscoveryUnused),
  ),
  flag('discovery-srv', 'text', '', 'DNS domain whose SRV records list the members'),
  flag('discovery-srv-name', 'text', '', 'suffix of the SRV record names'),
  flag(
    'strict-reconfig-check',
    'boolean',
    'true',
    'reject membership changes that would cause a loss of quorum',
  ),
  flag('pre-vote', 'boolean', 'true', 'run a pre-vote before each election', {
    idle: 'pre-vote is always enabled',
  }),
  flag('auto-compaction-mode', 'choice', 'periodic', 'periodic or revision', {
    choices: ['periodic', 'revision'],
  }),
  flag(
    'auto-compaction-retention',
    'text',
    '0',
    'history to keep: a number of hours, a duration such as 5m, or a number of revisions ' +
      '(0 = all)',
  ),
  flag('enable-v2', 'boolean', 'false', 'also serve the v2 API'),
  flag('experimental-enable-v2v3', 'text', '', 'v3 key prefix under which v2 keys are stored', {
    missing: 'v2 keys are kept in a separate store. Use --enable-v2',
  }),
  flag('v2-deprecation', 'text', 'write-only', 'deprecation stage of the v2 store', {
    idle: 'v2 data is always kept, even if the v2 API is disabled',
  }),
]);

const securityFlags = group('security', [
  flag('cert-file', 'text', '', 'TLS certificate file for client connections'),
  flag('key-file', 'text', '', 'TLS key file for client connections'),
  flag(
    'client-cert-file',
    'text',
    '',
    'client certificate file for the JSON gateway',
    gatewayCertUnused,
  ),
  flag('client-key-file', 'text', '', 'client key file for the JSON gateway', gatewayCertUnused),
  flag('client-cert-auth', 'boolean', 'false', 'require client certificates'),
  flag('client-crl-file', 'text', '', 'revocation list for client certificates', noCertFiltering),
  flag(
    'client-cert-allowed-hostname',
    'text',
    '',
    'host names allowed in client certificates',
    noCertFiltering,
  ),
  flag('trusted-ca-file', 'text', '', 'CA file for verifying client certificates'),
  flag('auto-tls', 'boolean', 'false', 'generate a self-signed certificate for client connections'),
  flag('peer-cert-file', 'text', '', 'TLS certificate file for peer connections'),
  flag('peer-key-file', 'text', '', 'TLS key file for peer connections'),
  flag(
    'peer-client-cert-file',
    'text',
    '',
    'separate certificate file for outgoing peer connections',
    noSeparatePeerCert,
  ),
  flag(
    'peer-client-key-file',
    'text',
    '',
    'key file for peer-client-cert-file',
    noSeparatePeerCert,
  ),
  flag('peer-client-cert-auth', 'boolean', 'false', 'require client certificates from peers'),
  flag('peer-trusted-ca-file', 'text', '', 'CA file for verifying peer certificates'),
  flag(
    'peer-auto-tls',
    'boolean',
    'false',
    'generate a self-signed certificate for peer connections',
  ),
  flag('self-signed-cert-validity', 'number', '1', 'validity of generated certificates, in years'),
  flag('peer-crl-file', 'text', '', 'revocation list for peer certificates', noCertFiltering),
  flag(
    'peer-cert-allowed-cn',
    'text',
    '',
    'common names allowed in peer certificates',
    noCertFiltering,
  ),
  flag(
    'peer-cert-allowed-hostname',
    'text',
    '',
    'host names allowed in peer certificates',
    noCertFiltering,
  ),
  flag('cipher-suites', 'text', '', 'allowed TLS 1.2 cipher suites, by their Go names'),
  flag('tls-min-version', 'choice', 'TLS1.2', 'minimum TLS version', {
    choices: ['TLS1.2', 'TLS1.3'],
  }),
  flag('tls-max-version', 'choice', '', 'maximum TLS version', {
    choices: ['', 'TLS1.2', 'TLS1.3'],
  }),
  flag('cors', 'text', '*', 'comma-separated list of allowed origins'),
  flag('host-whitelist', 'text', '*', 'host names allowed in the Host header of HTTP requests', {
    missing:
      'Corral does not check the Host header. Listen on an address that only your clients ' +
      'can reach',
  }),
]);

const authFlags = group('auth', [
  flag(
    'auth-token',
    'text',
    'simple',
    'token type: simple, or jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=5m',
  ),
  flag('auth-token-ttl', 'number', '300', 'seconds after which an unused token expires'),
  flag('bcrypt-cost', 'number', '10', 'bcrypt cost for password hashes, from 4 to 31'),
]);

const monitoringFlags = group('monitoring', [
  flag('enable-pprof', 'boolean', 'false', 'serve Node.js profiles under /debug/pprof/'),
  flag('metrics', 'choice', 'basic', 'basic, or extensive to include gRPC latency histograms', {
    choices: ['basic', 'extensive'],
  }),
  flag(
    'listen-metrics-urls',
    'text',
    '',
    'additional URLs to listen on, for /metrics and /health only',
  ),
  flag('logger', 'choice', 'zap', 'logger implementation', {
    choices: ['zap', 'capnslog'],
    idle: 'Corral has only one logger, which writes JSON lines',
  }),
  flag(
    'log-outputs',
    'text',
    'default',
    'where to write the log: a comma-separated list of stderr, stdout and file paths',
  ),
  flag('log-level', 'choice', 'info', 'debug, info, warn or error', {
    choices: ['debug', 'info', 'warn', 'error', 'dpanic', 'panic', 'fatal'],
  }),
  flag('enable-grpc-gateway', 'boolean', 'true', 'serve the JSON gateway under /v3/'),
  flag('log-format', 'choice', 'json', 'json or console', { choices: ['json', 'console'] }),
  flag('enable-log-rotation', 'boolean', 'false', 'rotate the log file', {
    missing: 'use logrotate with copytruncate',
  }),
  flag('log-rotation-config-json', 'text', '', 'log rotation settings', {
    idle: 'the log is not rotated',
  }),
  flag('debug', 'boolean', 'false', 'etcd 3.4 flag: log at debug level'),
  flag('log-output', 'text', '', 'etcd 3.4 flag: same as log-outputs'),
  flag('log-package-levels', 'text', '', 'etcd 3.4 flag: log level for each package'),
]);

/** Flags that were experimental in etcd 3.5. */
const newerFlags = group('newer', [
  flag(
    'feature-gates',
    'features',
    '',
    `comma-separated list of NAME=true or NAME=false. Names: ${featureNames}`,
    {
      check: parseFeatureGates,
    },
  ),
  formerlyExperimental(
    'watch-progress-notify-interval',
    'duration',
    '10m',
    'interval between progress notifications on idle watches',
  ),
  formerlyExperimental(
    'max-learners',
    'number',
    '1',
    'maximum number of learners; use the same value on all members',
  ),
  ...noEffectFlags(
    corruptCheckReason,
    ['corrupt-check-time', 'duration', '0s', 'interval between corruption checks'],
    ['compact-hash-check-time', 'duration', '1m', 'interval between compaction hash checks'],
  ),
  ...noEffectFlags(
    noDatabase.idle,
    [
      'compaction-batch-limit',
      'number',
      '1000',
      'maximum number of revisions in a compaction batch',
    ],
    ['compaction-sleep-interval', 'duration', '0s', 'pause between compaction batches'],
    ['memory-mlock', 'boolean', 'false', 'lock the database in memory'],
    [
      'bootstrap-defrag-threshold-megabytes',
      'number',
      '0',
      'defragment at startup if that frees this many megabytes',
    ],
  ),
  ...noEffectFlags('Corral does not support downgrades', [
    'downgrade-check-time',
    'duration',
    '5s',
    'interval between downgrade status checks',
  ]),
  formerlyExperimental(
    'warning-apply-duration',
    'duration',
    '100ms',
    'log a warning for writes and reads that take longer than this',
  ),
  ...noEffectFlags('slow requests appear only in the metrics', [
    'warning-unary-request-duration',
    'duration',
    '300ms',
    'log a warning for unary requests that take longer than this',
  ]),
  formerlyExperimental(
    'snapshot-catchup-entries',
    'number',
    '5000',
    'number of entries to keep for slow followers after a snapshot, up to 32 MiB in total',
  ),
  formerlyExperimental(
    'peer-skip-client-san-verification',
    'boolean',
    'false',
    'do not verify the names in peer certificates',
    { missing: 'use certificates that include the hosts of the peer URLs' },
  ),
  formerlyExperimental(
    'enable-distributed-tracing',
    'boolean',
    'false',
    'enable distributed tracing',
    {
      missing: noTracing,
    },
  ),
  ...noEffectFlags(
    noTracing,
    ['distributed-tracing-address', 'text', 'localhost:4317', 'address of the tracing collector'],
    ['distributed-tracing-service-name', 'text', 'etcd', 'service name in traces'],
    ['distributed-tracing-instance-id', 'text', '', 'instance ID in traces'],
    ['distributed-tracing-sampling-rate', 'number', '0', 'sampled spans per million'],
  ),
]);

const olderFlags = group('older', [
  ...features.flatMap(({ name, legacyFlag, isOnByDefault, noEffectReason: reason }) =>
    legacyFlag === undefined
      ? []
      : [
          flag(
            legacyFlag,
            'boolean',
            String(isOnByDefault),
            `etcd 3.5 flag for the feature gate ${name}`,
            {
              ...(reason === undefined ? {} : { idle: reason }),
            },
          ),
        ],
  ),
  flag(
    'experimental-backend-bbolt-freelist-type',
    'text',
    'map',
    'etcd 3.4 flag: bbolt freelist type',
    noDatabase,
  ),
  flag(
    'next-cluster-version-compatible',
    'boolean',
    'false',
    'etcd 3.4 flag: allow a downgrade from 3.5',
    {
      idle: 'Corral does not support downgrades',
    },
  ),
]);

const corralFlags = [
  ...group('corral', [
    flag(
      'initial-data',
      'text',
      '',
      'backup, data directory or snapshot to initialize a new cluster from; use the same ' +
        'data on all members',
    ),
    flag(
      'bump-revision',
      'number',
      '0',
      'number to add to the v3 revision of -initial-data, so that watches from the old ' +
        'cluster are canceled',
    ),
    flag(
      'quorum-read',
      'choice',
      'index',
      'how quorum reads are served: index (ReadIndex), or log (through a log entry, as in ' +
        'etcd 2.3)',
      {
        choices: ['index', 'log'],
      },
    ),
    flag(
      'failover',
      'choice',
      'etcd',
      'behavior when the leader fails: etcd (requests in flight time out, as in real ' +
        'etcd), or quick (they are retried on the new leader, and a slow disk causes no election)',
      {
        choices: failoverModes,
      },
    ),
    flag(
      'disk-reserve',
      'number',
      '4194304',
      'bytes of disk space to reserve for use when the disk is full',
    ),
    flag(
      'watch-history',
      'number',
      '1000',
      'number of past events that a v2 watch can start from; raise it if clients watch ' +
        'keys that rarely change',
    ),
    flag(
      'strict-requests',
      'boolean',
      'false',
      'reject v2 requests with unknown parameters or a body that is not form-encoded; ' +
        'etcd ignores both',
    ),
    flag(
      'removed-exit-code',
      'number',
      '0',
      'exit code when this member is removed from the cluster, for supervisors that check it',
    ),
  ]),
  ...group(
    'limits',
    (
      [
        [
          'head-bytes',
          'size of the request line and headers in bytes (status 431 if exceeded; etcd ' +
            'allows 1 MiB)',
        ],
        ['url-bytes', 'URL length in bytes (status 414 if exceeded)'],
        ['headers', 'number of headers in a request (status 431 if exceeded)'],
        [
          'form-bytes',
          'form size in bytes (status 413 if exceeded; etcd allows 10 MiB, and returns 400 ' +
            'above that)',
        ],
        ['value-bytes', 'value size in bytes (status 413 if exceeded)'],
        ['key-bytes', 'key length in bytes (status 414 if exceeded)'],
        ['key-depth', 'number of path segments in a key (status 414 if exceeded)'],
        ['nodes', 'number of nodes in a directory listing (status 413 if exceeded)'],
        ['watches', 'number of open watches on this member (status 503 if exceeded)'],
        [
          'connections-per-address',
          'number of connections per client address (further ones are closed immediately)',
        ],
      ] as const
    ).map(([name, limitText]) =>
      flag(`limit-${name}`, 'number', '0', `maximum ${limitText}; 0 = same as etcd`),
    ),
  ),
];

const trailingFlags = [
  ...group('unsafe', [
    flag(
      'force-new-cluster',
      'boolean',
      'false',
      'create a one-member cluster from the existing data',
    ),
    flag('unsafe-no-fsync', 'boolean', 'false', 'do not call fsync', {
      idle: 'acknowledged writes are always synced to disk',
    }),
  ]),
  ...group('file', [
    flag(
      'config-file',
      'text',
      '',
      'YAML configuration file; if set, all other flags and environment variables are ignored',
    ),
  ]),
  ...group('version', [flag('version', 'boolean', 'false', 'print the version and exit')]),
];

/** Flags of etcd 0.4, which are accepted and ignored. */
const ignoredFlags = [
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

export const etcd: ProgramSpec = {
  name: 'etcd',
  version: v3ServerVersion,
  defaults: '3.6',
  flags: [
    ...memberFlags,
    ...clusteringFlags,
    ...securityFlags,
    ...authFlags,
    ...monitoringFlags,
    ...newerFlags,
    ...olderFlags,
    ...proxyFlags,
    ...corralFlags,
    ...trailingFlags,
  ],
  refused: [],
  ignored: ignoredFlags,
  legacyAddresses: new Map(),
};

const etcd2PeerUrls = `${defaultPeerUrl},http://localhost:7001`;
const etcd2ClientUrls = `${defaultClientUrl},http://localhost:4001`;

/**
 * Overrides for flags whose default or help text differs between etcd 2.3 and 3.6. They apply even
 * with `--defaults=3.6`. In particular, CORS stays off by default, which is safer.
 */
const etcd2Overrides: Readonly<Record<string, Partial<UngroupedFlag>>> = {
  'listen-peer-urls': { fallback: etcd2PeerUrls },
  'listen-client-urls': { fallback: etcd2ClientUrls },
  cors: { fallback: '' },
  'initial-advertise-peer-urls': { fallback: etcd2PeerUrls },
  'initial-cluster': { fallback: `default=${defaultPeerUrl},default=http://localhost:7001` },
  'advertise-client-urls': { fallback: etcd2ClientUrls },
  'discovery-fallback': { choices: ['exit', 'proxy'] },
  debug: { help: 'log at debug level' },
  'log-package-levels': {
    help: 'log level for each package, such as etcdserver=WARNING,rafthttp=DEBUG',
  },
};

/** The defaults of etcd 2.3 that `--defaults=3.6` replaces. */
const etcd2LegacyDefaults: Readonly<Record<string, Partial<UngroupedFlag>>> = {
  'strict-reconfig-check': { fallback: 'false' },
};

/** Returns the named etcd 3.6 flags with the etcd 2.3 overrides applied, for the help section `groupName`. */
function sharedFlags(groupName: string, ...names: readonly string[]): readonly Flag[] {
  return etcd.flags
    .filter((definition) => names.includes(definition.name))
    .map((definition) => ({
      ...definition,
      ...etcd2Overrides[definition.name],
      ...etcd2LegacyDefaults[definition.name],
      group: groupName,
    }));
}

const etcd2Flags = [
  ...sharedFlags('member', 'name', 'data-dir', 'wal-dir', 'snapshot-count', 'heartbeat-interval'),
  ...sharedFlags('member', 'election-timeout', 'listen-peer-urls', 'listen-client-urls'),
  ...sharedFlags('member', 'max-snapshots', 'max-wals', 'cors'),
  ...sharedFlags('clustering', 'initial-advertise-peer-urls', 'initial-cluster'),
  ...sharedFlags('clustering', 'initial-cluster-state', 'initial-cluster-token'),
  ...sharedFlags('clustering', 'advertise-client-urls', 'discovery', 'discovery-fallback'),
  ...sharedFlags('clustering', 'discovery-proxy', 'discovery-srv', 'strict-reconfig-check'),
  ...proxyFlags,
  ...group('security', [
    flag('ca-file', 'text', '', 'deprecated: sets both trusted-ca-file and client-cert-auth'),
  ]),
  ...sharedFlags('security', 'cert-file', 'key-file', 'client-cert-auth', 'trusted-ca-file'),
  ...group('security', [
    flag(
      'peer-ca-file',
      'text',
      '',
      'deprecated: sets both peer-trusted-ca-file and peer-client-cert-auth',
    ),
  ]),
  ...sharedFlags('security', 'peer-cert-file', 'peer-key-file', 'peer-client-cert-auth'),
  ...sharedFlags('security', 'peer-trusted-ca-file'),
  ...sharedFlags('logging', 'debug', 'log-package-levels'),
  ...sharedFlags('unsafe', 'force-new-cluster'),
  ...sharedFlags('profiling', 'enable-pprof'),
  ...group('experimental', [
    flag('experimental-v3demo', 'boolean', 'false', 'enable the v3 demo API', needsV3),
    flag('experimental-gRPC-addr', 'text', '127.0.0.1:2378', 'address of the v3 demo API', needsV3),
    flag(
      'experimental-auto-compaction-retention',
      'number',
      '0',
      'hours of v3 history to keep',
      needsV3,
    ),
  ]),
  ...group('corral', [
    flag(
      'enable-v3',
      'boolean',
      'false',
      'also serve the v3 API on the same ports, and accept the flags of etcd 3.6',
    ),
    flag(
      'defaults',
      'choice',
      '2.3',
      'etcd version whose defaults apply: 2.3 or 3.6. With 3.6, strict-reconfig-check is ' +
        'on, and the member serves clients only after it has first reached a quorum',
      { choices: ['2.3', '3.6'] },
    ),
  ]),
  ...corralFlags,
  ...sharedFlags('version', 'version'),
];

export const etcd2: ProgramSpec = {
  name: 'etcd2',
  version: serverVersion,
  defaults: '2.3',
  flags: etcd2Flags,
  refused: ['peers', 'peers-file'],
  ignored: ignoredFlags,
  // Maps the address flags of etcd 0.4, which take ip:port, to the URL flags that replace them.
  legacyAddresses: new Map([
    ['addr', 'advertise-client-urls'],
    ['bind-addr', 'listen-client-urls'],
    ['peer-addr', 'initial-advertise-peer-urls'],
    ['peer-bind-addr', 'listen-peer-urls'],
  ]),
};

const etcd2FlagNames = new Set([...etcd2Flags.map(({ name }) => name), 'config-file']);

/**
 * `etcd2` with the v3 API enabled, which adds the flags of etcd 3.6. The flags that Corral does not
 * support are left out, so they are rejected as unknown, as in etcd 2.3.
 */
export const etcd2WithV3: ProgramSpec = {
  ...etcd2,
  flags: [
    ...etcd2Flags,
    ...etcd.flags
      .filter(({ name, missing }) => !etcd2FlagNames.has(name) && missing === undefined)
      .map((definition) =>
        definition.name === 'enable-v2'
          ? { ...definition, fallback: 'true', idle: 'etcd2 always serves the v2 API' }
          : definition,
      ),
  ],
};

/**
 * Implements `--defaults=3.6`: returns an `etcd2` program with the same flags but the client-facing
 * defaults of etcd 3.6.
 */
export function withEtcd3Defaults(program: ProgramSpec): ProgramSpec {
  const etcd3Flags = etcd.flags.filter(({ name }) => name in etcd2LegacyDefaults);
  const flags = program.flags.map(
    (definition) => etcd3Flags.find(({ name }) => name === definition.name) ?? definition,
  );
  return { ...program, defaults: etcd.defaults, flags };
}
