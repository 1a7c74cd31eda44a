// Finds problems on running nodes: broken CoreOS services, stale mounts, a worker's proxy that does not
// forward, and members that are stalled or lead another cluster. The temporary effects of a boot, a fault or
// a lost quorum are not reported.
import { notObserved, observed } from '@corral/kit';
import type { Clock, Observation } from '@corral/kit';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import type { NodeHandle, NodeInfo } from '../../model/runtime/runtime.js';
import { waitAtMost } from '../../model/runtime/wait-at-most.js';
import type { PollResult } from '../../model/status/member-poller.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import { uncheckedProblem } from '../../model/status/problems.js';
import { findServiceProblems, startUnitCommand, unitLogsCommand } from './service-problems.js';
import type { ProblemCandidate } from './service-problems.js';
import { StallDetector, explainStall } from '../../model/status/stall-detector.js';
import { hasQuorum, isCentral, leaderOf, withExternalVoters } from '../../model/status/status.js';
import type { NodeStatus, OtherMember } from '../../model/status/status.js';
import { httpProbeWithReason, parseErrorMessage } from '../../model/store-adapters/http-probe.js';
import type { RaftStatus, StoreAdapter } from '../../model/store-adapters/store-adapter.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { findMountProblems } from './mount-problems.js';

export type NodeObservation = {
  readonly handle: NodeHandle;
  readonly info: NodeInfo;
  readonly result: PollResult;
};

type ProblemFinderOptions = {
  readonly store: Pick<StoreAdapter, 'getRaftStatus' | 'listMembers'>;
  readonly clock: Clock;
  readonly getPlan: () => ClusterPlan;
};

type CheckContext = {
  readonly observations: readonly NodeObservation[];
  readonly nodes: readonly NodeStatus[];
  /** Whether to also run the checks that take extra requests or time. */
  readonly isThorough: boolean;
  /** Whether the cluster has a quorum, no fault, and no member that is slow to respond. */
  readonly isStable: boolean;
  /** Whether the cluster has been undisturbed for at least `recoveryMs`. */
  readonly hasRecovered: boolean;
};

type Findings = Required<Pick<NodeStatus, 'problems' | 'unconfirmed'>>;

/**
 * How long services get to recover after a disturbance, such as a fault. This covers the five seconds for
 * which a proxy avoids a failed member, and the services' next retry.
 */
const recoveryMs = 10_000;
const probeTimeoutMs = 2_000;
/** A proxy that forwards a request within this time needs no second probe. */
const fastResponseMs = 250;
const resampleIntervalMs = 20;

export class ProblemFinder {
  readonly #options: ProblemFinderOptions;
  readonly #stalls: StallDetector;
  #disturbedAtMs = -Infinity;
  /**
   * The services that had a problem at the last thorough check, by node name. Their problems are still
   * reported during a fault or a boot, because they were broken before it.
   */
  readonly #brokenServices = new Map<string, readonly string[]>();

  constructor(options: ProblemFinderOptions) {
    this.#options = options;
    this.#stalls = new StallDetector(options.clock);
  }

  /**
   * Starts the recovery period, in which temporary problems are not reported. Call this after a node has
   * started or a fault has ended, because the outage may have fallen between two status queries.
   */
  startRecoveryPeriod(): void {
    this.#disturbedAtMs = this.#options.clock.now();
  }

  /** Returns `nodes` with their problems. */
  async addProblems(
    status: {
      readonly nodes: readonly NodeStatus[];
      readonly otherMembers: readonly OtherMember[];
    },
    observations: readonly NodeObservation[],
    isThorough: boolean,
  ): Promise<readonly NodeStatus[]> {
    const { nodes } = status;
    const isStable =
      hasQuorum(withExternalVoters(status)) &&
      nodes.every(
        ({ faults, slowToAnswer, unreachable }) =>
          faults.length === 0 && (slowToAnswer !== true || unreachable !== undefined),
      );
    // Start the recovery period if the cluster is unstable, unless it has no faults and Corral cannot query
    // some node. The members may then well have a quorum, which the services on the nodes would see.
    const hasUnreachableNode = nodes.some(({ unreachable }) => unreachable !== undefined);
    const hasFaults = nodes.some(({ faults }) => faults.length > 0);
    if (!isStable && (hasFaults || !hasUnreachableNode)) this.startRecoveryPeriod();
    const hasRecovered = this.#options.clock.now() - this.#disturbedAtMs >= recoveryMs;
    const context = { observations, nodes, isThorough, isStable, hasRecovered };
    return Promise.all(
      nodes.map(async (node) => {
        const { problems, unconfirmed } = await this.#findProblems(node, context);
        return {
          ...node,
          ...(problems.length > 0 && { problems }),
          ...(unconfirmed.length > 0 && { unconfirmed }),
        };
      }),
    );
  }

