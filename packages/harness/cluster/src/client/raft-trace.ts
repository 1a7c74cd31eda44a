// Collects the Raft events of a running cluster's members, for the dashboard and for failure reports.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getAffectedNodes, takesDown } from '@corral/check/faults';
import { makeDirs, raftEventsPath, systemClock, tryOrUndefined } from '@corral/kit';
import { mergeEvents, renderTracePage } from '@corral/raft/trace';
import type { MemberEvents, Trace, TraceEvent } from '@corral/raft/trace';
import { formatEventTitle } from '../model/events/describe-event.js';
import { formatList } from '../model/events/describe-fault.js';
import type { ClusterEvent } from '../model/events/events.js';
import type { ClusterPlan } from '../model/plan/cluster-plan.js';
import { membersOf } from '../model/status/status.js';
import type { NodeStatus } from '../model/status/status.js';
import { httpProbe } from '../model/store-adapters/http-probe.js';
import type { Cluster } from './cluster.js';

type TracedCluster = Pick<Cluster, 'name' | 'plan' | 'status' | 'events'>;

/** A saved page reaches further back than the dashboard, because a failure is noticed some time after its cause. */
const savedMilestonesMax = 60;
const savedRequestTimeoutMs = 3_000;

/** Returns why a cluster has no Raft trace, or undefined if it has one. */
export function explainMissingRaftTrace({ etcd, compose }: ClusterPlan): string | undefined {
  if (compose !== undefined) return 'Corral cannot record the Raft events of Compose services.';
  if (etcd !== undefined) return 'This cluster runs a real etcd, which records no Raft events.';
  return undefined;
}

/**
 * Merges the members' events with the cluster's faults, and with a mark at the wall time `violatedAtMs`.
 * A member gets `timeoutMs` to respond.
 */
export async function collectRaftTrace(
  cluster: TracedCluster,
  timeoutMs = 1_000,
  violatedAtMs?: number,
): Promise<Trace> {
  const [{ nodes }, history] = await Promise.all([
    cluster.status({ units: false }),
    cluster.events(),
  ]);
  const absent: Record<string, string> = {};
  const lists = await Promise.all(
    membersOf(nodes).map(async (node) => {
      const result = await fetchEvents(node, timeoutMs);
      if (typeof result !== 'string') return result;
      absent[node.name] = result;
      return [];
    }),
  );
  const faults = listFaults(history.events);
  const marks =
    violatedAtMs === undefined
      ? []
      : [{ ...toEvent(violatedAtMs, 'The request in the verdict ends'), isMarked: true }];
  const names = new Map(nodes.map(({ memberId, name }) => [memberId, name]));
  const events = [
    ...mergeEvents([...lists, faults, marks], names),
    toEvent(systemClock.wallTime(), 'The latest state'),
  ];
  return { source: `The cluster "${cluster.name}". Times are in UTC.`, events, live: { absent } };
}

/** Writes `raft.html` to `dir`, and returns its path. Returns undefined if the cluster has no trace. */
export async function saveRaftTrace(
  cluster: TracedCluster,
  dir: string,
  violatedAtMs?: number,
): Promise<string | undefined> {
  if (explainMissingRaftTrace(cluster.plan) !== undefined) return undefined;
  const trace = await collectRaftTrace(cluster, savedRequestTimeoutMs, violatedAtMs);
  const path = join(dir, 'raft.html');
  makeDirs(dir);
  writeFileSync(path, renderTracePage(trace, savedMilestonesMax));
  return path;
}

function toEvent(atMs: number, note: string): TraceEvent {
  return { node: undefined, atMs, notes: [note], sent: [] };
}

/** The daemon's events follow its list of active faults, which is not always what happens to the nodes. */
function listFaults(events: readonly ClusterEvent[]): readonly TraceEvent[] {
  const injected = new Set<number>();
  return events.flatMap((event) => {
    if (event.kind !== 'fault' && event.kind !== 'healed') return [];
    const { at, fault, spec } = event;
    if (fault === null) return toEvent(at, formatEventTitle(event));
    if (event.kind === 'fault' && injected.has(fault))
      return toEvent(at, `Healing the ${spec.kind} fault has failed`);
    injected.add(fault);
    const downNodes = getAffectedNodes(spec).filter((node) => takesDown(spec, node));
    if (event.kind === 'fault' || downNodes.length === 0)
      return toEvent(at, formatEventTitle(event));
    // The node is not "back": it has yet to start, or another fault or action keeps it down.
    return toEvent(at, `The ${spec.kind} fault on ${formatList(downNodes)} is lifted`);
  });
}

/** Returns the member's events with times from this host's clock, or the reason why there are none. */
async function fetchEvents(
  { state, unreachable, clientUrls: [url] }: NodeStatus,
  timeoutMs: number,
): Promise<readonly TraceEvent[] | string> {
  if (state !== 'running') return state;
  const sentAt = systemClock.wallTime();
  const response = url && (await httpProbe(`${url}${raftEventsPath}`, { timeoutMs }));
  if (typeof response !== 'object') return unreachable ?? 'does not respond';
  const receivedAt = systemClock.wallTime();
  const events = tryOrUndefined(() => {
    const { nowMs, events: recorded } = JSON.parse(response.body) as MemberEvents;
    // The member has read its clock during the request. If its time says otherwise, it has a clock fault.
    const offsetMs = nowMs < sentAt || nowMs > receivedAt ? receivedAt - nowMs : 0;
    return recorded.map((event) => ({ ...event, atMs: (event.atMs ?? 0) + offsetMs }));
  });
  return events ?? `serves no Raft events (HTTP ${response.status})`;
}
