// Issues TLS certificates for a temporary cluster and its clients. They are deleted with the cluster.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { issueCertificates, systemClock, withMarkerVariables } from '@corral/kit';
import type { ProxyTlsOptions } from '@corral/fault-proxy';

export type ClusterCertificates = {
  readonly tls: ProxyTlsOptions;
  /** Environment variables that point etcd clients to the CA and to a client certificate. */
  readonly variables: Readonly<Record<string, string>>;
};

/**
 * Issues a CA, a server certificate and a client certificate. If the test suite has its own certificate,
 * returns that one instead, without variables, because the suite already knows its CA.
 */
export function provideCertificates(
  clusterDir: string,
  userCertificate: ProxyTlsOptions | undefined,
): ClusterCertificates {
  if (userCertificate !== undefined) return { tls: userCertificate, variables: {} };
  const { authority, server, issueClient } = issueCertificates({
    authorityName: 'corral',
    hosts: ['127.0.0.1', 'localhost', '::1'],
    now: systemClock.wallTime(),
  });
  const client = issueClient('client');
  const dir = join(clusterDir, 'tls');
  mkdirSync(dir, { recursive: true, mode: 0o700 });
  const write = (name: string, text: string): string => {
    const file = join(dir, name);
    writeFileSync(file, text, { mode: 0o600 });
    return file;
  };
  const ca = write('ca.pem', authority);
  return {
    tls: { ...server, ca: authority },
    variables: {
      ETCD_CACERT: ca,
      ...withMarkerVariables({
        ETCDCTL_CACERT: ca,
        ETCDCTL_CERT: write('client.pem', client.cert),
        ETCDCTL_KEY: write('client-key.pem', client.key),
      }),
    },
  };
}
