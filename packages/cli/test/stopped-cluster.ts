// Writes the files of a stopped cluster with one node, for tests that need no daemon.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the cluster's directory. */
export function writeStoppedCluster(home: string, name: string, nodeName = 'n1'): string {
  const clusterDir = join(home, 'clusters', name);
  const cloudConfig = { file: 'own.yaml', text: '#cloud-config\n' };
  const node = { name: nodeName, role: 'central', number: 1, address: '127.7.0.1', cloudConfig };
  const nodes = [{ ...node, hostname: nodeName, environment: {}, store: {} }];
  mkdirSync(join(clusterDir, 'nodes', nodeName, 'log'), { recursive: true });
  const plan = {
    schema: 1,
    name,
    number: 7,
    size: 1,
    token: 'own-hunter2',
    publicTokens: ['public-hunter2'],
    nodes,
  };
  writeFileSync(join(clusterDir, 'plan.json'), JSON.stringify(plan));
  return clusterDir;
}
