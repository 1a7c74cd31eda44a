// The container health check for a node's store. It uses the exec form, because the images have no
// shell.
import { memberProbePath } from '@corral/kit';
import type { ExportedCluster, ExportedNode } from './exported-cluster.js';
import { clientPort, membersOf } from './store-settings.js';
import { tlsDir, tlsFileNames } from './tls-files.js';

/**
 * Returns the health check command for a node's container. The `quorum` check passes if the node can write,
 * and the `process` check if it responds at all. Use `process` with an orchestrator that kills unhealthy
 * containers. `node` defaults to the first member.
 */
export function healthCheckCommand(
  cluster: ExportedCluster,
  kind: 'quorum' | 'process',
  node?: ExportedNode,
): readonly string[] {
  if (cluster.store.kind === 'corral') {
    // The `process` check requests the member's probe path, because any other request may block until the
    // member first has a quorum.
    const path = kind === 'quorum' ? [] : [memberProbePath];
    return ['CMD', '/usr/bin/node', '/usr/lib/corral/health.mjs', 'etcd2', ...path];
  }
  const [first] = membersOf(cluster);
  if (first === undefined) return ['NONE'];
  // A proxy node runs `etcd gateway`, which passes connections through, so use a member's TLS settings for
  // it.
  const { clientTls } = node?.role === 'member' ? node : first;
  const names = tlsFileNames(cluster);
  const tlsPath = (path = ''): string => `${tlsDir}/${names.get(path) ?? ''}`;
  return [
    'CMD',
    '/usr/local/bin/etcdctl',
    'endpoint',
    kind === 'quorum' ? 'health' : 'status',
    `--endpoints=${clientTls === undefined ? 'http' : 'https'}://127.0.0.1:${clientPort(node ?? first)}`,
    ...(clientTls === undefined ? [] : ['--insecure-skip-tls-verify']),
    ...(clientTls?.checksClients === true
      ? [`--cert=${tlsPath(clientTls.certificate)}`, `--key=${tlsPath(clientTls.key)}`]
      : []),
  ];
}
