// The ways in which packets get from node to node. Each is a pure function from leases to what the kernel needs.
import type { BackendNote, Lease } from '../lease.js';
import type { Subnet } from '../subnet.js';
import type { Device, Wiring } from './wiring.js';

/** How other nodes reach this one. */
export type Reach = {
  readonly publicIp: string;
  /** The interface to other nodes, its address and its MTU. */
  readonly iface: string;
  readonly address: string;
  readonly mtu: number;
  /** The network of that address: its machines need no router between them. */
  readonly network?: Subnet | undefined;
};

export type Backend = {
  /** Undefined for alloc, which moves no packets. */
  readonly note: BackendNote | undefined;
  /** For containers. */
  readonly mtu: number;
  readonly device?: Device;
  /** `otherLeases` are the leases of this backend that other nodes have. */
  readonly wiring: (own: Subnet, others: readonly Lease[]) => Wiring;
};
