// Writes the data directory for one member of a new cluster of real etcd servers (3.4 or later), as
// `etcdutl snapshot restore` would. It contains a log that adds the members, a snapshot of the
// membership, and the v3 database.
import { open, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { formatMemberJson } from '@corral/v3-protocol';
import type { StoredMember } from '@corral/v3-protocol';
import { extendCrc32c, makeDirs } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { buildDatabaseFile } from '../api/v3/machine/snapshot-file.js';
import { V3Machine } from '../api/v3/machine/v3-machine.js';
import { segmentName } from '../disk/segment.js';
import { snapshotName } from '../disk/snapshot-file.js';
import { clusterId, memberId } from '../member/common/ids.js';
import { bootstrapTerm } from '../member/state/members.js';
import { recordType } from './log-reader.js';
import { encodeWalFile, encodeMessage } from './log-writer.js';

export type NewEtcdMember = {
  /** The name of the member that this directory is for. */
  readonly own: string;
  readonly members: readonly Omit<StoredMember, 'id'>[];
  /** Makes the IDs unique to this cluster. */
  readonly token: string;
};

const confChangeEntryType = 1;

/** Creates an empty v3 state, for exporting a source that has only v2 data. */
export function createEmptyV3Machine(clock: Clock): V3Machine {
  return new V3Machine({ clock, defer: (run) => run() });
}

/** Writes the data directory of a real etcd member to `dataDir`, which must exist and be empty. */
export async function writeEtcdMember(
  dataDir: string,
  v3: V3Machine,
  { own: localName, members: memberSpecs, token }: NewEtcdMember,
): Promise<void> {
  const members = memberSpecs.map((member) => {
    const id = BigInt(`0x${memberId(member.peerUrls, token)}`);
    return { ...member, id };
  });
  const [wal, snap] = ['wal', 'snap'].map((name) => join(dataDir, 'member', name)) as [
    string,
    string,
  ];
  for (const dir of [wal, snap]) makeDirs(dir, 0o700);
  const node = members.find(({ name }) => name === localName)?.id ?? 0n;
  const cluster = BigInt(`0x${clusterId(members.map(({ id }) => id.toString(16)))}`);
  const position = { index: members.length, term: bootstrapTerm };
  const mode = 0o600;
  await writeFile(join(wal, segmentName(0, 0)), encodeInitialLog(members, { node, cluster }), {
    mode,
  });
  await writeFile(join(snap, snapshotName(position)), encodeSnapshot(members, position), { mode });
  const progress = { appliedIndex: position.index, appliedTerm: position.term };
  const noPause = (): Promise<void> => Promise.resolve();
  const database = await buildDatabaseFile(v3, progress, noPause, members);
  const file = await open(join(snap, 'db'), 'wx', mode);
  try {
    let remainingBytes = database.databaseBytes;
    for (const chunk of database.chunks()) {
      if (remainingBytes > 0) await file.write(chunk);
      remainingBytes -= chunk.length;
    }
    await file.sync();
  } finally {
    await file.close();
  }
}

type Ids = { readonly node: bigint; readonly cluster: bigint };
type Members = readonly StoredMember[];

function encodeInitialLog(members: Members, { node, cluster }: Ids): Buffer {
  const commit = members.length;
  const entries = members.map((member, i) => {
    const change = encodeMessage({ 1: 0, 2: 0, 3: member.id, 4: formatMemberJson(member) });
    const entry = { 1: confChangeEntryType, 2: bootstrapTerm, 3: i + 1, 4: change };
    return { type: recordType.entry, data: encodeMessage(entry) };
  });
  const voters = encodeConfState(members);
  return encodeWalFile([
    { type: recordType.metadata, data: encodeMessage({ 1: node, 2: cluster }) },
    { type: recordType.snapshot, data: encodeMessage({ 1: 0, 2: 0 }) },
    ...entries,
    {
      type: recordType.state,
      data: encodeMessage({ 1: bootstrapTerm, 2: members[0]?.id, 3: commit }),
    },
    { type: recordType.snapshot, data: encodeMessage({ 1: commit, 2: bootstrapTerm, 3: voters }) },
  ]);
}

function encodeConfState(members: Members): Buffer {
  const ids = members.map(({ id }) => encodeMessage({ 1: id }));
  return Buffer.concat([...ids, encodeMessage({ 5: 0 })]);
}

type LogPosition = { readonly index: number; readonly term: number };

/** Encodes a snapshot whose v2 store lists the members, because that is where etcd 3 looks for them. */
function encodeSnapshot(members: Members, { index, term }: LogPosition): Buffer {
  const fileNode = (path: string, value: string): object => storeNode(path, { Value: value });
  const dirNode = (path: string, children: Readonly<Record<string, object>>): object =>
    storeNode(path, { Children: children });
  const memberNodes = members.map(({ id, peerUrls }) => {
    const path = `/0/members/${id.toString(16)}`;
    const value = JSON.stringify({ peerURLs: peerUrls });
    const raftAttributes = fileNode(`${path}/raftAttributes`, value);
    return [id.toString(16), dirNode(path, { raftAttributes })] as const;
  });
  const clusterDir = dirNode('/0', {
    members: dirNode('/0/members', Object.fromEntries(memberNodes)),
  });
  const Root = dirNode('/', { 0: clusterDir, 1: dirNode('/1', {}) });
  const store = JSON.stringify({ Root, CurrentIndex: members.length, CurrentVersion: 2 });
  const metadata = encodeMessage({ 1: encodeConfState(members), 2: index, 3: term });
  const data = encodeMessage({ 1: store, 2: metadata });
  return encodeMessage({ 1: extendCrc32c(0, data), 2: data });
}

function storeNode(path: string, content: object): object {
  const indexes = { CreatedIndex: 0, ModifiedIndex: 0, ExpireTime: '0001-01-01T00:00:00Z' };
  return { Path: path, ...indexes, Value: '', Children: null, ...content };
}
