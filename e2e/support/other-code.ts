// Helpers that deploy a modified build of the store to a running cluster, and query the version
// that each node reports.
import type { RollReport } from '@corral/cluster';
import { buildComponent, findComponent } from '@corral/cluster/dev';
import type { TreeCopy } from './tree-copy.js';
import type { World } from './world.js';

const store = findComponent('kv-raft');

export async function versions(world: World): Promise<Readonly<Record<string, string>>> {
  const found: Record<string, string> = {};
  for (const { name, clientUrls } of (await world.cluster.status()).nodes) {
    const answer = await fetch(`${clientUrls[0] ?? ''}/version`);
    found[name] = ((await answer.json()) as { readonly etcdserver: string }).etcdserver;
  }
  return found;
}

export async function putStore(
  world: World,
  tree: TreeCopy,
  nodes?: readonly string[],
): Promise<RollReport & { readonly hash: string }> {
  const { text, hash } = await buildComponent(store, tree.folder);
  const report = await world.cluster.dev({ component: 'kv-raft', text, nodes });
  return { ...report, hash };
}
