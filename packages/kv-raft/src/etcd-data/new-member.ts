// Creates a Corral member from the data of a real etcd. The member starts from one snapshot in its
// own directory, as a single-member cluster. It gets new IDs, so that the old cluster cannot
// mistake it for one of its members.
import type { MembershipChange, SnapshotMeta } from '@corral/raft';
import type { SnapshotInProgress, Store } from '@corral/v2-store';
import { startStateSnapshot } from '../disk/state-snapshot.js';
import { clusterId, memberId } from '../member/common/ids.js';
import { createMember } from '../disk/data-dir.js';
import type { DataDirOptions } from '../disk/data-dir.js';
import type { Member } from '../member/common/backend.js';
import type { StateMachine } from '../member/state/machine.js';
import { clusterVersionCommand, encodeChangeContext } from '../member/state/members.js';
import type { Identity } from '../disk/storage.js';
import { clusterVersion } from '../config/version.js';
import type { EtcdData } from './state.js';

const chunkBytes = 1024 * 1024;

/**
 * Atomically creates a single-member cluster in `options.dataDir` from etcd's data. The member
 * keeps its peer URLs, or gets `peerUrls` if the data has none for it. `token` makes the new IDs
 * unique.
 */
export async function createFromEtcd(
  options: DataDirOptions,
  data: EtcdData,
  { peerUrls, token }: { readonly peerUrls: readonly string[]; readonly token: string },
): Promise<Identity> {
  const urls = findLocalMember(data)?.peerUrls ?? peerUrls;
  const nodeId = memberId(urls, token);
  const identity = { memberId: nodeId, clusterId: clusterId([nodeId]) };
  replaceMembers(data, nodeId, urls);
  const [index, term] = [Math.max(1, data.index), Math.max(1, data.term)];
  const meta = { index, term, voters: [nodeId] };
  await createMemberFromState(options, { identity, meta, store: data.state.store, v3: data.v3 });
  return identity;
}

export type InitialMemberState = {
  readonly identity: Identity;
  readonly meta: SnapshotMeta;
  readonly store: Store;
  readonly v3: Pick<StateMachine, 'beginSnapshot'> | undefined;
};

/** Creates a member whose log consists of a single snapshot of `content`. */
export async function createMemberFromState(
  options: DataDirOptions,
  content: InitialMemberState,
): Promise<void> {
  const { identity, meta } = content;
  const chunks = encodeInitialSnapshot(content);
  const hardState = { term: meta.term, vote: undefined, commit: meta.index };
  await createMember(options, { identity, hardState, snapshot: { meta, chunks }, entries: [] });
}

/** Encodes the content as snapshot chunks. Equal content always produces equal chunks. */
export function encodeInitialSnapshot({
  meta,
  store,
  v3,
}: Omit<InitialMemberState, 'identity'>): Iterable<Uint8Array> {
  const extraSections =
    v3 === undefined ? [] : [{ tag: 'v3' as const, source: v3.beginSnapshot() }];
  const state = { index: meta.index, sessions: [] };
  return drainSnapshot(startStateSnapshot(state, store.beginSnapshot(), extraSections));
}

export function addMemberChange(nodeId: string, peerUrls: readonly string[]): MembershipChange {
  const context = encodeChangeContext({ peerUrls, session: 0, sequence: 0 });
  return { kind: 'add', node: nodeId, context };
}

/** Returns the member that owned the data directory, or undefined for a backup. */
export function findLocalMember({ members, memberId: localId }: EtcdData): Member | undefined {
  return members.find(({ id }) => id === localId);
}

function replaceMembers(
  { state, members }: EtcdData,
  nodeId: string,
  urls: readonly string[],
): void {
  for (const { id } of members)
    state.members.applyChange({ ...addMemberChange(id, []), kind: 'remove' });
  state.members.applyChange(addMemberChange(nodeId, urls));
  state.store.apply(clusterVersionCommand(clusterVersion));
}

function* drainSnapshot(snapshot: SnapshotInProgress): Generator<Uint8Array> {
  for (;;) {
    const chunk = snapshot.next(chunkBytes);
    if (chunk === undefined) return;
    yield chunk;
  }
}
