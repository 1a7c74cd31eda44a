// Starts the nodes for a boot or a reset, and tracks the nodes that the boot must not wait for: those that
// were removed from the member list, are damaged, or cannot be queried.
import { ClusterError, hasErrorCode } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import { withProgressTimeout } from '../../model/runtime/boot-timeout.js';
import { concurrentStartsMin } from '../../model/runtime/capacity.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { explainTimeout } from '../../model/status/boot-errors.js';
import { canFormQuorum } from '../../model/status/damage.js';
import { formatNodeRanges } from '../../model/status/node-names.js';
import { isCentral } from '../../model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import type { StoreAdapter } from '../../model/store-adapters/store-adapter.js';
import { isStartFailure, requirePossibleQuorum } from './node-damage.js';
import type { StartPacer } from './start-pacer.js';

export type BootTrackerContext = {
  readonly plan: ClusterPlan;
  readonly pacer: StartPacer;
  readonly store: StoreAdapter;
  readonly clock: Clock;
  /** False until the cluster has booted successfully. Until then, a node that cannot start fails the boot. */
  readonly hasBooted?: boolean | undefined;
  readonly getHandle: (name: string) => NodeHandle;
  readonly start: (name: string) => Promise<void>;
  readonly status: () => Promise<ClusterStatus>;
  /** Whether the node's member is known to have been removed, or to belong to another cluster. */
  readonly isRemoved: (name: string) => boolean;
  /**
   * Like `isRemoved`, but queries the cluster again. Use it for a node that has failed to start or delays the
   * boot.
   */
  readonly detectRemoval: (name: string) => Promise<boolean>;
  /** Whether the member list is known to have a member that was added, but has never started. */
  readonly hasUnstartedMember?: boolean;
  readonly isShuttingDown?: () => boolean;
  readonly signal: AbortSignal;
};

/**
 * How often `runWithRemainingNodes` looks for nodes to exclude. The interval is longer than the verification
 * of a cluster usually takes, so an ordinary boot ends before the first check.
 */
const checkIntervalMs = 2_000;
/** How long the remaining nodes get to come up once it is clear that they will have no quorum. */
const noQuorumGraceMs = 5_000;

export async function requiresClientCertificate(
  { store, clock }: Pick<BootTrackerContext, 'store' | 'clock'>,
  url = '',
): Promise<boolean> {
  return url.startsWith('https:') && (await store.getRaftStatus(url, clock)) === 'rejected';
}

export class BootTracker {
  readonly #context: BootTrackerContext;
  readonly #starts = new Map<string, Promise<void>>();
  readonly #starting = new Set<string>();
  readonly #started = new Set<string>();
  /**
   * The nodes that the boot does not wait for. A node stays excluded until the boot ends. A removed node may
   * reappear in the member list if a member was added with the same peer URL, but the node is still down.
   */
  readonly #excludedNodes: Set<string>;
  /** The excluded nodes that may be healthy but could not be verified. Maps each node's name to the reason. */
  readonly #unverifiedReasons = new Map<string, string>();
  readonly #unreachable = new Set<string>();
  readonly #startErrors = new Map<string, ClusterError>();
  #isPaced = true;

