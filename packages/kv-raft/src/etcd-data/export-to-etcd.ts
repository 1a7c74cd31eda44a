// Exports data for a new cluster of real etcd servers. The v3 data becomes a snapshot for
// `etcdctl snapshot restore`, and the v2 keys become a file for `etcdctl import`. Alternatively,
// writes a data directory from which etcd can start directly.
import { open, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock, Logger } from '@corral/kit';
import type { PlainNode } from '@corral/v2-store';
import { buildDatabaseFile } from '../api/v3/machine/snapshot-file.js';
import type { V3Machine } from '../api/v3/machine/v3-machine.js';
import { usersPath } from '../auth/auth-data.js';
import { keysPrefix } from '../member/common/backend.js';
import { readInitialData } from './initial-data.js';
import { createEmptyV3Machine, writeEtcdMember } from './write-member.js';

export type EtcdFiles = {
  /** Path of the v3 snapshot, or undefined if there is no v3 data. */
  readonly snapshot: string | undefined;
  /**
   * The file with the v2 keys, or undefined if there are none. `hidden` lists the keys that start
   * with `_`. `etcdctl import` skips those unless they are named explicitly.
   */
  readonly v2Keys: { readonly path: string; readonly hidden: readonly string[] } | undefined;
  /** Whether there are v2 users. They are not exported. */
  readonly hasV2Users: boolean;
};

/**
 * Exports the snapshot or data directory at `from` as files that a real etcd can import. Writes
 * them to `dir`, which must already exist.
 */
export async function exportForEtcd(
  from: string,
  dir: string,
  deps: { readonly clock: Clock; readonly logger: Logger },
): Promise<EtcdFiles> {
  const { store, v3 } = await readInitialData(from, { skipsHash: false, ...deps });
  const snapshot = v3 === undefined ? undefined : join(dir, 'snapshot.db');
  if (v3 !== undefined && snapshot !== undefined) await writeSnapshot(v3, snapshot);
  // Drop expired keys first, because importing them would bring them back.
  store.expire(deps.clock.wallTime());
  const allNodes = [...store.nodes()];
  const hasV2Users = allNodes.some(({ path }) => path.startsWith(`${usersPath}/`));
  const nodes = allNodes.filter(({ path }) => path.startsWith(`${keysPrefix}/`));
  if (nodes.length === 0) return { snapshot, v2Keys: undefined, hasV2Users };
  const path = join(dir, 'v2-keys.json');
  const text = `${JSON.stringify({ Root: buildLegacySnapshotTree(nodes) })}\n`;
  await writeFile(path, text, { mode: 0o600, flush: true });
  return { snapshot, v2Keys: { path, hidden: findHiddenPaths(nodes) }, hasV2Users };
}

/** The name and peer URLs of a single etcd that is started without any address flags. */
const defaultMember = { name: 'default', peerUrls: ['http://localhost:2380'] };

/**
 * Exports the data at `from` as the data directory of a single-member etcd cluster. `token` must be
 * unique to this cluster. v2 keys cannot be exported, so the result lists their top-level paths.
 */
export async function writeEtcdDataDir(
  from: string,
  dir: string,
  { token, ...deps }: { readonly clock: Clock; readonly logger: Logger; readonly token: string },
): Promise<{ readonly v2Keys: readonly string[] }> {
  const { store, v3 } = await readInitialData(from, { skipsHash: false, ...deps });
  await writeEtcdMember(dir, v3 ?? createEmptyV3Machine(deps.clock), {
    own: defaultMember.name,
    members: [defaultMember],
    token,
  });
  const paths = Array.from(store.nodes(), ({ path }) => path.split('/'));
  const keyPaths = paths.filter(
    ([, root, name]) => `/${root}` === keysPrefix && name !== undefined,
  );
  return { v2Keys: [...new Set(keyPaths.map(([, , name]) => `/${name}`))] };
}

async function writeSnapshot(v3: V3Machine, path: string): Promise<void> {
  const database = await buildDatabaseFile(v3, { appliedIndex: 1, appliedTerm: 1 }, () =>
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

/** A node in the snapshot format of etcd 0.4. */
type LegacySnapshotNode = {
  readonly Value?: string;
  readonly ExpireTime?: string;
  readonly Children?: Record<string, LegacySnapshotNode>;
};

/**
 * Builds the tree that `etcdctl import` reads. That command ignores directory TTLs. So if a
 * directory expires before a key inside it, the key gets the directory's expiration.
 */
function buildLegacySnapshotTree(nodes: readonly PlainNode[]): LegacySnapshotNode {
  const root = { Children: emptyChildren(), earliestExpiration: Infinity };
  const dirs = new Map([[keysPrefix, root]]);
  for (const { path, value, expiration = Infinity } of nodes) {
    const lastSlash = path.lastIndexOf('/');
    const parent = dirs.get(path.slice(0, lastSlash)) ?? root;
    const earliestExpiration = Math.min(expiration, parent.earliestExpiration);
    const expiryField =
      earliestExpiration === Infinity
        ? {}
        : { ExpireTime: new Date(earliestExpiration).toISOString() };
    const dir = { Children: emptyChildren(), earliestExpiration };
    if (value === undefined) dirs.set(path, dir);
    parent.Children[path.slice(lastSlash + 1)] =
      value === undefined ? { Children: dir.Children } : { Value: value, ...expiryField };
  }
  return { Children: root.Children };
}

/** Creates an empty map of child nodes. It has no prototype, because a key may be named `__proto__`. */
function emptyChildren(): Record<string, LegacySnapshotNode> {
  return Object.create(null) as Record<string, LegacySnapshotNode>;
}

function findHiddenPaths(nodes: readonly PlainNode[]): readonly string[] {
  return nodes
    .map(({ path }) => path.slice(keysPrefix.length))
    .filter((path) => /\/_[^/]*$/.test(path))
    .sort();
}