  async #findProblems(node: NodeStatus, context: CheckContext): Promise<Findings> {
    const observation = context.observations.find(({ handle }) => handle.plan.name === node.name);
    if (observation === undefined || node.state !== 'running') {
      this.#stalls.forget(node.name);
      this.#brokenServices.delete(node.name);
      return { problems: [], unconfirmed: [] };
    }
    const { handle, info, result } = observation;
    // Report no service problems on a removed node, whose services are expected to have lost their etcd
    // member.
    const serviceProblems =
      node.removed === true
        ? []
        : findServiceProblems(this.#options.getPlan(), handle.plan, info.units);
    const storeProblem = isCentral(node)
      ? await this.#checkMember(node, result, context)
      : serviceProblems.some(({ service }) => service === storeUnit)
        ? undefined
        : await this.#checkProxy(node, context);
    const brokenBefore = this.#brokenServices.get(node.name) ?? [];
    const candidates = [...(storeProblem === undefined ? [] : [storeProblem]), ...serviceProblems];
    const unconfirmedCandidates = candidates.filter(
      ({ service, mayBeTransient, isUnconfirmed }) =>
        isUnconfirmed === true ||
        (mayBeTransient === true && !context.hasRecovered && !brokenBefore.includes(service)),
    );
    const problems = candidates
      .filter((candidate) => !unconfirmedCandidates.includes(candidate))
      .map(({ mayBeTransient: _mayBeTransient, ...problem }) => problem);
    if (context.isThorough)
      this.#brokenServices.set(
        node.name,
        problems.flatMap(({ service, isLimit, isUnchecked }) =>
          isLimit === true || isUnchecked === true ? [] : service,
        ),
      );
    if (node.removed === true) return { problems, unconfirmed: [] };
    const { missingUnits } = info;
    const allProblems = [
      ...problems,
      ...(await findMountProblems(this.#options.getPlan(), handle, context.isThorough)),
      ...(missingUnits === undefined ? [] : [uncheckedProblem('units', missingUnits)]),
    ];
    // During a disturbance, omit the checks that could not be completed. The cluster is not healthy anyway,
    // and the disturbance may be why they failed.
    if (!context.isStable)
      return {
        problems: allProblems.filter(({ isUnchecked }) => isUnchecked !== true),
        unconfirmed: [],
      };
    return {
      problems: allProblems,
      unconfirmed: unconfirmedCandidates.map(({ service, cause }) => ({ service, cause })),
    };
  }

  async #checkMember(
    node: NodeStatus,
    result: PollResult,
    context: CheckContext,
  ): Promise<ProblemCandidate | undefined> {
    const cluster = this.#options.getPlan().name;
    const remedy = unitLogsCommand(cluster, node.name, storeUnit);
    if (!isRaftStatus(result)) {
      this.#stalls.forget(node.name);
      // Report only learners here. A voter that is down is already reported as missing from the quorum.
      return node.learner === true && node.slowToAnswer !== true
        ? { service: storeUnit, cause: 'is a learner that is not responding', remedy }
        : undefined;
    }
    const leadsOtherCluster = await this.#leadsOtherCluster(node, result, context);
    if (leadsOtherCluster.kind === 'missing') return uncheckedProblem(storeUnit, leadsOtherCluster);
    if (leadsOtherCluster.value) {
      return {
        service: storeUnit,
        cause: 'leads a separate etcd cluster, whose data diverges (split brain)',
        remedy: `corral node stop ${node.name}${nameFlag(cluster)}  # unless its data is the one to keep`,
      };
    }
    const stall = await this.#findStall(node, result, context);
    return stall && { ...stall, remedy };
  }

