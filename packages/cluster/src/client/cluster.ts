// The library's face: one object per cluster. It keeps no truth of its own; every question goes to
// the keeper that holds the cluster, so a crashed tool loses nothing.
import { mkdirSync } from 'node:fs';
import { EtcdClient } from '@corral/etcd-client';
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { Timeline, Waits, Workload } from '@corral/trials';
import { client } from '@corral/trials/faults';
import type { FaultRecord, FaultSpec, WorkloadOptions } from '@corral/trials';
import { ClusterError, backoff, hasErrorCode, systemClock } from '@corral/kit';
import { checkNodeVersion } from '@corral/kit/needed-node';
import type { ExportedCluster } from '@corral/export';
import type { Ends, NodeAccess } from '../nodes/access/access.js';
import { Brought, layFolders, requireFirstMembers } from './brought-data.js';
import { Fleet } from './fleet/fleet.js';
import { undoneError } from '../model/status/boot-failure.js';
import type { HealTarget, NodeAction, InspectOptions } from '../model/runtime/runtime.js';
import { putCode, askUpgradePlan, runUpgrade } from './rollouts.js';
import type { DevOptions, UpgradeOptions } from './rollouts.js';
import type { RollReport } from '../keeper/dev/roll-code.js';
import type { UpgradePlan } from '../keeper/upgrade/upgrade-plan.js';
import type { UpgradeReport } from '../keeper/upgrade/upgrade-nodes.js';
import { describeForExport, withFaults } from './export/describe.js';
import type { ExportOptions } from './export/describe.js';
import type { ExportDataOptions, ExportedData } from './export/data.js';
import { openAccess, providerOf, providerOfState } from '../nodes/choose.js';
import { runOnMachine } from '../nodes/access/run-here.js';
import { requireLocalPorts } from '../nodes/machine/local-port.js';
import { requireEtcd } from '../nodes/machine/real-etcd.js';
import { adapterOf } from '../model/ask-stores/adapters.js';
import { contentsOf } from '../model/ask-stores/contents.js';
import type { Contents } from '../model/ask-stores/contents.js';
import { storeFacts } from '../model/status/store-facts.js';
import { connectV3, connectionTo, endpointsOf } from './store-clients.js';
import type { ClientOptions, Etcd3ClientOptions } from './store-clients.js';
import { FaultShorthands } from './fault-shorthands.js';
import type { FaultOptions } from './fault-shorthands.js';
import { resolveTarget, storesOf } from '../model/status/targets.js';
import { checkSpec } from '../model/make-plan/check-spec.js';
import { changedFiles, differences, existsError } from '../model/make-plan/differences.js';
import type { ClusterPlan, ClusterSpec, PlanWarning, Role } from '../model/plan/cluster-plan.js';
import { checkPlan, preparePlan } from '../model/make-plan/prepare-plan.js';
import { pageUrl, readPageAddress, writePageFile } from '../model/home/page-address.js';
import { checkHome } from '../model/home/unfit-folder.js';
import { checkRemovable } from '../model/home/remove-tree.js';
import { withCloudConfigs } from '../model/make-plan/renew.js';
import { KeeperLink, formerKeeperGone, undone } from './keeper-link.js';
import { Witnessed } from './witnessed.js';
import type { ComingRequest, FailureKind } from './witnessed.js';
import { killAsLeader } from '../keeper/controller/kill-as-leader.js';
import { NextRequests } from './next-requests.js';
import { startKeeper } from '../keeper/start-keeper.js';
import type { ClusterNews, Past } from '../model/news/news.js';
import { PastReader, watchKeeper } from './news.js';
import type { WatchOptions } from './news.js';
import type { ClusterProvider, Environment } from '../model/runtime/provider.js';
import { ClusterState, listClusters } from '../model/home/state.js';
import { unknownCluster } from './unknown-cluster.js';
import { stoppedStatus, committedOf, haveApplied, isSettled } from '../model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../model/status/status.js';
import { couldBeQuicker } from '../model/store-settings/failover-setting.js';
import { upCommand } from '../model/make-plan/up-command.js';
import type { Progress, UpOptions } from '../model/make-plan/up-options.js';

