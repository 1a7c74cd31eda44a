// Deploys a modified build of Corral's etcd server to a running cluster, and queries the version
// that each node reports.
import type { Cluster, CodeRolloutReport } from '@corral/cluster';
import { buildComponent, findComponent } from '@corral/cluster/dev';
import type { TreeCopy } from './tree-copy.js';

const storeComponent = findComponent('kv-raft');

export async function fetchVersions(cluster: Cluster): Promise<Readonly<Record<string, string>>> {
  const versionByNode: Record<string, string> = {};
  for (const { name, clientUrls } of (await cluster.status()).nodes) {
    const response = await fetch(`${clientUrls[0] ?? ''}/version`);
    versionByNode[name] = ((await response.json()) as { readonly etcdserver: string }).etcdserver;
  }
  return versionByNode;
}

export async function deployStore(
  cluster: Cluster,
  tree: TreeCopy,
  nodes?: readonly string[],
): Promise<CodeRolloutReport & { readonly hash: string }> {
  const { text, hash } = await buildComponent(storeComponent, tree.dir);
  const report = await cluster.dev({ component: 'kv-raft', text, nodes });
  return { ...report, hash };
}
