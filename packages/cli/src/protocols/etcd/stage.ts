// The test environment for etcd clients: a cluster behind a fault proxy, on which the test command
// runs repeatedly, each time with a clean store.
import { emptyStore } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import type { Attempt, RunOptions, UsualPort } from '@corral/search';
import { FaithfulProxy, Witness } from '@corral/witness';
import { hasAddress } from '../../options/env-templates.js';
import { membersOf } from '../../temporary-cluster/boot.js';
import type { BootFlags } from '../../temporary-cluster/boot.js';
import { runUnderTest } from '../../temporary-cluster/stage.js';
import type { OpenStage, StageOptions } from '../../temporary-cluster/stage.js';
import { chooseAddresses, withTemplates } from './addresses.js';
import type { Addresses } from './addresses.js';
import { certify } from './tls.js';
import type { Certified } from './tls.js';
import { LeaderDeath } from './leader-death.js';
import { LocalPorts } from './local-ports.js';
import { EtcdShim } from './shim/shim.js';

const recoveryTimeoutMs = 60_000;
const etcdPort = 2379;

type Resources = {
  readonly cluster: Cluster;
  readonly witness: Witness;
  readonly side: FaithfulProxy;
  readonly shim: EtcdShim;
  readonly death: LeaderDeath;
  readonly certified: Certified | undefined;
  readonly members: readonly string[];
  readonly endpoints: readonly string[];
  /** The member IDs right after the boot, for detecting membership changes. */
  readonly ids: string | undefined;
};

type EtcdTestEnvironmentOptions = StageOptions & {
  readonly flags: BootFlags;
};

export class EtcdStage implements OpenStage {
  readonly usualPort: UsualPort;
  readonly #options: EtcdTestEnvironmentOptions;
  readonly #addresses: Addresses;
  /** Kept apart from `#resources`, so that the ports stay bound when the cluster is replaced. */
  readonly #ports: LocalPorts;
  #resources: Resources;
  #isUsed = false;
  #isClosed = false;
  /** True while the proxies still hold the previous run's counts. */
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
      number: etcdPort,
      isFree: () => ports.isFree(etcdPort),
      take: () => (hasExplicitAddress ? Promise.resolve(false) : ports.tryToAdd(etcdPort)),
      releaseIfUnused: () => ports.releaseIfUnused(etcdPort),
    };
  }

  static async open(options: EtcdTestEnvironmentOptions): Promise<EtcdStage> {
    const addresses = await chooseAddresses(options.flags);
    const ports = await LocalPorts.take(addresses.ports);
    try {
      return new EtcdStage(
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

  async run(options: RunOptions = {}): Promise<Attempt> {
    const { failure: fault, vocabulary } = options;
    this.#isPreparing = true;
    await this.#reset();
    await this.#ports.reopen();
    const {
      cluster,
      witness: faultProxy,
      side: directProxy,
      shim,
      certified: certificates,
      endpoints,
    } = this.#resources;
    const clients = { kill: this.#options.kill };
    const result = await runUnderTest(this.#options, options, {
      cluster,
      urls: faultProxy.urls,
      endpoints,
      variables: { ...certificates?.variables, CORRAL_DIRECT_ENDPOINTS: directProxy.url },
      complete: (environment) => shim.onPath(withTemplates(environment, this.#addresses)),
      begin: () => {
        faultProxy.begin({
          clients,
          ...(fault && { failure: fault }),
          ...(vocabulary && { vocabulary }),
        });
        directProxy.connections = 0;
        this.#isPreparing = false;
      },
    });
    const hasOwnServer = shim.started > 0;
    await shim.stopServers();
    await faultProxy.end();
    const { outage, seen: requests } = faultProxy;
    return {
      ...result,
      protocol: 'etcd',
      ...(outage && { outage }),
      failure: fault,
      hasOwnServer,
      usesDirect: directProxy.isUsed,
      seen: [...requests],
    };
  }

  requestsSoFar(): number {
    if (this.#isPreparing) return 0;
    const { witness: faultProxy, side: directProxy, shim } = this.#resources;
    // A test suite that started its own etcd counts as having reached a store, even before it sends
    // a request.
    return Math.max(faultProxy.connections, shim.proxied) + directProxy.connections;
  }

  /** Restores the state right after the boot, except for the hidden keys and the users of the v2 API. */
  async #reset(): Promise<void> {
    const {
      cluster,
      witness: faultProxy,
      death: leaderKiller,
      members,
      ids: memberIds,
    } = this.#resources;
    const wasLeaderKilled = await leaderKiller.undo();
    const hasFaults = this.#isUsed && (await cluster.faults()).length > 0;
    if (hasFaults) {
      await cluster.heal();
      await cluster.waitFor.healthy({ within: recoveryTimeoutMs });
    }
    if (wasLeaderKilled || hasFaults) await faultProxy.ready();
    const isUsed = this.#isUsed;
    this.#isUsed = true;
    if (!isUsed) return;
    if (cluster.plan.data !== undefined) {
      await cluster.reset();
      await faultProxy.ready();
      return;
    }
    const isEmpty = await emptyStore(members).then(
      async () => (await fetchMemberIds(members)) === memberIds,
      () => false,
    );
    if (isEmpty) return;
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
    const { cluster, witness: faultProxy, side: directProxy, shim } = this.#resources;
    await shim.close();
    await Promise.all([faultProxy.close(), directProxy.close()]);
    await cluster.down();
  }
}

/** Boots a cluster with its proxies and shim. If any step fails, closes everything that was created. */
async function createResources(
  { boot, flags, context }: EtcdTestEnvironmentOptions,
  addresses: Addresses,
  ports: LocalPorts,
): Promise<Resources> {
  const cluster = await boot();
  let directProxy: FaithfulProxy | undefined;
  let faultProxy: Witness | undefined;
  try {
    const [members, endpoints] = await Promise.all([membersOf(cluster), cluster.endpoints()]);
    const certificates = flags.tls === true ? certify(cluster.folder) : undefined;
    const proxyOptions = { clock: systemClock, tls: certificates?.tls };
    directProxy = await FaithfulProxy.open({ ...proxyOptions, member: members.at(-1) ?? '' });
    const leaderKiller = new LeaderDeath(cluster, members, directProxy);
    faultProxy = await Witness.open({ ...proxyOptions, members, killLeader: leaderKiller.kill });
    ports.leadTo(faultProxy);
    const memberIds = await fetchMemberIds(members);
    const releasePort = (port: number): void => {
      // A port that the user passed with `--port` keeps forwarding to the cluster.
      if (!addresses.ports.includes(port)) ports.yield(port);
    };
    const shim = await EtcdShim.open({
      cluster,
      context,
      templates: addresses.templates,
      proxy: { witness: faultProxy, yieldPort: releasePort },
    });
    return {
      cluster,
      witness: faultProxy,
      side: directProxy,
      shim,
      death: leaderKiller,
      certified: certificates,
      members,
      endpoints,
      ids: memberIds,
    };
  } catch (error) {
    await Promise.all([faultProxy?.close(), directProxy?.close()]);
    await cluster.down();
    throw error;
  }
}

/**
 * Returns the sorted member IDs as the first member reports them, or undefined if the store has
 * only the v2 API.
 */
async function fetchMemberIds([url = '']: readonly string[]): Promise<string | undefined> {
  const response = await fetch(`${url}/v3/cluster/member/list`, { method: 'POST', body: '{}' });
  if (!response.ok) return undefined;
  const { members = [] } = (await response.json()) as { members?: readonly { ID: string }[] };
  return members
    .map(({ ID }) => ID)
    .sort()
    .join();
}
