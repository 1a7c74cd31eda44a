// Chooses the bootstrap method: joining, discovery or a static cluster. The code for each method is
// imported on demand, because a restarting member needs none of it.
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { DialOptions, Logger } from '@corral/kit';
import {
  BootstrapError,
  discoveryOptions,
  discoveryStateFile,
  lookUpInitialCluster,
  getDnsResolver,
} from '@corral/server-kit';
import type { ServerConfig } from '../config/config.js';
import { memberId } from '../member/common/ids.js';
import type { StartOptions } from './start-options.js';
import { toBootstrapMembers, planNewCluster } from './plan.js';
import type { BootstrapPlan } from './plan.js';

/** Returns the bootstrap plan for a member that has no log yet. Throws BootstrapError. */
export async function resolveBootstrap(
  options: StartOptions,
  dialOptions: DialOptions,
): Promise<BootstrapPlan> {
  const { logger } = options;
  const config = await resolveInitialCluster(options);
  if (config.initialClusterState === 'existing') {
    const { planJoin } = await import('./join.js');
    return planJoin(config, dialOptions);
  }
  if (config.discovery === undefined) {
    const plan = planNewCluster(config, config.initialCluster, config.initialClusterToken);
    if (plan.members.length > 1) {
      const { rejectIfBootstrapped } = await import('./join.js');
      await rejectIfBootstrapped(plan, dialOptions);
    }
    return plan;
  }
  logger.info(`discovery URL= ${config.discovery}`);
  const { joinDiscovery } = await import('@corral/server-kit/discovery');
  const id = memberId(config.initialAdvertisePeerUrls, config.discovery);
  const result = await joinDiscovery(discoveryOptions(options, config.discovery), id);
  if (result.kind === 'cluster') {
    toBootstrapMembers(result.cluster, config.discovery);
    return planNewCluster(config, result.cluster, config.discovery);
  }
  if (config.discoveryFallback === 'exit') {
    throw new BootstrapError(
      'E_DISCOVERY',
      'failed to join discovery cluster (discovery: cluster is full). The token already ' +
        'has all its members: use a new token, or -discovery-fallback=proxy',
    );
  }
  logger.info('discovery cluster full, falling back to proxy');
  return { kind: 'proxy', peerUrls: [...result.cluster.values()].flat() };
}

/**
 * Returns the configuration with its final initial cluster, which may come from DNS SRV records.
 * The peer URLs that the cluster lists for this member may differ from those that it advertises. If
 * both sets resolve to the same addresses, the member advertises the listed URLs instead.
 */
async function resolveInitialCluster(options: StartOptions): Promise<ServerConfig> {
  const config = { ...options.config, initialCluster: await lookUpInitialCluster(options) };
  const { name, initialCluster, initialAdvertisePeerUrls: advertised } = config;
  const listedUrls = initialCluster.get(name);
  if (config.discoverySrv !== undefined && listedUrls === undefined) {
    throw new BootstrapError(
      'E_DISCOVERY',
      `error setting up initial cluster: cannot find local etcd member "${name}" in SRV ` +
        `records: no record resolves to ${advertised.join(', ')}`,
    );
  }
  const urlsKey = (urls: readonly string[]): string => [...urls].sort().join();
  if (config.discovery !== undefined || listedUrls === undefined) return config;
  if (urlsKey(listedUrls) === urlsKey(advertised)) return config;
  const { resolveToSameAddresses } = await import('@corral/server-kit/srv');
  const haveSameAddresses = await resolveToSameAddresses(
    listedUrls,
    advertised,
    await getDnsResolver(options),
  );
  return haveSameAddresses ? { ...config, initialAdvertisePeerUrls: listedUrls } : config;
}

export async function findProxyPeers(options: StartOptions): Promise<readonly string[]> {
  return (await import('@corral/proxy')).findPeers(options);
}

/** Deletes the saved discovery registration, which is no longer needed once the member exists. */
export async function removeDiscoveryStateFile(config: ServerConfig): Promise<void> {
  if (config.discovery !== undefined) await rm(discoveryStateFile(config), { force: true });
}

export function warnIfDiscoveryIsIgnored(config: ServerConfig, logger: Logger): void {
  if (config.discovery === undefined) return;
  const walDir = config.walDir ?? join(config.dataDir, 'member', 'wal');
  logger.warn(
    'discovery token ignored since a cluster has already been initialized. Valid log found at ' +
      `"${walDir}"`,
  );
}