  constructor(context: BootTrackerContext) {
    this.#context = context;
    this.#excludedNodes = new Set(
      context.plan.nodes.map(({ name }) => name).filter(context.isRemoved),
    );
  }

  /** The nodes that the boot still waits for. */
  get handles(): readonly NodeHandle[] {
    const { plan, getHandle } = this.#context;
    return plan.nodes.filter(({ name }) => this.includes(name)).map(({ name }) => getHandle(name));
  }

  /** The nodes that have left the queue, and have not finished their start. */
  get starting(): readonly NodeHandle[] {
    return [...this.#starting].map((name) => this.#context.getHandle(name));
  }

  get started(): readonly NodeHandle[] {
    return [...this.#started].map((name) => this.#context.getHandle(name));
  }

  get warnings(): readonly string[] {
    return [...this.#unverifiedReasons].map(
      ([name, reason]) => `${name} was not verified: it ${reason}`,
    );
  }

  /** Whether a member was excluded because Corral cannot query it, and not because it failed a check. */
  get hasUnreachableMember(): boolean {
    return [...this.#unreachable].some((name) => isCentral(this.#context.getHandle(name).plan));
  }

  /** Returns a text such as "w1 w2 to start", or undefined if the boot waits for none of `nodes`. */
  describeStarts(nodes: readonly NodePlan[]): string | undefined {
    const names = this.#listPending(nodes);
    return names.length === 0 ? undefined : `${formatNodeRanges(names)} to start`;
  }

  includes(name: string): boolean {
    return !this.#excludedNodes.has(name) && !this.#context.isRemoved(name);
  }

  /** Excludes a node from the boot's verification. `reason` completes the warning "n1 was not verified: it ...". */
  skipVerification(name: string, reason: string): void {
    this.#excludedNodes.add(name);
    this.#unverifiedReasons.set(name, reason);
  }

  skipUnreachable(name: string, reason: string): void {
    this.skipVerification(name, reason);
    this.#unreachable.add(name);
  }

  /** Starts each node at most once. Rejects if the boot cannot go on without the node. */
  start(node: NodePlan): Promise<void> {
    const { name } = node;
    const { pacer } = this.#context;
    const start = (): Promise<void> => this.#startOrExclude(name);
    // Members bypass the limit on concurrent starts, because no member becomes ready without the others.
    const starting = this.#starts.getOrInsertComputed(name, () =>
      isCentral(node) || !this.#isPaced ? pacer.runNow(start) : pacer.run(start),
    );
    starting.catch(() => undefined);
    return starting;
  }

  /**
   * Starts `nodes` and waits for them. Gives up early if no quorum is possible, because a real etcd only
   * reports that it is ready once it has a quorum. If there are many nodes, `onProgress` receives texts such
   * as "12 of 50". Throws ClusterError.
   */
  async waitForStarts(
    nodes: readonly NodePlan[],
    description: string,
    onProgress?: (progress: string) => void,
  ): Promise<void> {
    const { clock, signal, hasBooted, hasUnstartedMember } = this.#context;
    let finishedCount = 0;
    let reportsProgress = nodes.length > concurrentStartsMin;
    const starts = nodes.map(async (node) => {
      await this.start(node);
      finishedCount += 1;
      if (reportsProgress) onProgress?.(`${finishedCount} of ${nodes.length}`);
      if (this.#startErrors.has(node.name) && isCentral(node)) await this.#checkQuorum();
    });
    if (hasUnstartedMember === true) starts.push(this.#checkQuorum());
    try {
      await withProgressTimeout(clock, starts, description, signal);
    } catch (error) {
      reportsProgress = false;
      const canContinue =
        hasBooted === true &&
        hasErrorCode(error, 'E_TIMEOUT') &&
        (await this.#context.status()).leader !== null;
      if (!canContinue) throw await explainTimeout(error, this.handles);
      for (const name of this.#listPending(nodes)) this.skipVerification(name, 'is still starting');
    }
  }

  /**
   * Returns the current status, and leaves out the nodes that it shows to be damaged or unreachable.
   * Throws ClusterError E_NO_QUORUM if too few members are left.
   */
  async refresh(): Promise<ClusterStatus> {
    const { status: getStatus, hasBooted = false, detectRemoval } = this.#context;
    let status = await getStatus();
    // Check whether a node that looks damaged was in fact removed from the member list. A real etcd that was
    // removed may report that it is ready and then exit, which looks like damage.
    for (const { name, damage } of status.nodes) {
      if (damage === undefined || !this.includes(name)) continue;
      if (await detectRemoval(name).catch(() => false)) status = await getStatus();
    }
    for (const { name, damage, unreachable, clientUrls } of status.nodes) {
      if (!this.includes(name)) continue;
      if (damage !== undefined && hasBooted) this.#excludedNodes.add(name);
      // Do not wait for a node that Corral cannot reach. At the first boot, an unreachable node indicates a
      // mistake in the cloud-config, so it is skipped only if it demands a client certificate.
      else if (
        unreachable !== undefined &&
        (hasBooted || (await requiresClientCertificate(this.#context, clientUrls[0])))
      )
        this.skipUnreachable(name, unreachable);
    }
    if (hasBooted) await this.#checkQuorum(status);
    return status;
  }

  /**
   * Runs `work`, and restarts it whenever another node is excluded from the boot. That can happen late: a
   * member that was removed or has lost its log may start, and only exit once its peers contact it.
   */
  async runWithRemainingNodes<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { clock, detectRemoval } = this.#context;
    const attemptAbort = new AbortController();
    const signal = AbortSignal.any([this.#context.signal, attemptAbort.signal]);
    const waitForChange = async (): Promise<undefined> => {
      for (;;) {
        await clock.sleep(checkIntervalMs, { signal });
        const names = this.handles.map(({ plan }) => plan.name);
        for (const name of names) {
          if (await detectRemoval(name).catch(() => false)) this.#excludedNodes.add(name);
          signal.throwIfAborted();
        }
        await this.refresh();
        if (!names.every((name) => this.includes(name))) return undefined;
      }
    };
    const result = await Promise.race([
      work(signal).then((value) => ({ value })),
      waitForChange(),
    ]).finally(() => attemptAbort.abort());
    return result === undefined ? this.runWithRemainingNodes(work) : result.value;
  }

  #listPending(nodes: readonly NodePlan[]): readonly string[] {
    return nodes
      .map(({ name }) => name)
      .filter((name) => this.includes(name) && !this.#started.has(name));
  }

  async #startOrExclude(name: string): Promise<void> {
    const { start, detectRemoval, signal, hasBooted, isShuttingDown } = this.#context;
    // Do not start the node if the boot was aborted while it was queued, because nothing would stop it again.
    signal.throwIfAborted();
    if (isShuttingDown?.() === true)
      throw new ClusterError('E_FAILED', `the cluster was shut down before ${name} started`);
    try {
      if (!this.includes(name)) return;
      this.#starting.add(name);
      await start(name).finally(() => this.#starting.delete(name));
      this.#started.add(name);
    } catch (error) {
      if (signal.aborted) throw error;
      if (!(await detectRemoval(name))) {
        if (hasBooted !== true || !isStartFailure(error)) throw error;
        this.#startErrors.set(name, error);
      }
      this.#excludedNodes.add(name);
    }
  }

  /**
   * Throws ClusterError if no quorum is possible. Before that, starts all other nodes, so that the user can
   * repair the cluster.
   */
  async #checkQuorum(knownStatus?: ClusterStatus): Promise<void> {
    const { plan, clock, signal, status: getStatus } = this.#context;
    const isLost = ({ name, damage, disk }: NodeStatus): boolean =>
      damage !== undefined || (disk !== undefined && this.#startErrors.has(name));
    if (canFormQuorum(knownStatus ?? (await getStatus()), isLost)) return;
    // Lift the limit on concurrent starts. Without a quorum, the running starts may never finish.
    this.#isPaced = false;
    this.#context.pacer.flush();
    const workers = plan.nodes.filter((node) => !isCentral(node));
    for (const nodes of [plan.nodes.filter(isCentral), workers]) {
      const graceEnded = new AbortController();
      await Promise.race([
        Promise.allSettled(nodes.map((node) => this.start(node))),
        clock.sleep(noQuorumGraceMs, { signal: AbortSignal.any([signal, graceEnded.signal]) }),
      ]).finally(() => graceEnded.abort());
    }
    const status = await getStatus();
    const [startError] = this.#startErrors.values();
    const isDown = ({ state }: NodeStatus): boolean => state !== 'running';
    // If all nodes are down, the user cannot repair anything from inside a node, so report why the start failed.
    if (startError !== undefined && status.nodes.every(isDown)) throw startError;
    // Check again with the new status, because a worker that has just started may have become the missing member.
    requirePossibleQuorum(status);
    if (startError !== undefined && !canFormQuorum(status, isLost)) throw startError;
  }
}
