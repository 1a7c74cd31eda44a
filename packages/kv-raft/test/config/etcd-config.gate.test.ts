// Tests the command line and configuration file of `etcd`. Every flag of etcd 3.4 to 3.6 is
// honored, accepted with a notice, or rejected.
import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { findConfigFile } from '@corral/server-kit';
import { readConfig } from '../../src/config/config.js';
import type { ServerConfig } from '../../src/config/config.js';
import { readConfigFile } from '../../src/config/config-file.js';
import { etcd } from '../../src/config/flags.js';
import type { V3Settings } from '../../src/config/v3-settings.js';
import { cleanEnvironment, hasEtcd } from '../support/programs.js';

function parseConfig(args: readonly string[], file?: object): ServerConfig {
  const configFile = file && readConfigFile(etcd, 'etcd.yml', file);
  const result = readConfig(args, {}, etcd, configFile);
  if (result.kind === 'exit') throw new Error(`exit ${result.code}: ${result.stderr}`);
  return result.config;
}

function parseError(args: readonly string[]): readonly [number, string] {
  const result = readConfig(args, {}, etcd);
  if (result.kind === 'config') throw new Error('expected the configuration to be rejected');
  return [result.code, result.stderr.split('\n')[0] ?? ''];
}

const supportedFlags: readonly (readonly [string, Partial<ServerConfig>])[] = [
  ['--enable-v2', { enableV2: true }],
  ['--log-level=warn', { logLevel: 'warn' }],
  ['--log-level=panic', { logLevel: 'error' }],
  ['--debug', { logLevel: 'debug' }],
  ['--log-format=console', { logFormat: 'console' }],
  ['--snapshot-catchup-entries=10', { keptEntries: 10 }],
  ['--experimental-snapshot-catchup-entries=20', { keptEntries: 20 }],
  ['--max-learners=3', { learnersMax: 3 }],
  ['--experimental-max-learners=4', { learnersMax: 4 }],
  ['--log-outputs=stdout,/l,stderr', { logOutputs: ['stdout', '/l', 'stderr'] }],
  ['--listen-metrics-urls=http://127.0.0.1:1', { listenMetricsUrls: ['http://127.0.0.1:1'] }],
  [
    '--listen-client-http-urls=http://127.0.0.1:1',
    { listenClientHttpUrls: ['http://127.0.0.1:1'] },
  ],
  ['--discovery-srv-name=x', { discoverySrvName: 'x' }],
  [
    '--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_RSA_WITH_AES_256_CBC_SHA,' +
      'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,TLS_AES_128_GCM_SHA256',
    {
      clientTls: expect.objectContaining({
        protocol: {
          minVersion: 'TLSv1.2',
          ciphers:
            'TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256:' +
            'ECDHE-RSA-AES128-GCM-SHA256:AES256-SHA:ECDHE-ECDSA-CHACHA20-POLY1305',
        },
      }) as ServerConfig['clientTls'],
    },
  ],
];

const v3Flags: readonly (readonly [readonly string[], Partial<V3Settings>])[] = [
  [['--quota-backend-bytes=7'], { limits: { storeBytes: 7 } }],
  [['--quota-backend-bytes=-1'], { limits: { storeBytes: Infinity } }],
  [['--max-txn-ops=7'], { limits: { txnOperations: 7 } }],
  [['--max-request-bytes=7'], { limits: { requestBytes: 7 } }],
  [['--watch-progress-notify-interval=5s'], { limits: { watchProgressMs: 5_000 } }],
  [['--experimental-watch-progress-notify-interval=5s'], { limits: { watchProgressMs: 5_000 } }],
  [['--warning-apply-duration=2s'], { limits: { slowMs: 2_000 } }],
  [['--experimental-warning-apply-duration=2s'], { limits: { slowMs: 2_000 } }],
  [
    ['--feature-gates=CompactHashCheck=true,TxnModeWriteWithSharedBuffer=false'],
    { features: new Set(['CompactHashCheck']) },
  ],
  [
    ['--experimental-initial-corrupt-check'],
    { features: new Set(['InitialCorruptCheck', 'TxnModeWriteWithSharedBuffer']) },
  ],
  [['--max-concurrent-streams=7'], { grpc: { streamsMax: 7 } }],
  [['--grpc-keepalive-interval=1h30m'], { grpc: { keepaliveIntervalMs: 5_400_000 } }],
  [['--grpc-keepalive-interval=0'], { grpc: { keepaliveIntervalMs: Infinity } }],
  [['--grpc-keepalive-timeout=1.5s'], { grpc: { keepaliveTimeoutMs: 1_500 } }],
  [['--enable-grpc-gateway=false'], { gateway: false }],
  [['--auth-token-ttl=20'], { auth: { tokenSeconds: 20 } }],
  [['--bcrypt-cost=4'], { auth: { bcryptCost: 4 } }],
  [
    ['--auto-compaction-retention=2'],
    { compaction: { mode: 'periodic', periodMs: 2 * 3_600_000 } },
  ],
  [['--auto-compaction-retention=5m'], { compaction: { mode: 'periodic', periodMs: 300_000 } }],
  [
    ['--auto-compaction-mode=revision', '--auto-compaction-retention=1000'],
    { compaction: { mode: 'revision', revisions: 1000 } },
  ],
];

