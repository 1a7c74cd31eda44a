// Starts a proxy from its configuration.
import { fileDescriptorsMax, reservedDescriptors } from '@corral/kit';
import {
  discoveryOptions,
  lookUpInitialCluster,
  openClientTls,
  openPeerTls,
} from '@corral/server-kit';
import type { BootstrapConfig, ListenConfig, ServerContext } from '@corral/server-kit';
import { loadPeerUrls } from './saved-cluster.js';
import type { ProxySettings } from './flags.js';
import { startProxy } from './proxy.js';
import type { RunningProxy } from './proxy.js';

type RunProxyOptions = ServerContext & {
  readonly config: BootstrapConfig & ListenConfig & ProxySettings;
};

const clientsMin = 16;

/**
 * Returns the peer URLs from the flags, DNS or the discovery service. With discovery, waits until
 * the cluster is complete. Returns an empty list if the data directory has saved peers, which take
 * precedence. Throws `BootstrapError`, or `ProxyError` if the saved peers cannot be read.
 */
export async function findPeers(options: RunProxyOptions): Promise<readonly string[]> {
  return loadPeerUrls(options.config.dataDir) === undefined ? findConfiguredPeers(options) : [];
}

async function findConfiguredPeers(options: RunProxyOptions): Promise<readonly string[]> {
  const { discovery } = options.config;
  if (discovery === undefined) return [...(await lookUpInitialCluster(options)).values()].flat();
  const { waitForDiscoveredCluster } = await import('@corral/server-kit/discovery');
  return [
    ...(await waitForDiscoveredCluster(discoveryOptions(options, discovery))).values(),
  ].flat();
}

/**
 * Serves until closed. `peerUrls` may be empty if the data directory has saved peers. As in etcd,
 * the peer certificate and CA are used for all connections to members, including those to client
 * ports.
 */
export async function runProxy(
  options: RunProxyOptions,
  peerUrls: readonly string[],
): Promise<RunningProxy> {
  const { config, clock, prng, logger, dialMap } = options;
  const tls = openClientTls(options);
  const peerTls = openPeerTls(options);
  const closeTls = (): void => {
    tls.close();
    peerTls.close();
  };
  try {
    const proxy = await startProxy({
      mode: config.proxy === 'readonly' ? 'readonly' : 'readwrite',
      listenClientUrls: config.listenClientUrls,
      dataDir: config.dataDir,
      peerUrls,
      settings: config,
      findConfiguredPeers: (signal) => findConfiguredPeers({ ...options, signal }),
      failureWaitMs: config.proxyFailureWaitMs,
      refreshIntervalMs: config.proxyRefreshIntervalMs,
      dialTimeoutMs: config.proxyDialTimeoutMs,
      writeTimeoutMs: config.proxyWriteTimeoutMs,
      readTimeoutMs: config.proxyReadTimeoutMs,
      // Each client may need two descriptors. If the limit is very low, still start with a few
      // clients, as etcd's proxy does.
      clientsMax: Math.max(
        clientsMin,
        Math.floor((fileDescriptorsMax() - reservedDescriptors) / 2),
      ),
      clock,
      prng,
      logger,
      dialling: { dialMap, secureContext: () => peerTls.dialContext() },
      tls,
    });
    const close = (): Promise<void> => proxy.close().finally(closeTls);
    return { ...proxy, close };
  } catch (error) {
    closeTls();
    throw error;
  }
}
