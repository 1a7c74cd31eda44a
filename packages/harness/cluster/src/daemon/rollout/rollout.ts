// Rolls out a change to the running nodes, one at a time. After each node, it waits until that node
// and the cluster are as healthy as before. If a step makes them less healthy, it is rolled back
// and the rollout stops.
import { ClusterError, errorFields, errorMessage } from '@corral/kit';
import { crashSearchLineCount, findCrash } from '../../model/logs/crash.js';
import { viewLogsRemedy } from '../../model/status/boot-errors.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import { votersOf } from '../../model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import type { NodeChange, Version } from './node-change.js';
import { selectNodesInAnyState, selectNodes } from './select-nodes.js';
import { canCheckHealth, describeLag } from './health.js';
import { waitForDebuggers } from './wait-for-debuggers.js';
import { waitUntilHealthy } from './wait-until-healthy.js';
import { healthTimeoutMs, pollIntervalMs } from './environment.js';
import type { RolloutEnvironment } from './environment.js';

type RolloutNodeResult = {
  readonly node: string;
  /** The node's version before the rollout. `now` is its version afterwards. */
  readonly was: Version;
  readonly now: Version;
  /** The time from changing the node until it was healthy. 0 if it already had the new version. */
  readonly ms: number;
};

export type RolloutResult = {
  /** The result for each node, in rollout order. */
  readonly nodes: readonly RolloutNodeResult[];
  readonly skipped: readonly { readonly node: string; readonly why: string }[];
  readonly ms: number;
};

type RolloutScope = {
  /** The nodes to change. Undefined means all nodes that the change applies to. */
  readonly names: readonly string[] | undefined;
  /** Changes nodes whatever their state, even if the result cannot be verified. */
  readonly inAnyState?: boolean;
};

/**
 * Applies `change` to the selected nodes, one at a time. Throws ClusterError E_CONFIG, E_FAILED or
 * E_NO_QUORUM if it fails before changing a node, and `change.errorCode` afterwards.
 */
export async function runRollout(
  change: NodeChange,
  { names, inAnyState = false }: RolloutScope,
  rolloutEnv: RolloutEnvironment,
): Promise<RolloutResult> {
  const { clock, emit, signal } = rolloutEnv;
  if (await waitForDebuggers(rolloutEnv)) signal.throwIfAborted();
  const startedAt = clock.now();
  const baseline = await readBaselineStatus(rolloutEnv);
  const { nodes, skipped } = inAnyState
    ? selectNodesInAnyState(baseline, names, change.role)
    : selectNodes(baseline, change, names);
  for (const { node, why: reason } of skipped)
    emit({ kind: 'warning', text: `${node} ${reason}: skipped` });
  const nodesToChange = nodes.filter(({ name }) => !change.isAppliedTo(rolloutEnv.getHandle(name)));
  const nodesToReboot = rebootsNode(change)
    ? nodesToChange.filter(({ state }) => state === 'running')
    : [];
  for (const { name } of nodesToReboot) rolloutEnv.requireBootable(name);
  const describeOutage = change.leavesUnitDown === true ? describeLostQuorum : describeWriteOutage;
  const outageWarning =
    change.unit === storeUnit ? describeOutage(baseline, nodesToChange) : undefined;
  if (outageWarning !== undefined) emit({ kind: 'warning', text: outageWarning });
  const rollout = new Rollout(change, rolloutEnv, baseline);
  for (const node of nodes) {
    await waitForDebuggers(rolloutEnv);
    if (signal.aborted) break;
    // Check again, because a build on the host may have removed a mount's source while the previous nodes rebooted.
    if (nodesToReboot.includes(node)) rolloutEnv.requireBootable(node.name);
    if (!nodesToChange.includes(node)) rollout.recordUnchanged(node);
    else if (!(await rollout.changeNode(node))) break;
  }
  return { nodes: rollout.results, skipped, ms: Math.round(clock.now() - startedAt) };
}

function rebootsNode(change: NodeChange): boolean {
  return change.rebootsNode ?? change.bootUnit !== undefined;
}

/**
 * Returns the status with which the rollout compares the cluster's health after each step. First waits for
 * slow members to respond, or the baseline would look less healthy than the cluster is.
 */
async function readBaselineStatus({
  status,
  quickStatus,
  clock,
}: RolloutEnvironment): Promise<ClusterStatus> {
  const startedAt = clock.now();
  let current = await status();
  while (
    current.nodes.some((node) => node.slowToAnswer) &&
    clock.now() - startedAt < healthTimeoutMs
  ) {
    await clock.sleep(pollIntervalMs);
    current = await quickStatus();
  }
  return current;
}

