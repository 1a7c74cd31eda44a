// Derives a cluster's status from what runs on its nodes now. Everything that needs a node's role,
// member, URLs or health gets them from here.
import { join } from 'node:path';
import type { Clock } from '@corral/kit';
import { listCode } from '../../model/installation/code-files.js';
import type { ClusterPlan, NodePlan, PublishedPort } from '../../model/plan/cluster-plan.js';
import type { NodeHandle, NodeInfo, NodeRuntime } from '../../model/runtime/runtime.js';
import { MemberPoller, collectAlarms, emptyView } from '../../model/status/member-poller.js';
import type { MemberView } from '../../model/status/member-poller.js';
import { findMemberOfNode, withMembership } from '../../model/status/membership.js';
import type {
  MembershipTracker,
  MissingMemberList,
} from '../../model/status/membership-tracker.js';
import { uncheckedProblem } from '../../model/status/problems.js';
import {
  isCentral,
  assessHealth,
  describeService,
  hasProblem,
  isUnchecked,
  leaderOf,
  withoutProblems,
} from '../../model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import { getStoreInfo } from '../../model/status/store-info.js';
import { toUnitStatus } from '../../model/status/unit-status.js';
import { withUnstartedMembers } from '../../model/status/unstarted-members.js';
import type { NoResponse } from '../../model/store-adapters/http-probe.js';
import type { RaftStatus, StoreAdapter } from '../../model/store-adapters/store-adapter.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import type { DamageTracker } from './node-damage.js';
import { findDiskProblem } from './node-disks.js';
import type { DiskFault } from './node-disks.js';
import { ProblemFinder } from './problem-finder.js';
import type { NodeObservation } from './problem-finder.js';
import { UserUnitTracker } from './user-unit-tracker.js';
import { replacementsDirName } from '../../model/installation/components.js';

export type StatusCollectorOptions = {
  readonly runtime: NodeRuntime;
  readonly store: StoreAdapter;
  readonly membership: MembershipTracker;
  readonly damage: DamageTracker;
  readonly clock: Clock;
  readonly getPlan: () => ClusterPlan;
  readonly getTimings: () => ClusterStatus['timings'];
  /** Returns the warnings from the node's last start. */
  readonly listWarnings: (node: string) => readonly string[];
  /** Returns the labels of the faults that affect the node. */
  readonly listFaults: (node: string) => readonly string[];
  readonly findDiskFault: (node: string) => DiskFault | undefined;
  readonly findPortProblem: (port: PublishedPort) => string | undefined;
};

type Inspect = (handle: NodeHandle) => Promise<NodeInfo>;

/** How often a check is attempted before the status reports that it failed. Checks can time out on a busy host. */
const checkAttemptsMax = 5;

export class StatusCollector {
  readonly #options: StatusCollectorOptions;
  readonly #members: MemberPoller;
  readonly #problems: ProblemFinder;
  readonly #userUnits = new UserUnitTracker();
  /** Whether the last thorough status reported a failed check. */
  #hasReportedFailedCheck = false;

  constructor(options: StatusCollectorOptions) {
    this.#options = options;
    this.#members = new MemberPoller(options.clock, options.store);
    this.#problems = new ProblemFinder(options);
  }

  /** See `ProblemFinder.startRecoveryPeriod`. */
  startRecoveryPeriod(): void {
    this.#problems.startRecoveryPeriod();
  }

  /**
   * Returns the cluster's status. With `isThorough`, also probes the workers' proxies, and watches members
   * that are behind. A thorough status is collected again if the only problems are checks that could not be
   * completed, unless the previous one already reported such checks.
   */
  async collect(
    handles: readonly NodeHandle[],
    inspect: Inspect,
    isThorough = false,
  ): Promise<ClusterStatus> {
    let status = await this.#collectOnce(handles, inspect, isThorough);
    if (!isThorough) return { ...status, isQuick: true };
    const attemptsMax = this.#hasReportedFailedCheck ? 1 : checkAttemptsMax;
    for (let attempt = 1; attempt < attemptsMax && hasOnlyFailedChecks(status); attempt += 1) {
      const names = status.nodes.filter(isUnchecked).map(({ name }) => name);
      const inspectAgain: Inspect = (handle) =>
        handle.inspect({
          units: true,
          ...(names.includes(handle.plan.name) ? { fresh: true } : { asTold: true }),
        });
      status = await this.#collectOnce(handles, inspectAgain, true);
    }
    this.#hasReportedFailedCheck = status.nodes.some(isUnchecked);
    return status;
  }

