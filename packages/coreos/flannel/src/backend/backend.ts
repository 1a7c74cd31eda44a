// The interface that backends implement. A backend carries packets between nodes, and is a pure
// function from leases to the desired kernel state.
import type { BackendInfo, Lease } from '../lease.js';
import type { Subnet } from '../subnet.js';
import type { Device, DesiredState } from './desired-state.js';

/** The interface and addresses through which other nodes reach this one. */
export type ExternalInterface = {
  readonly publicIp: string;
  /** The name of the network interface. `address` and `mtu` belong to this interface. */
  readonly iface: string;
  readonly address: string;
  readonly mtu: number;
  /** The local network of `address`, whose machines are reachable without a router. */
  readonly network?: Subnet | undefined;
};

export type Backend = {
  /** The backend data to publish in the lease. Undefined for alloc, which forwards no packets. */
  readonly info: BackendInfo | undefined;
  /** The MTU for containers. */
  readonly mtu: number;
  readonly device?: Device;
  /**
   * Computes the kernel state that this node needs. `otherLeases` are the leases of the other nodes
   * that use this backend.
   */
  readonly desiredState: (localSubnet: Subnet, otherLeases: readonly Lease[]) => DesiredState;
};
