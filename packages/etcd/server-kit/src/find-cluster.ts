// Finds the members of a new cluster from the bootstrap settings. The discovery and DNS clients are
// loaded lazily, because a restarting server does not need them.
import { join } from 'node:path';
import { findOutsideAddresses, keepOutsideEtcdOption } from '@corral/kit';
import { BootstrapError } from './bootstrap-error.js';
import type { ServerContext } from './context.js';
import type { DiscoveryOptions } from './discovery-client.js';
import type { DnsResolver } from './srv.js';
import type { BaseUrl } from './urls.js';

export type BootstrapConfig = {
  readonly name: string;
  readonly dataDir: string;
  readonly initialCluster: ReadonlyMap<string, readonly BaseUrl[]>;
  readonly initialAdvertisePeerUrls: readonly BaseUrl[];
  readonly discovery: string | undefined;
  readonly discoveryProxy: string | undefined;
  readonly discoverySrv: string | undefined;
  readonly discoverySrvName: string | undefined;
};

type Options = ServerContext & { readonly config: BootstrapConfig };

/**
 * Returns the members from the SRV records of `-discovery-srv`, or else from `-initial-cluster`.
 * Throws BootstrapError.
 */
export async function lookUpInitialCluster(
  options: Options,
): Promise<BootstrapConfig['initialCluster']> {
  const { discovery, discoverySrv, initialAdvertisePeerUrls } = options.config;
  const members = await findMembers(options);
  // Skip the check of the peer URLs if there is a discovery URL, because `-initial-cluster` then has only its
  // default value.
  if (discovery !== undefined) return members;
  const peerUrls = [...members.values()]
    .flat()
    .filter((url) => !initialAdvertisePeerUrls.includes(url));
  rejectOutsideUrls(
    options,
    discoverySrv === undefined ? 'initial-cluster' : 'discovery-srv',
    peerUrls,
  );
  return members;
}

async function findMembers(options: Options): Promise<BootstrapConfig['initialCluster']> {
  const { config, logger } = options;
  const { discoverySrv: domain, discoverySrvName: suffix, name } = config;
  if (domain === undefined) return config.initialCluster;
  const [{ discoverClusterBySrv }, resolver] = [
    await import('./srv.js'),
    await getDnsResolver(options),
  ];
  const peerUrls = config.initialAdvertisePeerUrls;
  return discoverClusterBySrv({ domain, suffix, name, names: resolver, logger, peerUrls });
}

export async function getDnsResolver({ names: resolver }: ServerContext): Promise<DnsResolver> {
  return resolver ?? (await import('./srv.js')).createSystemResolver();
}

export function discoveryStateFile(config: BootstrapConfig): string {
  return join(config.dataDir, 'discovery.json');
}

/** Throws BootstrapError. */
export function discoveryOptions(options: Options, url: string): DiscoveryOptions {
  rejectOutsideUrls(options, 'discovery', [url]);
  const { config, dialMap, trusted, clock, prng, logger, signal } = options;
  return {
    url,
    name: config.name,
    peerUrls: config.initialAdvertisePeerUrls,
    dataDir: config.dataDir,
    stateFile: discoveryStateFile(config),
    proxy: config.discoveryProxy,
    dialMap,
    trusted,
    clock,
    prng: prng.fork('discovery'),
    logger,
    signal,
  };
}

/**
 * The planner replaces outside addresses in a cloud-config's `etcd2` section and `Environment=`
 * lines. It cannot override a flag or an environment file.
 */
function rejectOutsideUrls({ localEtcd }: Options, flag: string, urls: readonly string[]): void {
  const outside = localEtcd === undefined ? [] : findOutsideAddresses(urls, localEtcd);
  if (outside.length === 0) return;
  throw new BootstrapError(
    'E_DISCOVERY',
    `${flag} names ${outside.join(', ')}, which is outside this cluster. Move the setting to the ` +
      `etcd2 section of the cloud-config, where Corral replaces it, or boot the cluster with ${keepOutsideEtcdOption}`,
  );
}
