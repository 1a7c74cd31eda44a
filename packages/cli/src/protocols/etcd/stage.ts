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

const returnLimitMs = 60_000;
const etcdPort = 2379;

type Parts = {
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

type EtcdStageOptions = StageOptions & {
  readonly flags: BootFlags;
};

export class EtcdStage implements OpenStage {
  readonly usualPort: UsualPort;
  readonly #options: EtcdStageOptions;
  readonly #addresses: Addresses;
  /** Kept apart from `#resources`, so that the ports stay bound when the cluster is replaced. */
  readonly #ports: LocalPorts;
  #parts: Parts;
  #isUsed = false;
  #isClosed = false;
  /** True while the proxies still hold the previous run's counts. */
  #isPreparing = false;

  private constructor(
    options: EtcdStageOptions,
    addresses: Addresses,
    ports: LocalPorts,
    parts: Parts,
  ) {
    this.#options = options;
    this.#addresses = addresses;
    this.#ports = ports;
    this.#parts = parts;
    const isNamed = addresses.ports.length > 0 || addresses.templates.some(hasAddress);
    this.usualPort = {
      number: etcdPort,
      isFree: () => ports.isFree(etcdPort),
      take: () => (isNamed ? Promise.resolve(false) : ports.tryToAdd(etcdPort)),
      releaseIfUnused: () => ports.releaseIfUnused(etcdPort),
    };
  }

  static async open(options: EtcdStageOptions): Promise<EtcdStage> {
    const addresses = await chooseAddresses(options.flags);
    const ports = await LocalPorts.take(addresses.ports);
    try {
      return new EtcdStage(options, addresses, ports, await partsOf(options, addresses, ports));
    } catch (error) {
      ports.close();
      throw error;
    }
  }

  async run(options: RunOptions = {}): Promise<Attempt> {
    const { failure, vocabulary } = options;
    this.#isPreparing = true;
    await this.#clear();
    await this.#ports.reopen();
    const { cluster, witness, side, shim, certified, endpoints } = this.#parts;
    const clients = { kill: this.#options.kill };
    const ran = await runUnderTest(this.#options, options, {
      cluster,
      urls: witness.urls,
      endpoints,
      variables: { ...certified?.variables, CORRAL_DIRECT_ENDPOINTS: side.url },
      complete: (environment) => shim.onPath(withTemplates(environment, this.#addresses)),
      begin: () => {
        witness.begin({ clients, ...(failure && { failure }), ...(vocabulary && { vocabulary }) });
        side.connections = 0;
        this.#isPreparing = false;
      },
    });
    const hasOwnServer = shim.started > 0;
    await shim.stopServers();
    await witness.end();
    const { outage, seen } = witness;
    return {
      ...ran,
      protocol: 'etcd',
      ...(outage && { outage }),
      failure,
      hasOwnServer,
      usesDirect: side.isUsed,
      seen: [...seen],
    };
  }

  requestsSoFar(): number {
    if (this.#isPreparing) return 0;
    const { witness, side, shim } = this.#parts;
    // A test suite that started its own etcd counts as having reached a store, even before it sends
    // a request.
    return Math.max(witness.connections, shim.proxied) + side.connections;
  }

  /** Restores the state right after the boot, except for the hidden keys and the users of the v2 API. */
  async #clear(): Promise<void> {
    const { cluster, witness, death, members, ids } = this.#parts;
    const wasDead = await death.undo();
    const isBroken = this.#isUsed && (await cluster.faults()).length > 0;
    if (isBroken) {
      await cluster.heal();
      await cluster.waitFor.healthy({ within: returnLimitMs });
    }
    if (wasDead || isBroken) await witness.ready();
    const isUsed = this.#isUsed;
    this.#isUsed = true;
    if (!isUsed) return;
    if (cluster.plan.data !== undefined) {
      await cluster.reset();
      await witness.ready();
      return;
    }
    const isEmpty = await emptyStore(members).then(
      async () => (await idsOf(members)) === ids,
      () => false,
    );
    if (isEmpty) return;
    // Authentication and membership changes cannot be undone, so boot a new cluster.
    await this.#closeParts();
    this.#parts = await partsOf(this.#options, this.#addresses, this.#ports);
    this.#isClosed = false;
  }

  async close(): Promise<void> {
    this.#ports.close();
    await this.#closeParts();
  }

  async #closeParts(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    const { cluster, witness, side, shim } = this.#parts;
    await shim.close();
    await Promise.all([witness.close(), side.close()]);
    await cluster.down();
  }
}

/** Boots a cluster with its proxies and shim. If any step fails, closes everything that was created. */
async function partsOf(
  { boot, flags, context }: EtcdStageOptions,
  addresses: Addresses,
  ports: LocalPorts,
): Promise<Parts> {
  const cluster = await boot();
  let side: FaithfulProxy | undefined;
  let witness: Witness | undefined;
  try {
    const [members, endpoints] = await Promise.all([membersOf(cluster), cluster.endpoints()]);
    const certified = flags.tls === true ? certify(cluster.folder) : undefined;
    const common = { clock: systemClock, tls: certified?.tls };
    side = await FaithfulProxy.open({ ...common, member: members.at(-1) ?? '' });
    const death = new LeaderDeath(cluster, members, side);
    witness = await Witness.open({ ...common, members, killLeader: death.kill });
    ports.leadTo(witness);
    const ids = await idsOf(members);
    const yieldPort = (port: number): void => {
      // A port that the user passed with `--port` keeps forwarding to the cluster.
      if (!addresses.ports.includes(port)) ports.yield(port);
    };
    const shim = await EtcdShim.open({
      cluster,
      context,
      templates: addresses.templates,
      proxy: { witness, yieldPort },
    });
    return { cluster, witness, side, shim, death, certified, members, endpoints, ids };
  } catch (error) {
    await Promise.all([witness?.close(), side?.close()]);
    await cluster.down();
    throw error;
  }
}

/**
 * Returns the sorted member IDs as the first member reports them, or undefined if the store has
 * only the v2 API.
 */
async function idsOf([url = '']: readonly string[]): Promise<string | undefined> {
  const answer = await fetch(`${url}/v3/cluster/member/list`, { method: 'POST', body: '{}' });
  if (!answer.ok) return undefined;
  const { members = [] } = (await answer.json()) as { members?: readonly { ID: string }[] };
  return members
    .map(({ ID }) => ID)
    .sort()
    .join();
}
