// Certificates for one cluster and the programs around which it is: they go away with it.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { issueCertificates, systemClock, withMarks } from '@corral/kit';
import type { Cluster } from '@corral/cluster';
import { Witness } from '@corral/witness';
import type { Tls } from '@corral/witness';
import type { Surroundings } from '../../temporary-cluster/surroundings.js';

export type Certified = {
  readonly tls: Tls;
  /** By which clients of etcd find the CA, and a certificate of their own. */
  readonly variables: Readonly<Record<string, string>>;
};

export function certify(clusterFolder: string): Certified {
  const { authority, server, issueClient } = issueCertificates({
    authorityName: 'corral',
    hosts: ['127.0.0.1', 'localhost'],
    now: systemClock.wallTime(),
  });
  const client = issueClient('client');
  const folder = join(clusterFolder, 'tls');
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const write = (name: string, text: string): string => {
    const file = join(folder, name);
    writeFileSync(file, text, { mode: 0o600 });
    return file;
  };
  const ca = write('ca.pem', authority);
  return {
    tls: { ...server, ca: authority },
    variables: {
      ETCD_CACERT: ca,
      ...withMarks({
        ETCDCTL_CACERT: ca,
        ETCDCTL_CERT: write('client.pem', client.cert),
        ETCDCTL_KEY: write('client-key.pem', client.key),
      }),
    },
  };
}

/** The way to the cluster for a program that speaks TLS. */
export async function openTlsProxy(cluster: Cluster): Promise<Surroundings> {
  const { tls, variables } = certify(cluster.folder);
  const members = await cluster.endpoints();
  const witness = await Witness.open({ members, clock: systemClock, tls });
  witness.begin({ isNoted: false });
  return {
    variables,
    urls: witness.urls,
    async reset() {
      await cluster.reset();
      await witness.ready();
    },
    close: () => witness.close(),
  };
}
