// Leaves each container of a Compose project to its restart policy, which ignores `depends_on`. A container without a
// policy is started only in the round that has stopped it, after its dependencies.
import type { FaultRecord, FaultSpec } from '@corral/check';
import {
  ServiceDownError,
  eventually,
  listStoppedNodes,
  listWatchedUnits,
  recoveryTimeoutMs,
} from '@corral/check/service';
import type { ServiceLayout } from '@corral/check/service';
import { ClusterError } from '@corral/kit';
import { listDependencies } from '../../model/plan/compose-order.js';
import { forgetRestartsScript } from '../../model/plan/compose-restart.js';
import type { UserUnit } from '../../model/status/status.js';
import type { ComposeStates } from './compose-states.js';
import type { HostCluster } from './service-cluster.js';
import { confirmationMs, noteRunning, runForUnit, startScript } from './service-recovery.js';
import type { Operator } from './service-recovery.js';

type WaitOptions = {
  readonly recoveryMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

const dependencyPollMs = 500;
/** Docker's delays before fewer restarts than this add up to less than a second. */
const delayedRestartsMin = 4;

export class ComposeOperator implements Operator {
  readonly attemptMs = confirmationMs;
  /** The nodes of the containers without a restart policy that a fault has stopped. */
  readonly startedNodes = new Set<string>();
  readonly #cluster: HostCluster;
  readonly #layout: ServiceLayout;
  readonly #states: ComposeStates;
  readonly #options: WaitOptions;
  #isRoundOver = true;
  /** The nodes whose containers the current round has stopped. */
  readonly #stopped = new Set<string>();
  /** The nodes that a fault has hit, and whose containers have not been seen to stay up since. */
  readonly #unconfirmed = new Set<string>();
  /** The function that starts each node or container whose fault has ended, until it has been called. */
  readonly #pendingStarts = new Map<string, () => Promise<unknown>>();
  /** The last start of each node or container, including the wait for its dependencies. */
  readonly #starts = new Map<string, Promise<unknown>>();

  constructor(
    cluster: HostCluster,
    layout: ServiceLayout,
    states: ComposeStates,
    options: WaitOptions,
  ) {
    this.#cluster = cluster;
    this.#layout = layout;
    this.#states = states;
    this.#options = options;
  }

  listUnits(node: string): readonly string[] {
    return listWatchedUnits(this.#layout, node);
  }

  endRound(): void {
    this.#isRoundOver = true;
    this.#stopped.clear();
    this.#starts.clear();
  }

  async during(
    spec: FaultSpec,
    inject: () => Promise<FaultRecord | undefined>,
  ): Promise<FaultRecord | undefined> {
    await this.#states.expectFault();
    // Rounds follow each other faster than real failures do, so their restarts must not add up.
    if (this.#isRoundOver) await this.#forgetRestarts(this.#states.lastSeen, 1);
    this.#isRoundOver = false;
    const record = await ('unit' in spec && spec.kind === 'kill'
      ? this.#crash(listStoppedNodes(spec), inject)
      : inject());
    // A power loss also hits the containers that share data with its targets.
    const actual = record?.spec ?? spec;
    const ends = 'links' in actual ? actual.links.flatMap(({ from, to }) => [from, to]) : [];
    for (const node of 'node' in actual ? actual.node.split(',') : ends)
      this.#unconfirmed.add(node);
    for (const node of listStoppedNodes(actual)) {
      // A job does not start again.
      if (this.listUnits(node).length === 0 || this.#states.isJob(node)) continue;
      this.#stopped.add(node);
      const needsStart = this.#isStartedByHand(node);
      if (needsStart) this.startedNodes.add(node);
      this.#starts.delete(node);
      this.#pendingStarts.delete(node);
      if ('unit' in actual)
        this.#pendingStarts.set(node, async () => needsStart && this.#run(startScript, node));
    }
    return record;
  }

  /** A node starts its container when it boots, so a container's wait for its dependencies precedes the boot. */
  async bootInOrder(nodes: readonly string[]): Promise<void> {
    const isOrdered = nodes.some((node) => this.#listAwaited(node).length > 0);
    for (const node of nodes)
      this.#pendingStarts.set(node, async () => isOrdered && this.#cluster.act(node, 'start'));
    await Promise.all(nodes.map((node) => this.#start(node)));
  }

  async attend(node: string, unit: string): Promise<'settled' | 'unconfirmed'> {
    await this.#start(node);
    const readState = async () => (await this.#states.inspect()).get(node)?.state;
    let state = await readState();
    // A unit is also stopped for a moment during each restart.
    if (state === 'stopped') state = await readState();
    // The requests and writes show whether the application needs a container that has exited with 0.
    if (state === 'completed') return 'settled';
    // Nothing restarts a container without a policy after its round, so its start has to be confirmed.
    const needsConfirmation = this.#unconfirmed.has(node) && this.#isStartedByHand(node);
    if (state === 'running' && !needsConfirmation) {
      if (this.#unconfirmed.delete(node)) noteRunning(this.#cluster, node, unit);
      return 'settled';
    }
    if (state !== 'failed' && state !== 'stopped') return 'unconfirmed';
    if (!this.#stopped.has(node) || (state === 'failed' && this.#states.hasRestartPolicy(node)))
      throw new ServiceDownError(node, await this.#states.describeExit(node));
    // The container may have failed because another one was not back yet.
    await this.#run(startScript, node);
    return 'unconfirmed';
  }

  confirm(node: string): void {
    this.#unconfirmed.delete(node);
  }

  /** See `ContainerObserver.skipRestartDelays`. */
  async skipRestartDelays(): Promise<boolean> {
    return this.#forgetRestarts(await this.#states.inspect(), delayedRestartsMin);
  }

  #isStartedByHand(node: string): boolean {
    return this.#stopped.has(node) && !this.#states.hasRestartPolicy(node);
  }

  /** Returns whether any container has been restarted `restartsMin` times, and has not given up. */
  async #forgetRestarts(
    units: ReadonlyMap<string, UserUnit>,
    restartsMin: number,
  ): Promise<boolean> {
    const restarted = [...units].filter(
      ([, { state, restarts = 0 }]) => restarts >= restartsMin && state !== 'failed',
    );
    await Promise.all(restarted.map(([node]) => this.#run(forgetRestartsScript, node)));
    return restarted.length > 0;
  }

  /** The kill must not use up an attempt of `on-failure:N`. A container that is between two runs has already crashed. */
  async #crash(
    nodes: readonly string[],
    kill: () => Promise<FaultRecord | undefined>,
  ): Promise<FaultRecord | undefined> {
    await Promise.allSettled(nodes.flatMap((node) => this.#starts.get(node) ?? []));
    if (!nodes.every((node) => this.#states.hasRestartPolicy(node))) return kill();
    // The kill itself reports a node that is down.
    await Promise.allSettled(nodes.map((node) => this.#run(forgetRestartsScript, node)));
    return kill().catch((error: unknown) => {
      if (error instanceof ClusterError && 'isUnitDown' in error.details) return undefined;
      throw error;
    });
  }

  /** Starts the node or its container if that is pending, after its dependencies. */
  #start(node: string): Promise<unknown> {
    const start = this.#pendingStarts.get(node);
    this.#pendingStarts.delete(node);
    if (start !== undefined) this.#starts.set(node, this.#waitForDependencies(node).then(start));
    return this.#starts.get(node) ?? Promise.resolve();
  }

  /** The wait has a limit, because a dependency may need the container that waits for it, as in a quorum. */
  async #waitForDependencies(node: string): Promise<void> {
    const { recoveryMs = recoveryTimeoutMs, signal } = this.#options;
    const waits = this.#listAwaited(node).map(async ({ node: other, condition }) => {
      await this.#start(other);
      // The dependency's own fault has not ended yet.
      if (!this.#starts.has(other)) return;
      const isReady = async (): Promise<boolean> => {
        const { state, health = 'healthy' } = (await this.#states.inspect()).get(other) ?? {};
        const isHealthy = condition !== 'healthy' || health === 'healthy';
        return state === 'completed' || (state === 'running' && isHealthy);
      };
      await eventually(isReady, Math.max(recoveryMs, recoveryTimeoutMs), signal, dependencyPollMs);
    });
    await Promise.all(waits);
  }

  /** Lists the stopped containers that the node's container waits for. */
  #listAwaited(node: string): ReturnType<typeof listDependencies> {
    if (!this.#isStartedByHand(node)) return [];
    const dependencies = listDependencies(this.#cluster.plan.nodes, node);
    return dependencies.filter((dependency) => this.#stopped.has(dependency.node));
  }

  #run(script: string, node: string): Promise<unknown> {
    return runForUnit(this.#cluster, script, node, this.#states.getContainer(node).unit);
  }
}
