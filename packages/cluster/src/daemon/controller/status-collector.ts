// Derives a cluster's status from what runs on its nodes now. Everything that needs a node's role,
// member, URLs or health gets them from here.
import type { Clock } from '@corral/kit';
import { listCode } from '../../model/installation/code-files.js';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import type { NodeHandle, NodeInfo, NodeRuntime } from '../../model/runtime/runtime.js';
import { MemberPoller, collectAlarms, emptyView } from '../../model/status/member-poller.js';
import type { MemberView } from '../../model/status/member-poller.js';
import { withMembership } from '../../model/status/membership.js';
import type { MembershipTracker } from '../../model/status/membership-tracker.js';
import { isCentral, assessHealth, leaderOf } from '../../model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import { getStoreInfo } from '../../model/status/store-info.js';
import { toUnitStatus } from '../../model/status/unit-status.js';
import type { StoreAdapter } from '../../model/store-adapters/store-adapter.js';
import { findDiskProblem } from './node-disks.js';

export type StatusCollectorOptions = {
  readonly runtime: NodeRuntime;
  readonly store: StoreAdapter;
  readonly membership: MembershipTracker;
  readonly clock: Clock;
  readonly getPlan: () => ClusterPlan;
  readonly getTimings: () => ClusterStatus['timings'];
  /** Returns the warnings from the node's last start. */
  readonly listWarnings: (node: string) => readonly string[];
  /** Returns the labels of the faults that affect the node. */
  readonly listFaults: (node: string) => readonly string[];
};

type Inspect = (handle: NodeHandle) => Promise<NodeInfo>;

export class StatusCollector {
  readonly #options: StatusCollectorOptions;
  readonly #members: MemberPoller;

  constructor(options: StatusCollectorOptions) {
    this.#options = options;
    this.#members = new MemberPoller(options.clock, options.store);
  }

  async collect(handles: readonly NodeHandle[], inspect: Inspect): Promise<ClusterStatus> {
    const { runtime, membership, getPlan } = this.#options;
    const inspections = await Promise.all(
      handles.map(async (handle) => ({ handle, info: await inspect(handle) })),
    );
    const memberUrls = inspections.flatMap(({ handle: { plan, clientUrls }, info }) => {
      const isMember = info.state === 'running' && isCentral(plan);
      return isMember ? clientUrls.slice(0, 1).map((url) => [plan.name, url] as const) : [];
    });
    const views = await this.#members.query(new Map(memberUrls));
    const queriedNodes = await Promise.all(
      inspections.map(async ({ handle, info }) => {
        const view = views.get(handle.plan.name);
        if (view?.slowToAnswer !== true) return this.#nodeStatus(handle, info, view);
        // The node may be unresponsive because it was paused or killed during the request, so
        // inspect it again.
        const { state } = await handle.inspect({ units: false });
        return this.#nodeStatus(handle, { ...info, state }, state === 'running' ? view : emptyView);
      }),
    );
    // Use the current plan, because a node may have been added or deleted during the queries.
    const otherMembers = await membership.refresh(
      getPlan()
        .nodes.filter(isCentral)
        .map((plan) => {
          const node = queriedNodes.find(({ name }) => name === plan.name);
          return { clientUrls: [], peerUrls: [], ...emptyView, ...node, plan };
        }),
    );
    const nodes = queriedNodes.map((node) => withMembership(node, membership.current));
    const alarms = collectAlarms(views);
    const { token, size } = getPlan();
    const { kind, discovery } = runtime;
    const notes = runtime.notes?.() ?? [];
    return {
      schema: 1,
      name: getPlan().name,
      runtime: kind,
      ...assessHealth(nodes, otherMembers, alarms),
      leader: leaderOf(nodes)?.name ?? null,
      discovery: discovery.url === undefined ? null : { url: discovery.url, token, size },
      nodes,
      ...(otherMembers.length === 0 ? {} : { otherMembers }),
      ...(alarms.length === 0 ? {} : { alarms }),
      timings: this.#options.getTimings(),
      ...getStoreInfo(getPlan()),
      ...(notes.length === 0 ? {} : { notes }),
    };
  }

  async #nodeStatus(
    handle: NodeHandle,
    info: NodeInfo,
    view: MemberView = emptyView,
  ): Promise<NodeStatus> {
    const { plan, clientUrls, peerUrls, doorUrls, devDir } = handle;
    const warnings = [...this.#options.listWarnings(plan.name), ...(info.warnings ?? [])];
    const isRunningMember = isCentral(plan) && info.state === 'running';
    const disk = isRunningMember ? await findDiskProblem(handle, info.root, view) : undefined;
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
      // A PID inside a container is meaningless on the host.
      pid: info.container === null ? info.pid : null,
      container: info.container,
      hostname: plan.hostname,
      root: info.root,
      raft: view.raft,
      ...(view.slowToAnswer === true ? { slowToAnswer: true } : {}),
      ...(view.waitsForQuorum === true ? { waitsForQuorum: true } : {}),
      ...(disk === undefined ? {} : { disk }),
      units: info.units.map(toUnitStatus),
      ...(warnings.length === 0 ? {} : { warnings }),
      faults: this.#options.listFaults(plan.name),
      dev: listCode(devDir),
      ...(info.code === undefined ? {} : { code: info.code }),
    };
  }
}
