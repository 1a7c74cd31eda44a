// Injects and heals the faults of a check on a Compose project. It starts only the containers that the current round
// has stopped, in the order of `depends_on`. Any other container is left to its restart policy.
import type { FaultRecord } from '@corral/check';
import { ServiceDownError, eventually, listStoppedNodes } from '@corral/check/service';
import type { CheckedService } from '@corral/check/service';
import { hasErrorCode, systemClock } from '@corral/kit';
import type { ComposeContainer } from '../../model/plan/compose-plan.js';
import type { ComposeStates } from './compose-states.js';
import type { HostCluster } from './service-cluster.js';
import type { ServiceLogs } from './service-logs.js';
import { describeFailedWait, failTo, startScript } from './unit-recovery.js';

type Dependency = { readonly node: string; readonly mustBeHealthy: boolean };

/** A dependency may need the container that waits for it, as in a quorum, so the wait ends after this time. */
const dependencyMsMax = 30_000;
const dependencyPollMs = 500;
/** The time that it takes to see that a container stays up. */
const attemptMs = 4_000;

export class ComposeRecovery implements Pick<
  CheckedService,
  'inject' | 'heal' | 'restoreUnit' | 'endRound'
> {
  readonly #cluster: HostCluster;
  readonly #states: ComposeStates;
  readonly #logs: ServiceLogs;
  readonly #signal: AbortSignal | undefined;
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
    states: ComposeStates,
    logs: ServiceLogs,
    signal: AbortSignal | undefined,
  ) {
    this.#cluster = cluster;
    this.#states = states;
    this.#logs = logs;
    this.#signal = signal;
  }

  endRound(): void {
    this.#stopped.clear();
    this.#starts.clear();
  }

  async inject(
    ...[spec, options]: Parameters<CheckedService['inject']>
  ): Promise<FaultRecord | undefined> {
    const nodes = 'node' in spec ? spec.node.split(',') : [];
    // A fault that interrupts a boot would make the healing of the previous fault fail.
    await Promise.allSettled(nodes.flatMap((node) => this.#starts.get(node) ?? []));
    const record = await this.#cluster.inject(spec, options);
    const ends = 'links' in spec ? spec.links.flatMap(({ from, to }) => [from, to]) : [];
    for (const node of [...nodes, ...ends]) this.#unconfirmed.add(node);
    for (const node of listStoppedNodes(spec)) {
      this.#stopped.add(node);
      this.#starts.delete(node);
      if ('unit' in spec) this.#pendingStarts.set(node, () => this.#startContainer(node));
      else this.#pendingStarts.delete(node);
    }
    return record;
  }

  async heal(records: readonly FaultRecord[]): Promise<void> {
    const crashes = records.filter(({ spec }) => listStoppedNodes(spec).length > 0);
    const nodes = crashes.flatMap(({ spec }) => listStoppedNodes(spec));
    const isOrdered = nodes.some((node) => this.#listDependencies(node).length > 0);
    const others = this.#cluster.heal(records.filter((record) => !crashes.includes(record)));
    const boot = async (): Promise<unknown> => {
      if (isOrdered) {
        for (const node of nodes)
          this.#pendingStarts.set(node, () => this.#cluster.act(node, 'start'));
        await Promise.all(nodes.map((node) => this.#start(node)));
      }
      return crashes.length > 0 && this.#cluster.heal(crashes);
    };
    const booted = boot();
    if (!isOrdered) for (const node of nodes) this.#starts.set(node, booted);
    await Promise.all([others, booted]);
  }

  async restoreUnit(
    node: string,
    withinMs: number,
    signal?: AbortSignal,
  ): Promise<string | undefined> {
    await this.#start(node).catch(failTo(`start ${node}`));
    const deadline = systemClock.now() + withinMs;
    const { unit } = this.#states.getContainer(node);
    for (;;) {
      signal?.throwIfAborted();
      const { state } = (await this.#states.inspect()).get(node) ?? {};
      if (state === 'running' && !this.#unconfirmed.has(node)) return undefined;
      const isLastAttempt = systemClock.now() >= deadline;
      if (state === 'completed' && !(await this.#states.isFaultExit(node))) {
        if ((await this.#states.listJobs()).includes(node)) return undefined;
        // The other replicas of a job may take longer to complete.
        if (isLastAttempt) return this.#logs.describeExit(node, unit);
      } else if (state === 'failed' || state === 'stopped' || state === 'completed') {
        if (!this.#stopped.has(node))
          throw new ServiceDownError(node, await this.#logs.describeExit(node, unit));
        // The container may have failed because another one was not back yet.
        await this.#startContainer(node);
      }
      try {
        await this.#cluster.waitFor.unit(unit, {
          nodes: node,
          within: attemptMs,
          ...(signal && { signal }),
        });
        this.#unconfirmed.delete(node);
        this.#cluster.timeline.note(systemClock.now(), `${unit} runs on ${node}`, 'note', [node]);
        return undefined;
      } catch (error) {
        if (!hasErrorCode(error, 'E_TIMEOUT')) throw error;
        if (isLastAttempt) return describeFailedWait(error, node, unit);
      }
    }
  }

  /** Starts the node or its container if that is pending, after its dependencies. */
  #start(node: string): Promise<unknown> {
    const start = this.#pendingStarts.get(node);
    this.#pendingStarts.delete(node);
    if (start !== undefined) this.#starts.set(node, this.#waitForDependencies(node).then(start));
    return this.#starts.get(node) ?? Promise.resolve();
  }

  async #waitForDependencies(node: string): Promise<void> {
    const waits = this.#listDependencies(node).map(async ({ node: other, mustBeHealthy }) => {
      await this.#start(other);
      // The dependency's own fault has not ended yet.
      if (!this.#starts.has(other)) return;
      const isReady = async (): Promise<boolean> => {
        const { state, health = 'healthy' } = (await this.#states.inspect()).get(other) ?? {};
        return (
          state === 'completed' || (state === 'running' && (!mustBeHealthy || health === 'healthy'))
        );
      };
      await eventually(isReady, dependencyMsMax, this.#signal, dependencyPollMs);
    });
    await Promise.all(waits);
  }

  /**
   * Lists the stopped containers that the node's container needs, also through others such as a job. It leaves out
   * its own replicas, because a round chooses the order in which those return.
   */
  #listDependencies(node: string): readonly Dependency[] {
    const { group } = this.#states.getContainer(node);
    const visit = ({ dependsOn }: ComposeContainer): readonly Dependency[] =>
      dependsOn.flatMap(({ service, condition }) =>
        this.#cluster.plan.nodes.flatMap(({ name, compose }) => {
          if (compose?.service !== service) return [];
          return this.#stopped.has(name) && compose.group !== group
            ? { node: name, mustBeHealthy: condition === 'healthy' }
            : visit(compose);
        }),
      );
    return visit(this.#states.getContainer(node));
  }

  #startContainer(node: string): Promise<unknown> {
    const { unit } = this.#states.getContainer(node);
    return this.#cluster
      .exec(node, ['sh', '-c', startScript, unit])
      .catch(failTo(`start ${unit} on ${node}`));
  }
}