/** Returns a warning if restarting `nodes` would block writes, because the cluster cannot spare a member. */
export function describeWriteOutage(
  baseline: ClusterStatus,
  nodes: readonly NodeStatus[],
): string | undefined {
  const centralCount = votersOf(baseline.nodes).length;
  if (baseline.tolerates > 0 || votersOf(nodes).length === 0) return undefined;
  return centralCount === 1
    ? 'only 1 central node: writes block while it restarts'
    : `${centralCount < 3 ? centralCount : 'only just enough'} central nodes: writes block while one of them restarts`;
}

/** Returns a warning if the cluster has no quorum while all of `nodes` wait for a debugger. */
function describeLostQuorum(
  baseline: ClusterStatus,
  nodes: readonly NodeStatus[],
): string | undefined {
  const names = votersOf(nodes).map(({ name }) => name);
  const voters = votersOf(baseline.nodes);
  const remaining = voters.filter(({ name, raft }) => raft !== null && !names.includes(name));
  if (names.length === 0 || remaining.length > voters.length / 2) return undefined;
  return `no quorum while waiting for a debugger on ${names.join(' ')}: writes block until you attach and resume`;
}

class Rollout {
  readonly results: RolloutNodeResult[] = [];
  readonly #change: NodeChange;
  readonly #env: RolloutEnvironment;
  readonly #baseline: ClusterStatus;
  readonly #previousVersions = new Map<string, Version>();
  /** The wall time at which each node was changed. */
  readonly #changeTimes = new Map<string, number>();

  constructor(change: NodeChange, rolloutEnv: RolloutEnvironment, baseline: ClusterStatus) {
    this.#change = change;
    this.#env = rolloutEnv;
    this.#baseline = baseline;
  }

  recordUnchanged({ name }: NodeStatus): void {
    const { version } = this.#change;
    this.results.push({ node: name, was: version, now: version, ms: 0 });
  }