describe('etcd flags', () => {
  it.each(supportedFlags)('applies %s', (arg, expected) => {
    const [field = ''] = Object.keys(expected);

    expect(parseConfig([arg])).toMatchObject(expected);
    expect(parseConfig([])[field as keyof ServerConfig]).not.toEqual(Object.values(expected)[0]);
  });

  it.each(v3Flags)('applies %j to the v3 settings', (args, expected) => {
    expect(parseConfig(args).v3).toMatchObject(expected);
    expect(parseConfig([]).v3).not.toMatchObject(expected);
  });

  it('accepts flags that have no effect, with a notice only for non-default values', () => {
    const args = ['--pre-vote', '--experimental-initial-corrupt-check', '--backend-batch-limit=0'];

    expect(parseConfig(args).notices).toEqual([
      '-experimental-initial-corrupt-check=true has no effect: each member verifies the ' +
        'checksums of its own files. To compare members, run etcdctl endpoint hashkv',
    ]);
  });

  it('accepts kubeadm’s flags for etcd 3.6, with a notice about the unused feature gate', () => {
    const args = [
      '--feature-gates=InitialCorruptCheck=true',
      '--watch-progress-notify-interval=5s',
    ];

    expect(parseConfig(args).notices).toEqual([
      '--feature-gates=InitialCorruptCheck=true has no effect: each member verifies the ' +
        'checksums of its own files. To compare members, run etcdctl endpoint hashkv',
    ]);
    expect(parseConfig(['--feature-gates=InitialCorruptCheck=false']).notices).toEqual([]);
  });

  it('accepts the etcd 3.5 name of a flag, with a warning', () => {
    const { warnings, notices } = parseConfig(['--experimental-compaction-batch-limit=5']);

    expect(warnings).toContain(
      '--experimental-compaction-batch-limit is the etcd 3.5 name, and was removed in 3.7: ' +
        'use --compaction-batch-limit',
    );
    expect(notices).toEqual([expect.stringContaining('-compaction-batch-limit=5 has no effect')]);
  });

  it.each([
    [
      ['--max-learners=1', '--experimental-max-learners=1'],
      'cannot set --experimental-max-learners and --max-learners at the same time, please use ' +
        '--max-learners only',
    ],
    [
      ['--experimental-initial-corrupt-check', '--feature-gates=InitialCorruptCheck=true'],
      'cannot specify both flags: --experimental-initial-corrupt-check and ' +
        '--feature-gates=InitialCorruptCheck at the same time. Use only --feature-gates',
    ],
    [
      ['--feature-gates=LeaseCheckpointPersist=true'],
      'enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint',
    ],
    [
      ['--feature-gates=SetMemberLocalAddr=true'],
      '--feature-gates=SetMemberLocalAddr=true is not supported: the operating system ' +
        'chooses the source address of peer connections. Remove it',
    ],
    [
      ['--discovery-token=t', '--discovery-endpoints=127.0.0.1:1'],
      expect.stringContaining('is not supported: Corral has no v3 discovery'),
    ],
    [
      ['--client-crl-file=/c'],
      '-client-crl-file=/c is not supported: Corral does not filter certificates by name or ' +
        'by revocation list. Remove -client-crl-file, and unset ETCD_CLIENT_CRL_FILE',
    ],
    [
      ['--cipher-suites=TLS_OLD'],
      'unexpected TLS cipher suite "TLS_OLD". Remove it from -cipher-suites',
    ],
    [
      ['--auto-compaction-mode=revision', '--auto-compaction-retention=5m'],
      '-auto-compaction-retention=5m is invalid: use a number of revisions',
    ],
    [['--bcrypt-cost=32'], '-bcrypt-cost=32 is invalid: use a number from 4 to 31'],
    [
      ['--auto-compaction-retention=soon'],
      '-auto-compaction-retention=soon is invalid: use a number of hours, or a duration such as 5m',
    ],
  ])('exits with 1 and gives the reason for %j', (args, message) => {
    expect(parseError(args)).toEqual([1, message]);
  });

  it.each([
    [
      '--grpc-keepalive-timeout=5',
      'invalid value "5" for flag -grpc-keepalive-timeout: time: invalid duration "5" (use a ' +
        'value such as 5s or 1h30m)',
    ],
    [
      '--quota-backend-bytes=2G',
      'invalid value "2G" for flag -quota-backend-bytes: strconv.ParseInt: parsing "2G": invalid syntax',
    ],
    [
      '--feature-gates=InitialCorruptChek=true',
      'invalid value "InitialCorruptChek=true" for flag -feature-gates: unrecognized feature gate: ' +
        'InitialCorruptChek. Did you mean InitialCorruptCheck?',
    ],
    [
      '--feature-gates=CompactHashCheck',
      'invalid value "CompactHashCheck" for flag -feature-gates: missing bool value for CompactHashCheck',
    ],
    ['--enable-v3', 'flag provided but not defined: -enable-v3. Did you mean -enable-v2?'],
  ])('exits with 2 for %s', (arg, message) => {
    expect(parseError([arg])).toEqual([2, message]);
  });

  it('uses etcd’s defaults', () => {
    const result = parseConfig(['--name=n1']);

    expect(result).toMatchObject({
      dataDir: 'n1.etcd',
      snapshotCount: 10_000,
      listenPeerUrls: ['http://localhost:2380'],
      listenClientUrls: ['http://localhost:2379'],
      corsOrigins: ['*'],
      strictReconfigCheck: true,
      enableV2: false,
      enableV3: true,
    });
    expect([...result.initialCluster]).toEqual([['n1', ['http://localhost:2380']]]);
    expect(result.notices).toEqual([]);
  });

  it('derives the initial cluster of a single member from its advertised peer URLs', () => {
    const result = parseConfig(['--initial-advertise-peer-urls=http://10.0.0.1:2380']);

    expect([...result.initialCluster]).toEqual([['default', ['http://10.0.0.1:2380']]]);
  });

  it.runIf(hasEtcd)('covers every flag of the locally installed etcd', () => {
    const { stdout } = spawnSync('etcd', ['--help'], { env: cleanEnvironment(), encoding: 'utf8' });
    const realFlags = [...stdout.matchAll(/^ {2}--([\w-]+)/gm)].map(([, name = '']) => name);
    const corralFlags = new Set(
      etcd.flags.flatMap(({ name, formerly = name }) => [name, formerly]),
    );

    expect(realFlags.length).toBeGreaterThan(50);
    expect(realFlags.filter((name) => !corralFlags.has(name))).toEqual([]);
  });
});