// An old Node cannot run a keeper, and takes one that runs for gone.
const lack = checkNodeVersion();
if (lack !== undefined) throw new ClusterError('E_UNSUPPORTED_SYSTEM', lack);

export class Cluster extends FaultShorthands {
  readonly name: string;
  /** The events since this object is there, as of its last deed or the end of a workload. */
  readonly timeline = new Timeline();
  readonly #past: PastReader;
  /** Resolve on proof only. */
  readonly waitFor = new Waits<ClusterStatus>(
    () => this.status({ units: false }),
    () => adapterOf(this.plan).api,
    () => couldBeQuicker(this.plan),
  );
  /** Those that may be at work. */
  #workloads: readonly Workload[] = [];
  readonly #witnessed = new Witnessed((url) => killAsLeader(this, url));
  /** Lets requests of programs fail that use `endpoints`, as the HTTP API does. */
  readonly requests: NextRequests;
  readonly #state: ClusterState;
  readonly #keeper: KeeperLink;

  constructor(home: string, name: string) {
    super();
    this.name = name;
    this.#state = new ClusterState(home, name);
    this.#keeper = new KeeperLink(this.#state, () => this.#provider);
    this.#past = new PastReader(this.#keeper, this.timeline);
    this.requests = new NextRequests(this.#keeper);
  }

  /** Boots a new cluster; resolves when a write was proven. Throws ClusterError. */
  static async up(options: UpOptions): Promise<Cluster> {
    const { home, spec, signal, pull, onProgress = () => undefined } = options;
    checkHome(home);
    mkdirSync(home, { recursive: true, mode: 0o700 });
    const cluster = new Cluster(home, spec.name);
    const state = cluster.#state;
    if (state.exists) throw existsError(spec, state.readPlan(), await cluster.isRunning());
    await formerKeeperGone(state);
    await cluster.#checkPorts(spec);
    const data = await Brought.read(spec, onProgress);
    const provider = providerOf(spec, options.environment);
    try {
      const plan = await preparePlan(provider, { home, spec, onProgress, signal, pull });
      if (!state.createPlan(data?.plan(plan, state) ?? plan, process.pid)) {
        throw existsError(spec, state.readPlan(), await cluster.isRunning());
      }
      await data?.copyTo(state).catch((error: unknown) => {
        state.remove();
        throw error;
      });
      await startKeeper(state, 'up');
    } finally {
      provider.release?.();
    }
    try {
      await cluster.#keeper.boot(onProgress, signal, options.keepOnFailure === true);
    } catch (error) {
      // It ends with its boot: the next `up` of that name would take it for its own. The first cause counts.
      await cluster.#keeper.gone().catch(() => undefined);
      throw options.keepOnFailure === true
        ? error
        : undoneError(error, upCommand(spec, '--keep-on-failure'));
    }
    return cluster;
  }

  /**
   * Makes it so: boots what is not there, starts what is stopped, with the cloud-configs of `spec`, and
   * leaves alone what runs. Throws ClusterError E_CLUSTER_EXISTS when what is there differs otherwise.
   */
  static async ensure(
    options: UpOptions,
  ): Promise<{ readonly cluster: Cluster; readonly was: 'absent' | 'stopped' | 'running' }> {
    const { home, spec, signal, onProgress = () => undefined } = options;
    const cluster = new Cluster(home, spec.name);
    const isThere = (): boolean => cluster.#state.exists;
    if (!isThere()) {
      try {
        return { cluster: await Cluster.up(options), was: 'absent' };
      } catch (error) {
        // Another command may have made it meanwhile.
        if (!hasErrorCode(error, 'E_CLUSTER_EXISTS') || !isThere()) throw error;
      }
    }
    const running = await cluster.isRunning();
    await cluster.checkSame(spec);
    const { plan, warnings } = running
      ? { plan: undefined, warnings: changedFiles(spec, cluster.plan) }
      : withCloudConfigs(cluster.plan, spec);
    await cluster.#checkPorts(spec);
    for (const text of warnings) onProgress({ kind: 'warning', text });
    if (plan !== undefined) cluster.#state.writePlan(plan);
    await cluster.start(onProgress, signal);
    return { cluster, was: running ? 'running' : 'stopped' };
  }

  /** Refuses what `up` would refuse, gives what `up` would warn of, and makes nothing. Throws ClusterError. */
  static async check(
    home: string,
    spec: ClusterSpec,
    environment: Environment = {},
  ): Promise<readonly PlanWarning[]> {
    checkHome(home);
    await new Cluster(home, spec.name).#checkPorts(spec);
    await Brought.read(spec);
    const provider = providerOf(spec, environment);
    return checkPlan(provider, home, spec).finally(() => provider.release?.());
  }

  /** Skips the ports that this cluster may hold itself. Throws ClusterError. */
  async #checkPorts(spec: ClusterSpec): Promise<void> {
    if (spec.ports === undefined) return;
    checkSpec(spec);
    const own = this.#state.exists && (await this.isRunning()) ? (this.plan.ports ?? []) : [];
    await requireLocalPorts(spec.ports.filter((port) => !own.includes(port)));
  }

