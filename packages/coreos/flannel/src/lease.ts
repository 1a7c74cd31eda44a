// The format of leases in etcd. A key's name is the subnet, and its value identifies the holder. Does no I/O.
import type { EtcdNode } from '@corral/etcd-client';
import { formatAddress, parseAddress, networkAddress } from './subnet.js';
import type { Subnet } from './subnet.js';

export type LeaseHolder = {
  readonly publicIp: string;
  /** Absent in leases of CoreOS's flannel, which identifies nodes by address alone. */
  readonly nodeId?: string | undefined;
  readonly backend?: BackendInfo | undefined;
};

/** The data that other nodes need to send packets to this one. Absent for flannel's alloc and udp backends. */
export type BackendInfo = { readonly type: string; readonly data?: unknown };

export type Lease = {
  readonly subnet: Subnet;
  /** Undefined if the value cannot be parsed. The subnet still counts as taken. */
  readonly holder: LeaseHolder | undefined;
  /** The raw value, including all backend data. */
  readonly text: string;
  /** Undefined for a reservation, which does not expire. */
  readonly ttlSeconds: number | undefined;
  readonly createdIndex: number;
  readonly modifiedIndex: number;
};

/** Formats the value of a lease, with the fields in flannel's order. `NodeID` is Corral's addition. */
export function formatLeaseValue({ publicIp, nodeId, backend }: LeaseHolder): string {
  const { type, data } = backend ?? {};
  return JSON.stringify({
    PublicIP: publicIp,
    BackendType: type,
    BackendData: data,
    NodeID: nodeId,
  });
}

/** Returns the name of a subnet's lease key, such as `10.1.2.0-24`. */
export function leaseName({ first, length }: Subnet): string {
  return `${formatAddress(first)}-${length}`;
}

/** Returns undefined if the key is not a lease. */
export function parseLease({ key, value = '', ...node }: EtcdNode): Lease | undefined {
  const [, address = '', digits = ''] = /(\d+\.\d+\.\d+\.\d+)-(\d+)/.exec(key) ?? [];
  const first = parseAddress(address);
  const length = Number(digits);
  if (node.dir || first === undefined || length > 32) return undefined;
  return {
    subnet: { first: networkAddress(first, length), length },
    holder: parseHolder(value),
    text: value,
    ttlSeconds: node.ttl,
    createdIndex: node.createdIndex,
    modifiedIndex: node.modifiedIndex,
  };
}

function parseHolder(text: string): LeaseHolder | undefined {
  try {
    const fields = JSON.parse(text) as Record<string, unknown>;
    const { PublicIP: publicIp, NodeID: nodeId, BackendType: type, BackendData: data } = fields;
    if (typeof publicIp !== 'string' || parseAddress(publicIp) === undefined) return undefined;
    return {
      publicIp,
      nodeId: typeof nodeId === 'string' ? nodeId : undefined,
      backend: typeof type === 'string' && type !== '' ? { type, data } : undefined,
    };
  } catch {
    return undefined;
  }
}
