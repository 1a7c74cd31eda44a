// The test environment for etcd clients: a cluster behind a fault proxy. The test command runs
// against it repeatedly, and the store is cleared between runs.
import { join } from 'node:path';
import { clearStore } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import { fetchDirectly, systemClock } from '@corral/kit';
import type { CommandResult, TestRun, RunOptions, DefaultPort } from '@corral/fault-search';
import { PassThroughProxy, FaultProxy } from '@corral/fault-proxy';
import type { EtcdRequestRecord, ProxyTlsOptions } from '@corral/fault-proxy';
import { hasAddress } from '../../options/env-templates.js';
import { directMemberUrls, etcdClientPort } from '../../temporary-cluster/boot.js';
import type { BootFlags } from '../../temporary-cluster/boot.js';
import { runUnderTest } from '../../temporary-cluster/test-environment.js';
import type {
  TestEnvironment,
  TestEnvironmentOptions,
} from '../../temporary-cluster/test-environment.js';
import { chooseAddresses, withTemplates } from './addresses.js';
import type { Addresses } from './addresses.js';
import { determineFinalState } from './final-state/final-state.js';
import { deleteHiddenPaths, listHiddenPaths } from './final-state/hidden-keys.js';
import { readStoredKeys } from './final-state/stored-keys.js';
import { requireSafeHost } from './host-etcd.js';
import { provideCertificates } from './tls.js';
import type { ClusterCertificates } from './tls.js';
import { LeaderKiller } from './leader-killer.js';
import { LocalPorts } from './local-ports.js';
import { EtcdShim } from './shim/shim.js';
import { TestHold } from './test-hold.js';

const recoveryTimeoutMs = 60_000;

type Resources = {
  readonly cluster: Cluster;
  readonly faultProxy: FaultProxy;
  readonly directProxy: PassThroughProxy;
  readonly shim: EtcdShim;
  readonly leaderKiller: LeaderKiller;
  readonly certificates: ClusterCertificates | undefined;
  readonly members: readonly string[];
  readonly endpoints: readonly string[];
  /** The member IDs right after the boot, for detecting membership changes. */
  readonly memberIds: string | undefined;
};

type EtcdTestEnvironmentOptions = TestEnvironmentOptions & {
  readonly flags: BootFlags;
  readonly userCertificate?: ProxyTlsOptions | undefined;
};

export class EtcdTestEnvironment implements TestEnvironment {
  readonly usualPort: DefaultPort;
  readonly #options: EtcdTestEnvironmentOptions;
  readonly #addresses: Addresses;
  /**
   * The localhost ports that forward to the cluster. They are not part of `#resources`, so that they stay bound
   * when the cluster is replaced.
   */
  readonly #ports: LocalPorts;
  #resources: Resources;
  #hasRun = false;
  /** The hidden v2 keys and directories (whose names start with `_`) that appeared in the previous run's requests. */
  #hiddenPaths: readonly string[] = [];
  #isClosed = false;
  /**
   * True between the start of `run` and the start of the command, while the proxies' counts are
   * still those of the previous run.
   */
  #isPreparing = false;

  private constructor(
    options: EtcdTestEnvironmentOptions,
    addresses: Addresses,
    ports: LocalPorts,
    resources: Resources,
  ) {
    this.#options = options;
    this.#addresses = addresses;
    this.#ports = ports;
    this.#resources = resources;
    const hasExplicitAddress = addresses.ports.length > 0 || addresses.templates.some(hasAddress);
    this.usualPort = {
      number: etcdClientPort,
      isFree: () => ports.isFree(etcdClientPort),
      take: () => (hasExplicitAddress ? Promise.resolve(false) : ports.tryToAdd(etcdClientPort)),
      releaseIfUnused: () => ports.releaseIfUnused(etcdClientPort),
    };
  }