  async #collectOnce(
    handles: readonly NodeHandle[],
    inspect: Inspect,
    isThorough: boolean,
  ): Promise<ClusterStatus> {
    const { runtime, membership, getPlan } = this.#options;
    const observations = await Promise.all(
      handles.map(async (handle) => this.#observe(handle, await inspect(handle))),
    );
    const views = this.#members.toViews(
      new Map(observations.map(({ handle, result }) => [handle.plan.name, result])),
    );
    const installationCache = {};
    const predatesBuild = (handle: NodeHandle): boolean =>
      isThorough && handle.runsInstalledCode?.(installationCache) === false;
    const queriedNodes = await Promise.all(
      observations.map(({ handle, info }) =>
        this.#nodeStatus(handle, info, predatesBuild(handle), views.get(handle.plan.name)),
      ),
    );
    let missingList: MissingMemberList | undefined;
    // Use the current plan, because a node may have been added or deleted during the queries.
    const otherMembers = await membership.refresh(
      getPlan()
        .nodes.filter(isCentral)
        .map((plan) => {
          const node = queriedNodes.find(({ name }) => name === plan.name);
          return { clientUrls: [], peerUrls: [], ...emptyView, ...node, plan };
        }),
      { allowCached: !isThorough, onMissingList: (missing) => void (missingList = missing) },
    );
    const listedNodes = queriedNodes.map((node) => withMembership(node, membership.current));
    const checkedNodes = await this.#problems.addProblems(
      { nodes: listedNodes, otherMembers },
      observations,
      isThorough,
    );
    const alarms = collectAlarms(views);
    // Report an unreadable member list only if the cluster is otherwise healthy. If not, it is merely a symptom.
    const reportsMissingList =
      isThorough && assessHealth(checkedNodes, otherMembers, alarms).state === 'healthy';
    const nodes = checkedNodes.map((node) =>
      reportsMissingList && node === (leaderOf(checkedNodes) ?? checkedNodes[0])
        ? withMissingList(node, missingList)
        : node,
    );
    const { token, size } = getPlan();
    const { kind, discovery } = runtime;
    const notes = runtime.notes?.() ?? [];
    const publishedPorts = getPlan().publishedPorts?.map((port) => {
      const problem = this.#options.findPortProblem(port);
      return problem === undefined ? port : { ...port, problem };
    });
    return withUnstartedMembers({
      schema: 1,
      name: getPlan().name,
      runtime: kind,
      ...assessHealth(nodes, otherMembers, alarms),
      leader: leaderOf(nodes)?.name ?? null,
      discovery: discovery.url === undefined ? null : { url: discovery.url, token, size },
      nodes: nodes.map((node, index) =>
        this.#userUnits.addUserUnits(node, observations[index]?.info.units ?? [], {
          nodes,
          otherMembers,
        }),
      ),
      ...(otherMembers.length === 0 ? {} : { otherMembers }),
      ...(alarms.length === 0 ? {} : { alarms }),
      timings: this.#options.getTimings(),
      ...getStoreInfo(getPlan()),
      ...(publishedPorts && { publishedPorts }),
      ...(notes.length === 0 ? {} : { notes }),
    });
  }

  /**
   * Queries the node's member. If the result does not fit what is known about the node, its etcd may have been
   * reconfigured. The node is then inspected with its units, which is too slow to do for every poll.
   */
  async #observe(handle: NodeHandle, info: NodeInfo): Promise<NodeObservation> {
    if (info.state !== 'running') return { handle, info, result: 'none' };
    const memberUrl = (): string | undefined =>
      isCentral(handle.plan) ? handle.clientUrls[0] : undefined;
    const url = memberUrl();
    const result = await this.#members.query(url);
    if (result === 'late') {
      // Read the node's state again, because it may have been paused or killed during the request.
      const { state } = await handle.inspect({ units: false });
      return { handle, info: { ...info, state }, result: state === 'running' ? result : 'none' };
    }
    if (this.#isExpected(handle.plan, result)) return { handle, info, result };
    const cachedInfo = await handle.inspect({ units: true });
    if (memberUrl() !== url) return this.#observe(handle, info);
    if (typeof result !== 'string' || !isCentral(handle.plan) || !isStoreActive(cachedInfo))
      return { handle, info, result };
    // Before reporting the member as unreachable, rule out that it has just stopped or started.
    const freshInfo = await handle.inspect({ units: true, fresh: true });
    if (memberUrl() !== url) return this.#observe(handle, info);
    const retry = await this.#members.query(url);
    if (typeof retry !== 'string' || retry === 'late' || !isStoreActive(freshInfo))
      return { handle, info: { ...info, state: freshInfo.state }, result: retry };
    return { handle, info, result: { unreachable: explainUnreachable(url, retry) } };
  }

  #isExpected(plan: NodePlan, result: RaftStatus | NoResponse): boolean {
    const { nodes, others } = this.#options.membership.current;
    // Treat a worker as unexpected if the member list has an entry with its address, because the worker may
    // be about to become that member.
    if (!isCentral(plan)) return findMemberOfNode(plan, others, this.#options.store) === undefined;
    if (typeof result === 'string') return false;
    // Treat a response with another node's member ID as unexpected. It means that this node has become a
    // proxy and forwarded the request.
    return !Object.entries(nodes).some(
      ([name, { id }]) => id === result.memberId && name !== plan.name,
    );
  }

  async #nodeStatus(
    handle: NodeHandle,
    info: NodeInfo,
    predatesBuild: boolean,
    view: MemberView = emptyView,
  ): Promise<NodeStatus> {
    const { plan, clientUrls, peerUrls, doorUrls, devDir } = handle;
    const warnings = [...this.#options.listWarnings(plan.name), ...(info.warnings ?? [])];
    const isRunningMember = isCentral(plan) && info.state === 'running';
    const fault = this.#options.findDiskFault(plan.name);
    const disk = isRunningMember
      ? await findDiskProblem(handle, info.root, view, fault)
      : undefined;
    // Do not report damage during an injected disk error, because the error explains a failed start. Check
    // `fault` too, because `disk` is never set for a worker or for a node that is down.
    const mayBeDamaged = disk === undefined && fault?.isError !== true;
    const damage = mayBeDamaged ? await this.#options.damage.find(handle, info, view) : undefined;
    return {
      name: plan.name,
      role: plan.role,
      ...(plan.observedRole && { observedRole: plan.observedRole }),
      state: info.state,
      address: plan.address,
      clientUrls,
      peerUrls,
      ...(doorUrls.length === 0 ? {} : { doorUrls }),
      memberId: view.memberId,
      // Omit the PID of a container node, because a PID inside a container is meaningless on the host.
      pid: info.container === null ? info.pid : null,
      container: info.container,
      hostname: plan.hostname,
      ...describeService(plan),
      root: info.root,
      raft: view.raft,
      ...(view.slowToAnswer === true ? { slowToAnswer: true } : {}),
      ...(view.unreachable === undefined ? {} : { unreachable: view.unreachable }),
      ...(view.waitsForQuorum === true ? { waitsForQuorum: true } : {}),
      ...(disk === undefined ? {} : { disk }),
      ...(damage === undefined ? {} : { damage }),
      units: info.units.map(toUnitStatus),
      ...(warnings.length === 0 ? {} : { warnings }),
      faults: this.#options.listFaults(plan.name),
      dev: {
        ...listCode(devDir),
        ...(this.#options.getPlan().replace && listCode(join(devDir, replacementsDirName))),
      },
      ...(info.code === undefined ? {} : { code: info.code }),
      ...(predatesBuild && info.state === 'running' && { predatesBuild }),
    };
  }
}

function hasOnlyFailedChecks(status: ClusterStatus): boolean {
  return (
    status.state === 'degraded' &&
    withoutProblems(status).state === 'healthy' &&
    status.nodes.filter(hasProblem).every(isUnchecked)
  );
}

function withMissingList(node: NodeStatus, missing: MissingMemberList | undefined): NodeStatus {
  if (missing === undefined) return node;
  const problem = uncheckedProblem('member list', missing);
  const { service, cause } = problem;
  return missing.isPermanent === true
    ? { ...node, unconfirmed: [...(node.unconfirmed ?? []), { service, cause }] }
    : { ...node, problems: [...(node.problems ?? []), problem] };
}

function isStoreActive({ state, units }: NodeInfo): boolean {
  return (
    state === 'running' && units.some((unit) => unit.name === storeUnit && unit.state === 'active')
  );
}

/** Explains why a member cannot be queried. The result completes a sentence that starts with the node's name. */
function explainUnreachable(url: string | undefined, result: NoResponse): string {
  if (url === undefined) return 'listens on no client URL that this machine can reach';
  return result === 'rejected'
    ? `rejects TLS connections to ${url}, probably because Corral has no client certificate`
    : `is running, but does not respond at ${url}`;
}
