// Adapts the default check to a Corral cluster. Finds the APIs, workers and faults that the check can use on
// this cluster, and reports all others as not covered.
import { apiNames, storeApis } from '@corral/check';
import type { ApiName } from '@corral/check';
import {
  runDefaultCheck as runGenericDefaultCheck,
  toEtcdLayout,
  toLimit,
} from '@corral/check/check';
import type {
  CheckFaultKind,
  CheckOptions,
  CheckSettings,
  DefaultCheckRun,
  Gap,
} from '@corral/check/check';
import type { Cluster } from '../cluster.js';
import { isCentral, votersOf } from '../../model/status/status.js';
import type { ClusterStatus } from '../../model/status/status.js';
import { listStoreAddresses } from '../../model/status/targets.js';
import { findVersionIfApiMissing } from '../../model/store-adapters/require-api.js';
import { canUseQuickFailover } from '../../model/store-settings/failover-setting.js';
import { preflight } from './run.js';
import { listUnreachedMembers } from './store-disks.js';

export type DefaultCheckOptions = Omit<CheckOptions, 'workload' | 'api' | 'faults'> & {
  /**
   * Whether the cluster's data may be destroyed. If so, the check also loses the quorum, compacts, and injects
   * power losses, which destroy the data of a store that does not sync its writes.
   */
  readonly isDisposable?: boolean;
  /** The settings that `withSmallSnapshots` has given the cluster, unless they are the fixed ones. */
  readonly settings?: CheckSettings | undefined;
};

/**
 * An isolated leader of real etcd renews and expires leases without a quorum until it steps down, so
 * a renewed lease is only safe if its TTL is well above two election timeouts.
 */
const etcdLeaseTtlSeconds = 6;

/** Matches the errors of a store that rejects the check's requests because it requires a login. */
const needsLoginPattern = /requires user authentication|user name is empty|permission denied/;
/** A read-only proxy responds to a write with 501 Not Implemented. */
const readOnlyPattern = /\b(HTTP|status) 501\b/;

/**
 * Runs the default check with the APIs, workers and faults that the cluster supports. Throws ClusterError if
 * the cluster cannot be checked. Problems that occur later are reported in the result. `onStart` is called
 * once the preflight has passed.
 */
export async function runDefaultCheck(
  cluster: Cluster,
  request: DefaultCheckOptions,
  onStart?: (scope: {
    readonly apis: readonly ApiName[];
    readonly nodes: readonly string[];
  }) => void,
): Promise<DefaultCheckRun> {
  const { isDisposable = false, loseQuorum = false, schedule } = request;
  const options = { ...request, loseQuorum: loseQuorum || isDisposable };
  const { status, central, faultyNodesMax } = await preflight(cluster, { ...options, faults: [] });
  const members = listStoreAddresses(status, undefined);
  const { apis, gaps: apiGaps } = await findApis(members[0]?.url ?? '');
  const { workers, readOnlyWorkers } = await findWorkers(status, apis);
  const faults = chooseFaults(cluster, status, options);
  const canRunSequences = status.tolerates > 0 && (status.otherMembers ?? []).length === 0;
  onStart?.({ apis, nodes: [...members.map(({ name }) => name), ...workers] });
  const layout = toEtcdLayout({ nodes: sortByMemberId(status.nodes) });
  const leaseTtlSeconds = status.etcd === undefined ? undefined : etcdLeaseTtlSeconds;
  const toleratesSnapshotBugs = isDisposable && status.etcd !== undefined;
  // The failover mode of an existing cluster may have been set in ways that its plan does not show.
  const restartsLeases = isDisposable && canUseQuickFailover(cluster.plan);
  const run = await runGenericDefaultCheck(cluster, {
    ...options,
    layout,
    apis,
    members,
    workers,
    faults,
    central,
    faultyNodesMax,
    canRunSequences,
    leaseTtlSeconds,
    toleratesSnapshotBugs,
    isRealEtcd: status.etcd !== undefined,
    restartsLeases,
    proxies: workers.length === 0 ? [] : listStoreAddresses(status, workers),
  });
  const hasInjected = (kind: CheckFaultKind): boolean => run.faults[kind] !== undefined;
  const leaveOut = (subject: string): Gap => ({ kind: 'left-out', subject, reason: '' });
  const otherGaps = [
    faults.length === 0 && toLimit('all faults', 'the cluster cannot lose a member'),
    faults.length > 0 &&
      !canRunSequences &&
      toLimit('aimed sequences', 'they need three members, all on nodes'),
    // Report the faults that were never injected. Pauses and partitions count as covered if the aimed fault
    // sequences can run, because those sequences pause and isolate members.
    ...faults
      .filter((kind) => kind === 'kill' || (!canRunSequences && kind !== 'power-loss'))
      .filter((kind) => !hasInjected(kind))
      .map((subject): Gap => ({ kind: 'out-of-time', subject, reason: 'did not run' })),
    !hasInjected('power-loss') && leaveOut('power loss'),
    !options.loseQuorum && leaveOut('loss of quorum'),
    (!isDisposable || !canRunSequences) && leaveOut('compaction, snapshots'),
    toleratesSnapshotBugs &&
      toLimit(
        'repeated v3 events and skipped v2 events',
        'a real etcd may cause them when it installs a snapshot',
      ),
    !restartsLeases && leaveOut('leases across elections'),
    leaveOut('disk and clock faults, membership changes'),
  ].filter((gap) => gap !== false);
  const workerGaps = listWorkerGaps(status.nodes, { workers, readOnlyWorkers });
  const gaps = [...apiGaps, ...run.gaps, ...workerGaps];
  return { ...run, gaps: schedule === undefined ? [...gaps, ...otherGaps] : gaps };
}