  /**
   * Whether `node` leads a separate etcd cluster (split brain). `--force-new-cluster` keeps the IDs of the
   * member and its cluster, so only the member lists differ.
   */
  async #leadsOtherCluster(
    node: NodeStatus,
    member: RaftStatus,
    { nodes }: CheckContext,
  ): Promise<Observation<boolean>> {
    if (member.role !== 'leader') return observed(false);
    const otherLeader = leaderOf(nodes.filter(({ name }) => name !== node.name));
    if (otherLeader === undefined) return observed(false);
    const list = await this.#options.store.listMembers(node.clientUrls[0] ?? '', probeTimeoutMs);
    const ids = list?.kind === 'done' ? list.value.map(({ id }) => id) : undefined;
    if (ids?.includes(otherLeader.memberId ?? '') === false) return observed(true);
    // Assume that a removed node leads its own cluster, unless it has a fault. A leader that is cut off by a
    // fault has merely not learned of its removal, and cannot commit anything.
    if (node.removed === true) return observed(node.faults.length === 0);
    return ids === undefined && otherLeader.raft?.term === member.term
      ? notObserved(`${otherLeader.name} is the leader too, and the member list cannot be read`)
      : observed(false);
  }

  /**
   * Returns a problem if the member has stopped catching up with the leader. A thorough check watches a
   * member that is behind until it makes progress, which usually takes a moment.
   */
  async #findStall(
    node: NodeStatus,
    first: RaftStatus,
    { nodes, isThorough, isStable, hasRecovered }: CheckContext,
  ): Promise<ProblemCandidate | undefined> {
    const { store, clock } = this.#options;
    const commit = leaderOf(nodes)?.raft?.commit;
    if (!isStable || commit === undefined || node.removed === true) {
      this.#stalls.forget(node.name);
      return undefined;
    }
    // During the recovery period, report no new stall for a member that has applied all commits it knows of.
    // The leader may take a while to reconnect to a member that was down.
    const mayBeReconnecting = !hasRecovered && first.applied >= first.commit;
    if (mayBeReconnecting && this.#brokenServices.get(node.name)?.includes(storeUnit) !== true)
      return undefined;
    for (let member: PollResult = first; isRaftStatus(member);) {
      const progress = this.#stalls.record(node.name, member, commit);
      if (progress === 'stalled') return { service: storeUnit, cause: explainStall(member) };
      if (progress === 'working' || !isThorough || member.applied !== first.applied)
        return undefined;
      await clock.sleep(resampleIntervalMs);
      member = await store.getRaftStatus(node.clientUrls[0] ?? '', clock);
    }
    return uncheckedProblem(
      storeUnit,
      notObserved('it is behind the leader, and stopped responding'),
    );
  }

  async #checkProxy(
    node: NodeStatus,
    context: CheckContext,
  ): Promise<ProblemCandidate | undefined> {
    const [url] = node.clientUrls;
    const isActive = node.units.some(({ name, state }) => name === storeUnit && state === 'active');
    // Probe the proxy only in an undisturbed cluster. During an outage, the probe would make the proxy avoid
    // the failed member, and so hide an error that a client would otherwise get.
    if (url === undefined || !isActive || !context.isThorough || !context.isStable)
      return undefined;
    const { clock, getPlan } = this.#options;
    const { name: cluster, etcd } = getPlan();
    const get = (path: string) =>
      httpProbeWithReason(`${url}${path}`, { clock, timeoutMs: probeTimeoutMs });
    const forwarded = get('/version');
    const firstProbe = { hasResponse: false };
    await waitAtMost(clock, fastResponseMs, async () => {
      firstProbe.hasResponse = typeof (await forwarded) !== 'string';
    });
    // If the forwarded request is slow or fails, check whether the proxy responds at all. Corral's proxy
    // serves this path without forwarding it. The gateway of a real etcd has no such path.
    const localResponse =
      etcd === undefined && !firstProbe.hasResponse
        ? await get('/v2/config/local/proxy')
        : undefined;
    if (localResponse === 'late' || localResponse === 'none') {
      const remedy = startUnitCommand(cluster, node.name, storeUnit);
      return { service: storeUnit, cause: `is running, but does not respond at ${url}`, remedy };
    }
    const response = await forwarded;
    if (response === 'rejected') {
      const cause = `rejects TLS connections to ${url}, probably because Corral has no client certificate`;
      return { service: storeUnit, cause, isUnconfirmed: true };
    }
    if (typeof response !== 'string' && response.status < 500) return undefined;
    const reason = typeof response === 'string' ? 'no response' : parseErrorMessage(response.body);
    return {
      service: storeUnit,
      cause: `cannot forward requests to a member: ${reason}`,
      remedy: unitLogsCommand(cluster, node.name, storeUnit),
      mayBeTransient: true,
    };
  }
}

function isRaftStatus(result: PollResult): result is RaftStatus {
  return typeof result !== 'string' && !('unreachable' in result);
}
