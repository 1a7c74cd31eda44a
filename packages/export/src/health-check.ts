// How an engine asks the store of a node whether it is well. The images have no shell. Pure.
import { memberProbePath } from '@corral/kit';
import type { ExportedCluster } from './exported-cluster.js';
import { clientPort, membersOf } from './store-settings.js';
import { tlsFolder, tlsNames } from './tls-names.js';

/**
 * `quorum`: the node can write. `process`: it answers at all, which is what an engine has to ask that ends
 * nodes which are not well.
 */
export function healthCheck(cluster: ExportedCluster, of: 'quorum' | 'process'): readonly string[] {
  if (cluster.store.kind === 'corral') {
    // Any other request may wait for the member's first quorum.
    const path = of === 'quorum' ? [] : [memberProbePath];
    return ['CMD', '/usr/bin/node', '/usr/lib/corral/health.mjs', 'etcd2', ...path];
  }
  const [first] = membersOf(cluster);
  if (first === undefined) return ['NONE'];
  const { clientTls } = first;
  const names = tlsNames(cluster);
  const file = (path = ''): string => `${tlsFolder}/${names.get(path) ?? ''}`;
  return [
    'CMD',
    '/usr/local/bin/etcdctl',
    'endpoint',
    of === 'quorum' ? 'health' : 'status',
    `--endpoints=${clientTls === undefined ? 'http' : 'https'}://127.0.0.1:${clientPort(first)}`,
    ...(clientTls === undefined ? [] : ['--insecure-skip-tls-verify']),
    ...(clientTls?.checksClients === true
      ? [`--cert=${file(clientTls.certificate)}`, `--key=${file(clientTls.key)}`]
      : []),
  ];
}