describe('configuration file', () => {
  const fileContent = {
    name: 'n1',
    'data-dir': '/d',
    'snapshot-count': 7,
    'enable-v2': true,
    'wal-dir': null,
    cors: '',
    // Go serializes durations as nanoseconds.
    'grpc-keepalive-timeout': 3e9,
    'log-outputs': ['stdout', '/l'],
    'client-transport-security': { 'cert-file': '/c', 'key-file': '/k', 'client-cert-auth': true },
    'peer-transport-security': { 'cert-file': '/pc', 'key-file': '/pk', 'auto-tls': false },
    'snapshot-cout': 1,
  };

  it('uses flag names as keys, and sections for certificates', () => {
    const result = parseConfig([], fileContent);

    expect(result).toMatchObject({
      name: 'n1',
      dataDir: '/d',
      walDir: undefined,
      snapshotCount: 7,
      enableV2: true,
      corsOrigins: ['*'],
      logOutputs: ['stdout', '/l'],
      clientTls: { certFile: '/c', keyFile: '/k', clientCertAuth: true },
      peerTls: { certFile: '/pc', keyFile: '/pk' },
    });
    expect(result.v3.grpc.keepaliveTimeoutMs).toBe(3_000);
    expect(result.warnings).toContain(
      'etcd.yml has an unknown setting: snapshot-cout. Did you mean snapshot-count?',
    );
  });

  it('ignores command-line flags when a file is used, and logs a notice', () => {
    const result = parseConfig(['--name=flag', '--max-wals=1'], fileContent);

    expect(result).toMatchObject({ name: 'n1', maxWals: 5 });
    expect(result.notices).toEqual([
      'using the configuration file etcd.yml; other flags and environment variables are ignored',
    ]);
  });

  it('is named by --config-file or ETCD_CONFIG_FILE, and is ignored with --version', () => {
    const variables = { ETCD_CONFIG_FILE: 'b' };

    expect(findConfigFile(etcd, ['--config-file', 'a'], variables)).toBe('a');
    expect(findConfigFile(etcd, ['--name=x'], variables)).toBe('b');
    expect(findConfigFile(etcd, ['--name=x'], {})).toBeUndefined();
    expect(findConfigFile(etcd, ['--version'], variables)).toBeUndefined();
  });

  it.each([
    [['name'], 'etcd.yml is not a YAML mapping: write one NAME: VALUE per line'],
    [{ name: { a: 1 } }, 'etcd.yml: name must be a string'],
  ])('rejects %j', (yaml, message) => {
    expect(() => readConfigFile(etcd, 'etcd.yml', yaml)).toThrow(message);
  });

  it('reports the key and file of an invalid value', () => {
    const file = readConfigFile(etcd, 'etcd.yml', { 'max-wals': -1 });

    expect(readConfig([], {}, etcd, file)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('invalid value "-1" for max-wals in etcd.yml: ') as string,
    });
  });
});
