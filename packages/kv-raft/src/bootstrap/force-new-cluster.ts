// Implements --force-new-cluster, which turns a survivor of a cluster that lost quorum into a
// single-member cluster. Entries that remove all other members are appended to the log and marked
// as committed without consensus. IDs and data are preserved. (etcd 2.3 documentation,
// admin_guide.md, "Disaster recovery")
import type { Logger } from '@corral/kit';
import type { Entry, MembershipChange, NodeId } from '@corral/raft';
import { encodeChangeContext } from '../member/state/members.js';
import { StateSnapshotReader } from '../disk/state-snapshot.js';
import { V2Machine } from '../member/state/v2-machine.js';
import type { RecoveredState, Storage } from '../disk/storage.js';
import { compareIds } from '../member/common/ids.js';

/** etcd's default peer URLs, which are only reachable from the local machine. */
export const defaultPeerUrls = ['http://localhost:2380', 'http://localhost:7001'];

/**
 * Removes all other members by appending membership changes to the log, and returns the resulting
 * state. Rejects on a disk failure.
 * In a backup, this member is not a voter yet. It is then added with `peerUrls`, whereas etcd
 * always uses the localhost URLs.
 */
export async function forceNewCluster(
  recovered: RecoveredState,
  storage: Pick<Storage, 'save'>,
  logger: Logger,
  peerUrls: readonly string[] = defaultPeerUrls,
): Promise<RecoveredState> {
  const { state, appended } = toSingleMemberState(
    recovered,
    readSnapshotMemberIds(recovered.snapshot),
    peerUrls,
  );
  const { hardState } = state;
  const runs = appended.length === 0 ? [] : [appended];
  await storage.save({ runs, hardState, installed: undefined });
  logger.warn(
    'forced a new cluster with only this member; remove -force-new-cluster before the ' +
      'next start',
    {
      memberId: recovered.identity.memberId,
      removed: appended.map(({ change }) => change).flatMap(removedNodeIds),
      keptUncommitted: hardState.commit - appended.length - recovered.hardState.commit,
    },
  );
  return state;
}

/**
 * Returns the state of a single-member cluster and the entries appended to reach it.
 * `snapshotMemberIds` lists all members in the snapshot, including non-voters.
 *
 * Unlike etcd, this keeps entries that are not known to be committed. The commit index is persisted
 * only after the client gets its response, so those entries may include an acknowledged write.
 */
export function toSingleMemberState(
  recovered: RecoveredState,
  snapshotMemberIds: readonly NodeId[] = [],
  peerUrls: readonly string[] = defaultPeerUrls,
): {
  readonly state: RecoveredState;
  readonly appended: readonly Entry[];
} {
  const { identity, snapshot, entries, hardState } = recovered;
  const snapshotIndex = snapshot?.meta.index ?? 0;
  const voters = new Set<NodeId>(snapshot?.meta.voters ?? []);
  // Include non-voters, so that members that were added but never connected are removed too.
  const members = new Set<NodeId>([
    ...voters,
    ...(snapshot?.meta.learners ?? []),
    ...snapshotMemberIds,
  ]);
  for (const { index, change } of entries) {
    if (index <= snapshotIndex || change === undefined) continue;
    const { kind, node } = change;
    if (kind === 'remove') members.delete(node);
    else members.add(node);
    if (kind === 'remove') voters.delete(node);
    else if (kind === 'add') voters.add(node);
  }
  const lastIndex = entries.at(-1)?.index ?? snapshotIndex;
  const changes = forcedMembershipChanges({ id: identity.memberId, peerUrls }, members, voters);
  const appended = changes.map((change, i): Entry => {
    const index = lastIndex + 1 + i;
    return { index, term: hardState.term, kind: 'membership', data: new Uint8Array(0), change };
  });
  const state = {
    ...recovered,
    hardState: { ...hardState, commit: lastIndex + appended.length },
    entries: [...entries, ...appended],
  };
  return { state, appended };
}

/** Returns the IDs of all members in `snapshot`, including those that have not become voters yet. */
function readSnapshotMemberIds(snapshot: RecoveredState['snapshot']): readonly NodeId[] {
  if (snapshot === undefined) return [];
  const machine = new V2Machine(() => undefined);
  machine.restore(new StateSnapshotReader(snapshot.chunks).firstSection());
  return machine.members.list().map(({ id }) => id);
}

function forcedMembershipChanges(
  self: { readonly id: NodeId; readonly peerUrls: readonly string[] },
  members: ReadonlySet<NodeId>,
  voters: ReadonlySet<NodeId>,
): MembershipChange[] {
  const encodeContext = (peerUrls: readonly string[]): Uint8Array =>
    encodeChangeContext({ peerUrls, session: 0, sequence: 0 });
  const otherIds = [...members].filter((id) => id !== self.id).sort(compareIds);
  const changes = otherIds.map((node): MembershipChange => {
    return { kind: 'remove', node, context: encodeContext([]) };
  });
  // Add this member first, because a configuration without voters cannot elect a leader.
  if (!voters.has(self.id)) {
    changes.unshift({ kind: 'add', node: self.id, context: encodeContext(self.peerUrls) });
  }
  return changes;
}

function removedNodeIds(change: MembershipChange | undefined): NodeId[] {
  return change?.kind === 'remove' ? [change.node] : [];
}
