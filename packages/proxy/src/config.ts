// The command line of etcd-proxy: those flags and ETCD_* variables of etcd2 that apply to a proxy.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  Refused,
  checkBootstrapFlags,
  readDataDir,
  readFlags,
  readInitialCluster,
  readListenConfig,
  readLogConfig,
  createFlagReader,
} from '@corral/server-kit';
import type {
  CollectedFlags,
  Environment,
  Flag,
  FlagKind,
  FlagsResult,
  ProgramSpec,
} from '@corral/server-kit';
import { loadPeerUrls } from './saved-cluster.js';
import { proxyFlags, readProxySettings } from './flags.js';

type FlagRow = readonly [name: string, kind: FlagKind, fallback: string, help: string];

function flagGroup(title: string, rows: readonly FlagRow[]): readonly Flag[] {
  return rows.map(([name, kind, fallback, help]) => ({ name, kind, fallback, help, group: title }));
}

/** Common member flags are accepted, because members and proxies often get the same command line. */
const memberFlags = (
  [
    ['advertise-client-urls', 'urls'],
    ['listen-peer-urls', 'urls'],
    ['initial-advertise-peer-urls', 'urls'],
    ['initial-cluster-state', 'text'],
    ['initial-cluster-token', 'text'],
    ['discovery-fallback', 'text'],
    ['heartbeat-interval', 'number'],
    ['election-timeout', 'number'],
    ['snapshot-count', 'number'],
    ['peer-client-cert-auth', 'boolean'],
    ['strict-reconfig-check', 'boolean'],
    ['enable-v3', 'boolean'],
    ['defaults', 'text'],
  ] as const
).map(([name, kind]): Flag => ({
  name,
  kind,
  fallback: '',
  help: 'accepted for compatibility with etcd2',
  group: 'member',
  idle: 'only members use it',
}));

export const etcdProxyProgram: ProgramSpec = {
  name: 'etcd-proxy',
  version: '2.3.8',
  defaults: '2.3',
  flags: [
    ...flagGroup('clustering', [
      [
        'initial-cluster',
        'text',
        '',
        'peer URLs of the members, as a comma-separated list of NAME=URL',
      ],
      [
        'discovery',
        'text',
        '',
        'discovery URL of the cluster; the proxy waits until all members have registered',
      ],
      ['discovery-proxy', 'text', '', 'HTTP proxy for the discovery service'],
      ['discovery-srv', 'text', '', 'DNS domain whose SRV records list the members'],
    ]),
    ...proxyFlags.map((flag) =>
      flag.name === 'proxy'
        ? {
            ...flag,
            fallback: 'on',
            help: 'proxy mode: readonly or on',
            choices: ['readonly', 'on'],
          }
        : flag,
    ),
    ...flagGroup('proxy', [
      [
        'listen-client-urls',
        'urls',
        'http://localhost:2379,http://localhost:4001',
        'URLs to listen on for client traffic',
      ],
      ['data-dir', 'text', '', 'directory in which the member list is saved (default NAME.etcd)'],
      ['name', 'text', 'default', 'name used for the default data directory'],
    ]),
    ...flagGroup('security', [
      ['cert-file', 'text', '', 'TLS certificate file for client connections'],
      ['key-file', 'text', '', 'TLS key file for client connections'],
      ['client-cert-auth', 'boolean', 'false', 'require client certificates'],
      ['trusted-ca-file', 'text', '', 'CA file for verifying client certificates'],
      ['ca-file', 'text', '', 'deprecated: sets both trusted-ca-file and client-cert-auth'],
      ['peer-cert-file', 'text', '', 'client certificate file for connections to members'],
      ['peer-key-file', 'text', '', 'key file for peer-cert-file'],
      ['peer-trusted-ca-file', 'text', '', 'CA file for verifying member certificates'],
      ['peer-ca-file', 'text', '', 'deprecated: same as peer-trusted-ca-file'],
    ]),
    ...flagGroup('logging', [
      ['debug', 'boolean', 'false', 'log at debug level'],
      ['log-package-levels', 'text', '', 'log level for each package, such as etcdmain=WARNING'],
    ]),
    ...memberFlags,
    ...flagGroup('version', [['version', 'boolean', 'false', 'print the version and exit']]),
  ],
  refused: [],
  ignored: [],
  legacyAddresses: new Map(),
};

type ProxyConfig = Readonly<ReturnType<typeof toProxyConfig>>;

/** Returns the configuration, or the output and exit code for help, the version and invalid flags. */
export function readProxyConfig(
  args: readonly string[],
  environment: Environment,
): FlagsResult<ProxyConfig> {
  return readFlags({ program: etcdProxyProgram, words: args, environment }, (collected) => {
    const config = toProxyConfig(collected);
    checkBootstrapFlags(collected.given, config);
    checkCanStart(config);
    return config;
  });
}

function toProxyConfig(collected: CollectedFlags) {
  const settings = createFlagReader(collected);
  const { text, optional } = settings;
  const warnings = [...collected.warnings];
  return {
    name: text('name'),
    dataDir: readDataDir(settings, warnings),
    ...readLogConfig(settings, warnings),
    ...readListenConfig(settings, etcdProxyProgram, warnings),
    ...readProxySettings(settings),
    initialCluster: readInitialCluster(text('initial-cluster')),
    initialAdvertisePeerUrls: [],
    discovery: optional('discovery'),
    discoveryProxy: optional('discovery-proxy'),
    discoverySrv: optional('discovery-srv'),
    discoverySrvName: undefined,
    warnings,
    notices: collected.notices,
  };
}

/**
 * Throws if the data directory belongs to a member, or if no cluster is configured. etcd2 accepts
 * both: it would start as a member, or wait for a member on localhost.
 */
function checkCanStart({ dataDir, initialCluster, discovery, discoverySrv }: ProxyConfig): void {
  if (existsSync(join(dataDir, 'member'))) {
    throw new Refused(
      1,
      `${dataDir} is the data directory of a member. Use a different -data-dir for the proxy`,
    );
  }
  const hasCluster = initialCluster.size > 0 || (discovery ?? discoverySrv) !== undefined;
  if (hasCluster || mayHaveSavedPeers(dataDir)) return;
  throw new Refused(
    1,
    'no cluster to forward to. Set one of -initial-cluster NAME=http://HOST:2380, ' +
      '-discovery URL or -discovery-srv DOMAIN',
  );
}

function mayHaveSavedPeers(dataDir: string): boolean {
  try {
    return loadPeerUrls(dataDir) !== undefined;
  } catch {
    // `findPeers` reports the unreadable file, with its remedy.
    return true;
  }
}