/** Says which workers got no requests, and why. `workers` and `readOnlyWorkers` run an etcd proxy. */
export function listWorkerGaps(
  nodes: ClusterStatus['nodes'],
  { workers, readOnlyWorkers }: Record<'workers' | 'readOnlyWorkers', readonly string[]>,
): readonly Gap[] {
  if (nodes.every(isCentral)) return [toLimit('workers', 'there are none')];
  const proxies = [...workers, ...readOnlyWorkers];
  if (proxies.length === 0) return [toLimit('workers', 'none runs an etcd proxy')];
  const others = nodes.filter((node) => !isCentral(node) && !proxies.includes(node.name));
  return Object.entries({
    'read-only workers': readOnlyWorkers,
    'workers without an etcd proxy': others.map(({ name }) => name),
  }).flatMap(([label, names]) => (names.length === 0 ? [] : toLimit(label, names.join(' '))));
}

async function findApis(url: string): Promise<{ apis: readonly ApiName[]; gaps: Gap[] }> {
  const served: ApiName[] = [];
  const open: ApiName[] = [];
  const gaps: Gap[] = [];
  for (const api of apiNames) {
    if ((await findVersionIfApiMissing(url, api)) !== undefined) {
      gaps.push(toLimit(`the ${api} API`, 'not served'));
      continue;
    }
    served.push(api);
    if (needsLoginPattern.test(await tryWrite(url, api)))
      gaps.push(toLimit(`the ${api} API`, 'needs a login'));
    else open.push(api);
  }
  // If every API needs a login, use the first one anyway, so that the check's first request reports the
  // problem.
  return { apis: open.length > 0 ? open : served.slice(0, 1), gaps };
}

async function findWorkers(
  { nodes }: ClusterStatus,
  [api = 'v2']: readonly ApiName[],
): Promise<{ workers: string[]; readOnlyWorkers: string[] }> {
  const result = { workers: [] as string[], readOnlyWorkers: [] as string[] };
  for (const {
    name,
    clientUrls: [url],
  } of nodes.filter((node) => !isCentral(node))) {
    if (url === undefined) continue;
    const isReadOnly = readOnlyPattern.test(await tryWrite(url, api));
    result[isReadOnly ? 'readOnlyWorkers' : 'workers'].push(name);
  }
  return result;
}

/**
 * Tests whether `url` accepts writes, by deleting a key that does not exist. Returns the error message, or an
 * empty string if there was no error.
 */
async function tryWrite(url: string, api: ApiName): Promise<string> {
  const client = storeApis[api].connect({ endpoints: [url] });
  const { failure = '' } = await client.perform('/corral-check/absent', { kind: 'delete' });
  client.close();
  return failure;
}

function chooseFaults(
  { plan }: Cluster,
  { nodes, tolerates }: ClusterStatus,
  { loseQuorum, isDisposable }: DefaultCheckOptions,
): readonly CheckFaultKind[] {
  if (tolerates === 0 && loseQuorum !== true) return [];
  return [
    'kill',
    ...(votersOf(nodes).length > 1 ? (['partition'] as const) : []),
    'pause',
    ...(isDisposable === true && listUnreachedMembers(plan, votersOf(nodes)).length === 0
      ? (['power-loss'] as const)
      : []),
  ];
}

/**
 * The member with the lowest ID campaigns first, and IDs differ between clusters. In this order, `replica-1`
 * has the best chance in an election, also when a schedule is replayed on another cluster.
 */
export function sortByMemberId<Node extends { readonly memberId: string | null }>(
  nodes: readonly Node[],
): readonly Node[] {
  const toNumber = ({ memberId }: Node): number => Number.parseInt(memberId ?? '0', 16);
  return nodes.toSorted((a, b) => toNumber(a) - toNumber(b));
}
