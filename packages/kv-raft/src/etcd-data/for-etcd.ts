// Data for a new cluster of real etcds: those of the v3 API as the snapshot that its own `etcdctl snapshot
// restore` takes, and the keys of the v2 API as the file that `etcdctl import` writes into a cluster. Or the data
// folder of a member, with which an etcd starts.
import { open, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock, Logger } from '@corral/kit';
import type { PlainNode } from '@corral/store';
import { databaseOf } from '../api/v3/machine/snapshot-file.js';
import type { V3Machine } from '../api/v3/machine/v3-machine.js';
import { usersPath } from '../auth/auth-data.js';
import { keysPrefix } from '../member/backend.js';
import { readInitialData } from './initial-data.js';
import { emptyV3, writeEtcdMember } from './write-member.js';

export type EtcdFiles = {
  /** Undefined: there is nothing that the v3 API serves. */
  readonly snapshot: string | undefined;
  /** Undefined: the v2 API has no keys. Hidden ones have to be named for the import. */
  readonly v2Keys: { readonly path: string; readonly hidden: readonly string[] } | undefined;
  /** The v2 API has users, which stay behind. */
  readonly hasV2Users: boolean;
};

/** `from`: as `readInitialData` takes it. `dir` is there. */
export async function writeForEtcd(
  from: string,
  folder: string,
  tools: { readonly clock: Clock; readonly logger: Logger },
): Promise<EtcdFiles> {
  const { store, v3 } = await readInitialData(from, { skipsHash: false, ...tools });
  const snapshot = v3 === undefined ? undefined : join(folder, 'snapshot.db');
  if (v3 !== undefined && snapshot !== undefined) await writeSnapshot(v3, snapshot);
  // An import would give what is over a new life.
  store.expire(tools.clock.wallTime());
  const all = [...store.nodes()];
  const hasV2Users = all.some(({ path }) => path.startsWith(`${usersPath}/`));
  const nodes = all.filter(({ path }) => path.startsWith(`${keysPrefix}/`));
  if (nodes.length === 0) return { snapshot, v2Keys: undefined, hasV2Users };
  const path = join(folder, 'v2-keys.json');
  const text = `${JSON.stringify({ Root: treeOf(nodes) })}\n`;
  await writeFile(path, text, { mode: 0o600, flush: true });
  return { snapshot, v2Keys: { path, hidden: hiddenIn(nodes) }, hasV2Users };
}

/** As an etcd has it that starts alone, without a flag for its addresses. */
const alone = { name: 'default', peerUrls: ['http://localhost:2380'] };

/**
 * Begins the data folder of a cluster of one. The v2 API stays behind: gives the paths of its topmost keys. `token` is
 * that of no other cluster.
 */
export async function writeEtcdFolder(
  from: string,
  folder: string,
  { token, ...tools }: { readonly clock: Clock; readonly logger: Logger; readonly token: string },
): Promise<{ readonly v2Keys: readonly string[] }> {
  const { store, v3 } = await readInitialData(from, { skipsHash: false, ...tools });
  await writeEtcdMember(folder, v3 ?? emptyV3(tools.clock), {
    own: alone.name,
    members: [alone],
    token,
  });
  const paths = Array.from(store.nodes(), ({ path }) => path.split('/'));
  const top = paths.filter(([, root, name]) => `/${root}` === keysPrefix && name !== undefined);
  return { v2Keys: [...new Set(top.map(([, , name]) => `/${name}`))] };
}

async function writeSnapshot(v3: V3Machine, path: string): Promise<void> {
  const database = await databaseOf(v3, { appliedIndex: 1, appliedTerm: 1 }, () =>
    Promise.resolve(),
  );
  const file = await open(path, 'wx', 0o600);
  try {
    for (const chunk of database.chunks()) await file.write(chunk);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** As the snapshot of an etcd 0.4 has it. */
type SavedNode = {
  readonly Value?: string;
  readonly ExpireTime?: string;
  readonly Children?: Record<string, SavedNode>;
};

/** Keys alone are imported, so each of them expires with its directories. */
function treeOf(nodes: readonly PlainNode[]): SavedNode {
  const root = { Children: noChildren(), soonest: Infinity };
  const folders = new Map([[keysPrefix, root]]);
  for (const { path, value, expiration = Infinity } of nodes) {
    const at = path.lastIndexOf('/');
    const parent = folders.get(path.slice(0, at)) ?? root;
    const soonest = Math.min(expiration, parent.soonest);
    const expires = soonest === Infinity ? {} : { ExpireTime: new Date(soonest).toISOString() };
    const folder = { Children: noChildren(), soonest };
    if (value === undefined) folders.set(path, folder);
    parent.Children[path.slice(at + 1)] =
      value === undefined ? { Children: folder.Children } : { Value: value, ...expires };
  }
  return { Children: root.Children };
}

/** A key can be called `__proto__`. */
function noChildren(): Record<string, SavedNode> {
  return Object.create(null) as Record<string, SavedNode>;
}

function hiddenIn(nodes: readonly PlainNode[]): readonly string[] {
  return nodes
    .map(({ path }) => path.slice(keysPrefix.length))
    .filter((path) => /\/_[^/]*$/.test(path))
    .sort();
}
