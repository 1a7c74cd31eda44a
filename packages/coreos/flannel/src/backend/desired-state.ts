// The kernel state that a backend needs, in the syntax of `ip` and `bridge`. Does no I/O.

/**
 * The protocol number that marks flanneld's routes. Other programs use other numbers (rtnetlink(7),
 * rtm_protocol).
 */
export const routeProtocol = 168;

/** The alias that marks flanneld's devices. */
export const deviceAlias = 'corral-flanneld';

export type Device = {
  readonly name: string;
  readonly mac: string;
  readonly mtu: number;
  readonly vni: number;
  readonly port: number;
  /** The source address of tunneled packets. `parent` is the interface that has this address. */
  readonly local: string;
  readonly parent: string;
};

export type DesiredState = {
  readonly device?: Device | undefined;
  /**
   * Routes, addresses, neighbors and forwarding entries, such as
   * `route 10.1.2.0/24 via 10.0.0.2 dev eth0`. The first word names the kernel table, and the
   * second is the entry's unique key. An entry becomes a command when `replace` or `del` is
   * inserted after the first word.
   */
  readonly entries: readonly string[];
};

/**
 * Returns the shell command that removes the routes and neighbors that flanneld leaves in the
 * kernel. The command keeps the device, because other nodes know its MAC address.
 */
export function cleanupCommand(device: Device | undefined): string {
  const routes = `ip route flush proto ${routeProtocol}`;
  return device === undefined
    ? routes
    : `${routes}; ip neigh flush dev ${device.name} nud permanent`;
}

export const emptyState: DesiredState = { entries: [] };