  static async open(options: EtcdTestEnvironmentOptions): Promise<EtcdTestEnvironment> {
    const addresses = await chooseAddresses(options.flags);
    const ports = await LocalPorts.bind(addresses.ports);
    try {
      return new EtcdTestEnvironment(
        options,
        addresses,
        ports,
        await createResources(options, addresses, ports),
      );
    } catch (error) {
      ports.close();
      throw error;
    }
  }

  async run(options: RunOptions = {}): Promise<TestRun> {
    const { failure: fault, vocabulary, findCaller } = options;
    this.#isPreparing = true;
    await this.#reset();
    await this.#ports.reopen();
    await requireSafeHost(this.#options.flags);
    const { cluster, faultProxy, directProxy, shim, certificates, endpoints } = this.#resources;
    const hold =
      options.hold &&
      new TestHold(options.hold, join(cluster.folder, 'hold'), faultProxy, directProxy);
    const clients = { kill: this.#options.kill };
    const result = await runUnderTest(this.#options, options, {
      cluster,
      urls: faultProxy.urls,
      endpoints,
      variables: {
        ...certificates?.variables,
        ...hold?.variables,
        CORRAL_DIRECT_ENDPOINTS: directProxy.url,
      },
      finalize: (environment) => shim.addToPath(withTemplates(environment, this.#addresses)),
      onStart: () => {
        faultProxy.begin({
          clients,
          ...(fault && { failure: fault, findCaller }),
          ...(vocabulary && { vocabulary }),
          ...(hold && { hold }),
        });
        directProxy.connections = 0;
        this.#isPreparing = false;
      },
    }).finally(() => hold?.end());
    faultProxy.endWatches();
    const hasOwnServer = shim.startedCount > 0;
    const hasUnproxiedServer = shim.startedCount > shim.proxiedCount;
    await shim.stopServers();
    await faultProxy.end();
    const finalState = await this.#observeFinalState(result, hasUnproxiedServer);
    const { outage, unrecordedStream, seen: requests } = faultProxy;
    return {
      ...result,
      protocol: 'etcd',
      ...(outage && { outage }),
      failure: fault,
      hasOwnServer,
      finalState,
      unrecordedStream,
      usesDirect: directProxy.isUsed,
      // Copy the records, because the proxy keeps updating them until their connections are closed.
      seen: requests.map((request) => ({ ...request })),
    };
  }

  requestsSoFar(): number {
    if (this.#isPreparing) return 0;
    const { faultProxy, directProxy, shim } = this.#resources;
    // Counting connections instead of requests is enough, because the search only checks whether the result is
    // zero. An etcd that the tests started behind the proxy counts even before its first connection.
    return Math.max(faultProxy.connections, shim.proxiedCount) + directProxy.connections;
  }

  async #observeFinalState(
    { from, lengthMs }: CommandResult,
    hasUnproxiedServer: boolean,
  ): Promise<TestRun['finalState']> {
    const { cluster, faultProxy, directProxy, shim, members } = this.#resources;
    const requests: readonly EtcdRequestRecord[] = faultProxy.seen;
    const clusterRequests = requests.filter(({ isToOwnServer }) => isToOwnServer !== true);
    this.#hiddenPaths = listHiddenPaths(clusterRequests);
    const clusterKeys = await readStoredKeys(members, clusterRequests);
    const { unrecordedStream } = faultProxy;
    const imported =
      cluster.plan.data === undefined ? undefined : 'the cluster started with imported data';
    return determineFinalState(
      clusterKeys,
      {
        requests: clusterRequests,
        endAt: lengthMs,
        unrecordedWrites: directProxy.isUsed
          ? 'requests to CORRAL_DIRECT_ENDPOINTS are not recorded'
          : (imported ?? unrecordedStream),
      },
      {
        requests: requests.filter(({ isToOwnServer }) => isToOwnServer === true),
        endAt: Math.min(lengthMs, shim.lastExitWallTime - from),
        unrecordedWrites: hasUnproxiedServer
          ? 'the test started an etcd whose requests Corral cannot record'
          : unrecordedStream,
      },
    );
  }

  /**
   * Restores the cluster to its state right after the boot. Some v2 data is not reset: the users, the
   * directories `coreos.com`, `_coreos.com` and `_etcd`, and any hidden keys that appear in no recorded
   * request.
   */
  async #reset(): Promise<void> {
    const { cluster, faultProxy, leaderKiller, members, memberIds } = this.#resources;
    const wasLeaderKilled = await leaderKiller.restore();
    const hasFaults = this.#hasRun && (await cluster.faults()).length > 0;
    if (hasFaults) {
      await cluster.heal();
      await cluster.waitFor.healthy({ within: recoveryTimeoutMs });
    }
    if (wasLeaderKilled || hasFaults) await faultProxy.ready();
    const hasRun = this.#hasRun;
    this.#hasRun = true;
    if (!hasRun) return;
    if (cluster.plan.data !== undefined) {
      await cluster.reset();
      await faultProxy.ready();
      return;
    }
    const isClean = await clearStore(members)
      .then(() => deleteHiddenPaths(members[0] ?? '', this.#hiddenPaths))
      .then(
        async () => (await fetchMemberIds(members)) === memberIds,
        () => false,
      );
    if (isClean) return;
    // Authentication and membership changes cannot be undone, so boot a new cluster.
    await this.#closeResources();
    this.#resources = await createResources(this.#options, this.#addresses, this.#ports);
    this.#isClosed = false;
  }

  async close(): Promise<void> {
    this.#ports.close();
    await this.#closeResources();
  }

  async #closeResources(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    const { cluster, faultProxy, directProxy, shim } = this.#resources;
    await shim.close();
    await Promise.all([faultProxy.close(), directProxy.close()]);
    await cluster.down();
  }
}

/**
 * Boots a cluster, and starts its proxies and the `etcd` shim. If a step fails, closes the proxies and removes
 * the cluster.
 */
async function createResources(
  { boot, flags, userCertificate, context }: EtcdTestEnvironmentOptions,
  addresses: Addresses,
  ports: LocalPorts,
): Promise<Resources> {
  const cluster = await boot();
  let directProxy: PassThroughProxy | undefined;
  let faultProxy: FaultProxy | undefined;
  try {
    const [members, endpoints] = await Promise.all([
      directMemberUrls(cluster),
      cluster.endpoints(),
    ]);
    const certificates =
      flags.tls === true ? provideCertificates(cluster.folder, userCertificate) : undefined;
    const proxyOptions = { clock: systemClock, tls: certificates?.tls };
    directProxy = await PassThroughProxy.open({ ...proxyOptions, member: members.at(-1) ?? '' });
    const leaderKiller = new LeaderKiller(cluster, members, directProxy);
    faultProxy = await FaultProxy.open({ ...proxyOptions, members, killLeader: leaderKiller.kill });
    ports.forwardTo(faultProxy);
    const memberIds = await fetchMemberIds(members);
    const releasePort = (port: number): void => {
      // Do not release a port that the user passed with `--port`. It keeps forwarding to the cluster.
      if (!addresses.ports.includes(port)) ports.suspend(port);
    };
    const shim = await EtcdShim.open({
      cluster,
      context,
      templates: addresses.templates,
      proxy: { faultProxy, releasePort },
    });
    return {
      cluster,
      faultProxy,
      directProxy,
      shim,
      leaderKiller,
      certificates,
      members,
      endpoints,
      memberIds,
    };
  } catch (error) {
    await Promise.all([faultProxy?.close(), directProxy?.close()]);
    await cluster.down();
    throw error;
  }
}

/**
 * Returns the sorted member IDs as one string. Returns undefined on an error response, as from a store that has
 * only the v2 API.
 */
async function fetchMemberIds([url = '']: readonly string[]): Promise<string | undefined> {
  const response = await fetchDirectly(`${url}/v3/cluster/member/list`, {
    method: 'POST',
    body: '{}',
  });
  if (!response.ok) return undefined;
  const { members = [] } = (await response.json()) as { members?: readonly { ID: string }[] };
  return members
    .map(({ ID }) => ID)
    .sort()
    .join();
}
