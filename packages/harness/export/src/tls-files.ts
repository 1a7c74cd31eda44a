// Assigns each certificate and key file a name in one TLS directory, which is mounted into every
// container. The cloud-configs may keep the files in any directories.
import type { ExportedCluster } from './exported-cluster.js';

export const tlsDir = '/etc/etcd/tls';

/** Maps the path of each TLS file on the nodes to its name in `tlsDir`. Empty without TLS. */
export function tlsFileNames({ nodes }: ExportedCluster): ReadonlyMap<string, string> {
  const allPaths = nodes.flatMap(({ clientTls, peerTls }) =>
    [clientTls, peerTls].flatMap((tls) => [tls?.certificate, tls?.key, tls?.trustedCa]),
  );
  const paths = [...new Set(allPaths)].filter((path) => path !== undefined);
  const basename = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
  const hasUniqueBasename = (path: string): boolean =>
    paths.filter((other) => basename(other) === basename(path)).length === 1;
  // Use the whole path if base names collide, as for `/etc/ssl/peer/cert.pem` and
  // `/etc/ssl/client/cert.pem`.
  const toFileName = (path: string): string =>
    hasUniqueBasename(path) ? basename(path) : path.replace(/^\//, '').replaceAll('/', '-');
  return new Map(paths.map((path) => [path, toFileName(path)]));
}