  /** Throws ClusterError E_CLUSTER_EXISTS when this is not what `spec` asks for, nor a start makes it so. */
  async checkSame(spec: ClusterSpec): Promise<void> {
    checkSpec(spec);
    const running = await this.isRunning();
    if (differences(spec, this.plan, running).length === 0) return;
    // A mistake in a file comes first: with it nothing else helps.
    withCloudConfigs(this.plan, spec);
    throw existsError(spec, this.plan, running);
  }

  /** A cluster that is there. Throws ClusterError E_UNKNOWN_CLUSTER. */
  static attach(home: string, name: string): Cluster {
    const cluster = new Cluster(home, name);
    if (cluster.#state.exists) return cluster;
    throw unknownCluster(home, name);
  }

  static list(home: string): readonly string[] {
    return listClusters(home);
  }

  get plan(): ClusterPlan {
    return this.#state.readPlan();
  }

  get folder(): string {
    return this.#state.folder;
  }

  /** Where its page is, while it runs; undefined before its first start with a page. */
  get pageUrl(): string | undefined {
    const address = readPageAddress(this.folder);
    return address === undefined ? undefined : pageUrl(address);
  }

  /** A file that leads a browser to its page, for commands whose words other users can read. */
  pageFile(): string | undefined {
    const address = readPageAddress(this.folder);
    return address === undefined ? undefined : writePageFile(this.folder, address);
  }

  /** Brings a stopped cluster back: same nodes, ids, addresses and data; aborted, it is stopped again. */
  async start(
    onProgress: (progress: Progress) => void = () => undefined,
    signal?: AbortSignal,
  ): Promise<void> {
    if (await this.#keeper.holds()) {
      signal?.throwIfAborted();
      try {
        // At once when it is up; a boot that goes on is waited for.
        await this.#keeper.boot(onProgress, signal, true);
        return;
      } catch (error) {
        if (!hasErrorCode(error, 'E_KEEPER_GONE')) throw error;
        await this.#keeper.gone();
      }
    }
    requireEtcd(this.plan);
    await this.#provider.sweep(this.#state, { remove: false });
    await requireLocalPorts(this.plan.ports);
    await startKeeper(this.#state, 'start');
    await this.#keeper.boot(onProgress, signal, true);
  }

  /**
   * Ends all processes, each unit in the time that it has; everything on disk stays. Is told what takes long, and
   * what had to be killed.
   */
  async stop(onProgress?: (progress: Progress) => void): Promise<void> {
    const words = { remove: false, orderly: true };
    const asked = await this.#keeper.callIfHeld('shutdown', words, { onEvent: onProgress });
    if (asked !== undefined) await this.#keeper.gone();
  }

  /** Ends all processes and removes everything, clients at work too. Works without a keeper too. */
  async down(): Promise<void> {
    checkRemovable(this.folder);
    const halted = Promise.all(this.#workloads.map((load) => load.halt()));
    // A keeper that ends at this very moment may leave something: it is swept up here.
    await this.#keeper.undo();
    await this.#provider.sweep(this.#state, { remove: true });
    this.#state.remove();
    await halted;
    await this.#witnessed.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.down();
  }

  /** True while its keeper runs, or its nodes do without one. */
  async isRunning(): Promise<boolean> {
    return (await this.#keeper.isThere()) || this.#provider.outlives(this.#state);
  }

  /** The present state; of a stopped cluster what the plan knows. Who asks often leaves `units` out. */
  async status(options: Partial<InspectOptions> = {}): Promise<ClusterStatus> {
    const status = await this.#keeper.callIfHeld('status', { ...options, caller: process.pid });
    if (status !== undefined) return status;
    const { plan } = this;
    return { ...stoppedStatus(plan), ...storeFacts(plan) };
  }

  /** How things stand whenever that changes, and what happens, each event with its number. */
  watch(options: WatchOptions = {}): AsyncIterable<ClusterNews> {
    return watchKeeper(this.#keeper, options);
  }

  /** All events since the cluster started, or behind the event of that number. */
  events(after = 0): Promise<Past> {
    return this.#past.read(after);
  }

  /** The node of a name, a unique beginning of one, or of a role. Throws E_UNKNOWN_NODE. */
  async resolve(target: string, options?: Partial<InspectOptions>): Promise<NodeStatus> {
    return resolveTarget(await this.status(options), target);
  }

  /** By the words for a node; `client` stays, where no node has that name. Throws E_UNKNOWN_NODE. */
  async linkEnd(target: string): Promise<string> {
    return target === client ? target : this.nameOf(target);
  }

  protected async nameOf(target: string): Promise<string> {
    const isName = this.plan.nodes.some(({ name }) => name === target);
    return isName ? target : (await this.resolve(target, { units: false })).name;
  }

  /** Starts, stops, restarts or reboots a node; resolves when it is so. Tells as `stop` does. */
  async act(
    target: string,
    action: NodeAction,
    onProgress?: (progress: Progress) => void,
  ): Promise<ClusterStatus> {
    const node = await this.nameOf(target);
    const status = await this.#keeper.call('act', { node, action }, { onEvent: onProgress });
    await this.#past.learn(false);
    return status;
  }

  /**
   * Breaks something; resolves when it is broken. Nodes may be called by their roles, too. Undefined for a fault that
   * is over at once. Throws ClusterError E_FAULT_UNAVAILABLE, E_UNKNOWN_NODE or E_FAILED.
   */
  async inject(spec: FaultSpec, options: FaultOptions = {}): Promise<FaultRecord | undefined> {
    // An older keeper would do nothing, and say that it is done. It cannot tell of events either, and says so.
    if (spec.kind === 'no-leader') await this.#keeper.call('events', {});
    const named = await this.#withNames(spec);
    const record = await this.#keeper.call('inject', { spec: named, forMs: options.forMs ?? 0 });
    await this.#past.learn(false);
    return record;
  }

  async #withNames(spec: FaultSpec): Promise<FaultSpec> {
    if ('node' in spec) return { ...spec, node: await this.nameOf(spec.node) };
    if (!('links' in spec)) return spec;
    const links = spec.links.map(async ({ from, to }) => ({
      from: await this.linkEnd(from),
      to: await this.linkEnd(to),
    }));
    return { ...spec, links: await Promise.all(links) };
  }

  /** Faults in force, oldest first. */
  async faults(): Promise<readonly FaultRecord[]> {
    return (await this.#keeper.callIfHeld('faults', {})) ?? [];
  }

  /** Undoes one fault, those that touch a node, or all; killed and paused nodes come back. */
  async heal(what: HealTarget = {}): Promise<ClusterStatus> {
    const { node } = what;
    const named = node === undefined ? what : { ...what, node: await this.linkEnd(node) };
    const status = await this.#keeper.call('heal', named);
    await this.#past.learn(false);
    return status;
  }

  /**
   * Brings back the state after the boot: every node runs, no fault is in force, and the store holds nothing of
   * its clients, or what it began with. Workloads of this object end, and so does what `failNext` waits for.
   * Addresses stay, and so do nodes that were added. A store that wants a password needs `user`, `root:PASSWORD`,
   * and has authentication off afterwards. Throws ClusterError.
   */
  async reset({ user }: { readonly user?: string | undefined } = {}): Promise<ClusterStatus> {
    await Promise.all(this.#workloads.map((load) => load.halt()));
    await this.#witnessed.begin();
    const status = await (this.plan.data === undefined ? this.#empty(user) : this.#beginAnew());
    await this.#witnessed.ready();
    await this.#past.learn(false);
    return status;
  }

  async #empty(user: string | undefined): Promise<ClusterStatus> {
    if (!(await this.#keeper.holds())) await this.start();
    return this.#keeper.call('reset', { user });
  }

  /** Its members read again what they began with. */
  async #beginAnew(): Promise<ClusterStatus> {
    requireFirstMembers(this.plan);
    await this.#keeper.callIfHeld('shutdown', { remove: false, orderly: false });
    await this.#keeper.gone();
    await this.#provider.sweep(this.#state, { remove: true });
    this.#state.removeNodes();
    layFolders(this.#state);
    await this.start();
    return this.status();
  }

  /** What clients have left in the store; nothing where nobody answers. */
  async contents(): Promise<Contents> {
    const { nodes, leader } = await this.status({ units: false });
    const [url] = nodes.find(({ name }) => name === leader)?.clientUrls ?? [];
    return url === undefined ? { v3Keys: 0, v2Keys: [] } : contentsOf(url);
  }

  /**
   * Waits until the nodes have agreed on what a fault, or its end, has left of them: a leader that
   * is not `lost`, and every running central node following it with all that was committed by then; or
   * that there can be none. Gives the status at that moment, or after `withinMs`.
   */
  settle(options: { readonly lost?: string; readonly withinMs: number }): Promise<ClusterStatus> {
    return settled(() => this.status({ units: false }), options);
  }

  /**
   * Adds a node and waits until it takes writes; aborted, it is taken back before this rejects. With authentication on,
   * a central node needs `user`, here and in `removeNode`: `root:PASSWORD`.
   */
  async addNode(
    role: Role,
    { signal, user }: { readonly signal?: AbortSignal; readonly user?: string | undefined } = {},
  ): Promise<string> {
    const before = this.plan.nodes.length;
    try {
      return await this.#keeper.call('addNode', { role, user }, { signal });
    } catch (error) {
      if (signal?.aborted === true) {
        await undone('the new node to be removed', () =>
          Promise.resolve(this.plan.nodes.length <= before),
        );
      }
      throw error;
    }
  }

  /** Puts code from a working tree into running nodes, one at a time: rollouts.ts. */
  dev(options: DevOptions): Promise<RollReport> {
    return putCode(this.#keeper, options);
  }

  /** Boots all running nodes from another system, one at a time: rollouts.ts. */
  upgrade(options: UpgradeOptions = {}): Promise<UpgradeReport> {
    return runUpgrade(this.#state, this.#keeper, this.#provider, options);
  }

  /** The plan of an `upgrade`, or how far one is. Changes nothing. */
  upgradePlan(options: UpgradeOptions = {}): Promise<UpgradePlan> {
    return askUpgradePlan(this.#state, this.#keeper, this.#provider, options);
  }

  async removeNode(
    node: string,
    onProgress?: (progress: Progress) => void,
    { user }: { readonly user?: string | undefined } = {},
  ): Promise<ClusterStatus> {
    checkRemovable(this.#state.nodeFolder(node));
    return this.#keeper.call('removeNode', { node, user }, { onEvent: onProgress });
  }

  /**
   * URLs for your program: those of the central nodes, the leader's first, or those of the workers. Faults of
   * `client` break its connections; those of `client()` and `etcd3()` go on.
   */
  async endpoints(role: Role = 'central'): Promise<readonly string[]> {
    return endpointsOf(await this.status({ units: false }), role);
  }

  /** As `endpoints`, for a program whose requests are to fail by `failNext`; until `down`. */
  witnessed(): Promise<readonly string[]> {
    return this.#witnessed.urls(async () => {
      const { nodes } = await this.status({ units: false });
      return connectionTo({ nodes }, { role: 'central' }).endpoints;
    });
  }

  /**
   * The next request of that name fails, or the `count`th from now on. Names are those of `corral try`; a star stands
   * for any text. `hit` of the answer waits for it. Only programs with the addresses of `witnessed` are hit. Throws
   * ClusterError E_CONFIG while there is none.
   */
  failNext(request: string, kind: FailureKind, count = 1): Promise<ComingRequest> {
    return this.#witnessed.failNext(request, kind, count);
  }

  /** A client that knows every running node's store, or those of one role. */
  async client(options: ClientOptions = {}): Promise<EtcdClient> {
    return new EtcdClient(connectionTo(await this.status(), options));
  }

  /** The same for the v3 API. Throws ClusterError E_CONFIG when the cluster has none. */
  async etcd3(options: Etcd3ClientOptions = {}): Promise<Etcd3Client> {
    return connectV3(this.plan, await this.status(), options);
  }

  /** Clients that work on the stores, and the record of what they were told. */
  workload(options: WorkloadOptions = {}): Workload {
    const load = new Workload(options, {
      stores: async () => storesOf(await this.status(), options.through),
      marks: () => this.timeline.marks,
      catchUp: () => this.#past.learn(true),
      api: adapterOf(this.plan).api,
      couldBeQuicker: couldBeQuicker(this.plan),
    });
    this.#workloads = [...this.#workloads.filter(({ isHalted }) => !isHalted), load];
    return load;
  }

  /** Units that fleet runs on the nodes, where their cloud-configs start fleet.service. */
  fleet(): Fleet {
    return new Fleet(this);
  }

  /** All that a person does on a node: programs, shells, files, logs. */
  access(node: NodeStatus, environment: Environment): NodeAccess {
    return openAccess({ state: this.#state, plan: this.plan, node, environment });
  }

  /** Runs a program of this machine, our own first; as `NodeAccess.run`. */
  runHere(words: readonly string[], ends: Ends, environment: Environment): Promise<number> {
    return runOnMachine(words, ends, environment);
  }

  /** Describes it for the writers of files for other machines. */
  async exported(options: ExportOptions = {}): Promise<ExportedCluster> {
    return withFaults(describeForExport(this.plan, options), await this.faults());
  }

  /** Writes its data into a folder with which a cluster on other machines begins: export/data.ts. */
  async exportData(
    options: ExportDataOptions,
    environment: Environment = {},
  ): Promise<ExportedData> {
    const { nodes } = await this.status({ units: false });
    const { exportData } = await import('./export/data.js');
    return exportData({ state: this.#state, plan: this.plan, nodes, environment }, options);
  }

  /** The last lines of the keeper's own log. */
  keeperLog(lines = 20): string {
    return this.#state.lastKeeperLines(lines).join('\n');
  }

  get #provider(): ClusterProvider {
    return providerOfState(this.#state);
  }
}

/** An election takes 1 to 2 s: who looks at every member all the while takes the processor away from them. */
const pauseMs = { firstMs: 10, maxMs: 50 };

/** The status once it is settled, with all applied that was committed by then; or after `withinMs`. */
async function settled(
  look: () => Promise<ClusterStatus>,
  options: { readonly lost?: string; readonly withinMs: number },
): Promise<ClusterStatus> {
  const deadline = systemClock.now() + options.withinMs;
  const pauses = backoff(pauseMs);
  let committed: number | undefined;
  for (;;) {
    const status = await look();
    if (systemClock.now() >= deadline) return status;
    if (isSettled(status, options.lost)) {
      // Clients may go on writing: what comes later does not count.
      committed ??= committedOf(status.nodes);
      if (haveApplied(status.nodes, committed)) return status;
    }
    await systemClock.sleep(pauses.next());
  }
}
