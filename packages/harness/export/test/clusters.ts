// Sample clusters as input for the writers.
import type { ExportedCluster, ExportedNode } from '../src/index.js';

export function createNode(name: string, overrides: Partial<ExportedNode> = {}): ExportedNode {
  const isMember = !name.startsWith('w');
  return {
    name,
    role: isMember ? 'member' : 'proxy',
    clientPorts: [2379],
    peerPorts: isMember ? [2380] : [],
    settings: {},
    cloudConfig: '#cloud-config\n',
    ...overrides,
  };
}

export function createCluster(overrides: Partial<ExportedCluster> = {}): ExportedCluster {
  return {
    name: 'try',
    store: { kind: 'corral', image: 'corral/etcd2:0123456789ab', servesV2: true, servesV3: false },
    token: 'try-1',
    nodes: ['n1', 'n2', 'n3', 'w1'].map((name) => createNode(name)),
    machineParts: [],
    omissions: [],
    ...overrides,
  };
}

export const etcdStore: ExportedCluster['store'] = {
  kind: 'etcd',
  image: 'quay.io/coreos/etcd:v3.5.21',
  servesV2: true,
  servesV3: true,
};

const certificates = {
  certificate: '/etc/ssl/etcd/it is.pem',
  key: '/etc/ssl/etcd/key.pem',
  trustedCa: '/etc/ssl/etcd/ca.pem',
};

/** A real etcd cluster with TLS that requires client certificates, but not peer certificates. */
export const tlsCluster = createCluster({
  store: etcdStore,
  nodes: ['n1', 'n2', 'n3', 'n4', 'n5'].map((name) =>
    createNode(name, {
      clientTls: { ...certificates, checksClients: true },
      peerTls: { ...certificates, checksClients: false },
    }),
  ),
});