  /**
   * Applies the change to one node and waits until it is healthy, or else rolls back and throws. Returns
   * false if the rollout was aborted before the node was changed.
   */
  async changeNode({ name, state, units }: NodeStatus): Promise<boolean> {
    const change = this.#change;
    const { clock, emit, getHandle } = this.#env;
    const node = getHandle(name);
    const previousVersion = change.getVersion(node);
    emit({ kind: 'step', name, state: 'started' });
    if (change.prepare !== undefined && !(await change.prepare(node))) return false;
    const startedAt = clock.now();
    this.#previousVersions.set(name, previousVersion);
    this.#changeTimes.set(name, clock.wallTime());
    let outcomeText: string;
    try {
      const note = await this.#whileDetached(node, () => change.apply(node, state, units));
      outcomeText = note ?? (await this.#waitAndDescribe(node, units));
    } catch (error) {
      throw await this.#rollBack(node, error);
    }
    await change.finish?.(node, true);
    const ms = Math.round(clock.now() - startedAt);
    this.results.push({ node: name, was: previousVersion, now: change.version, ms });
    const installedLabel = `installed ${change.noun}`;
    const newVersion = change.version ?? installedLabel;
    const text = `${previousVersion === change.version ? `${newVersion}, restarted` : `${previousVersion ?? installedLabel} → ${newVersion}`} · ${outcomeText}`;
    emit({ kind: 'step', name, state: 'done', ms, text });
    return true;
  }

  #whileDetached<T>({ plan }: NodeHandle, work: () => Promise<T>): Promise<T> {
    const { unit } = this.#change;
    if (unit === undefined) return work();
    const detachedUnit = rebootsNode(this.#change) ? undefined : unit;
    return this.#env.debuggers.whileDetached(plan.name, work, detachedUnit);
  }

  async #waitAndDescribe(node: NodeHandle, units: NodeStatus['units']): Promise<string> {
    // Skip the wait if the cluster had no quorum before the rollout, because there is no healthy state to
    // wait for.
    if (!canCheckHealth(this.#baseline)) return 'restarted';
    const status = await this.#waitUntilHealthy(
      node,
      this.#change.rebootsNode === true ? units : [],
    );
    if (this.#change.unit !== storeUnit) return 'running';
    const raft =
      status?.nodes.find((candidate) => candidate.name === node.plan.name)?.raft ?? undefined;
    if (raft === undefined) return 'serving';
    return `${raft.role}, term ${raft.term}, applied ${raft.applied}`;
  }

  async #waitUntilHealthy(
    node: NodeHandle,
    units: NodeStatus['units'] = [],
  ): Promise<ClusterStatus | undefined> {
    const { unit, minHealthyMs } = this.#change;
    if (unit === undefined) return undefined;
    return waitUntilHealthy(node, { before: this.#baseline, unit, units, minHealthyMs }, this.#env);
  }

  /**
   * Rolls back the failed node, and any other node of this rollout that has become unhealthy since.
   * Returns the error to throw.
   */
  async #rollBack(node: NodeHandle, cause: unknown): Promise<ClusterError> {
    const { title, noun, errorCode } = this.#change;
    const { name } = node.plan;
    const current = await this.#env.status();
    const isDown = (other: string): boolean =>
      describeLag(current, other, 0) !== undefined &&
      !this.#env.debuggers.listPaused().includes(other) &&
      current.nodes.find((candidate) => candidate.name === other)?.slowToAnswer !== true;
    const nodesToRestore = [...this.#previousVersions.keys()].filter(
      (other) => other === name || isDown(other),
    );
    const log = await this.#explainFailure(node, nodesToRestore, cause);
    const rollbackText = await this.#restore(nodesToRestore);
    const stillChanged = this.results.filter(
      (result) => result.was !== result.now && !nodesToRestore.includes(result.node),
    );
    const keptText =
      stillChanged.length === 0
        ? ''
        : `; ${stillChanged.map((result) => result.node).join(' ')} kept the new ${noun}`;
    const clusterFlag = nameFlag(node.cluster);
    const healRemedies = current.nodes.some(({ faults }) => faults.length > 0)
      ? [`corral fault heal --all${clusterFlag}  # an active fault may be the cause` as const]
      : [];
    return new ClusterError(
      errorCode,
      `${title} failed the health check on ${name}: ${errorMessage(cause)}. ${rollbackText}${keptText}`,
      {
        cause,
        details: { node: name, log },
        remedies: [...healRemedies, viewLogsRemedy(node), `corral status -o wide${clusterFlag}`],
      },
    );
  }

  /**
   * Returns the log lines of a crash on one of `failedNodes`. Without a crash, returns the stack trace of
   * `cause`, or else the end of the log of `node`.
   */
  async #explainFailure(
    node: NodeHandle,
    failedNodes: readonly string[],
    cause: unknown,
  ): Promise<readonly string[]> {
    const { unit, bootUnit } = this.#change;
    for (const name of failedNodes.toReversed()) {
      for (const logUnit of bootUnit === undefined ? [unit] : [unit, bootUnit]) {
        const lines = await this.#env.getHandle(name).lastLogLines(crashSearchLineCount, logUnit);
        const crash = findCrash(lines, this.#changeTimes.get(name));
        if (crash !== undefined) return name === node.plan.name ? crash : [`on ${name}:`, ...crash];
      }
    }
    // Prefer the error's stack trace. On a process node, coreos-cloudinit runs inside the daemon, so its
    // crash arrives as an exception.
    return errorFields(cause).stack?.split('\n') ?? node.lastLogLines(10, unit);
  }

  /**
   * Undoes the change on all nodes before waiting for any, because one broken node can keep the
   * others from becoming healthy. Returns a summary.
   */
  async #restore(names: readonly string[]): Promise<string> {
    const change = this.#change;
    const problems = new Map<string, string>();
    const forEachNode = async (action: (node: NodeHandle) => Promise<unknown>): Promise<void> => {
      for (const name of names) {
        if (problems.has(name)) continue;
        await action(this.#env.getHandle(name)).catch((error: unknown) => {
          problems.set(name, errorMessage(error));
        });
      }
    };
    await forEachNode((node) => this.#whileDetached(node, () => change.undo(node)));
    // Refresh the cached node states, since some nodes may have been down.
    await this.#env.status();
    await forEachNode((node) => this.#waitUntilHealthy(node));
    for (const name of names) {
      const isHealthy = !problems.has(name);
      await change.finish?.(this.#env.getHandle(name), isHealthy).catch((error: unknown) => {
        problems.set(name, errorMessage(error));
      });
    }
    const messages = names.map((name) => {
      const problem = problems.get(name);
      const message = `${name} was rolled back to ${this.#previousVersions.get(name) ?? `the installed ${change.noun}`}`;
      return problem === undefined ? message : `${message}, but is not healthy: ${problem}`;
    });
    return messages.join(', ');
  }
}
