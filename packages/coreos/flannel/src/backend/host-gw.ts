// The host-gw backend. For every other node, it adds a route to that node's subnet with the node as
// the gateway (flannel 0.6, backend/hostgw).
import { FlannelError } from '../errors.js';
import { formatSubnet } from '../subnet.js';
import type { Backend, ExternalInterface } from './backend.js';
import { routeEntry } from './kernel-state.js';

/** Throws `FlannelError` E_BACKEND if other nodes cannot use this node as a gateway. */
export function createHostGwBackend({ publicIp, address, iface, mtu }: ExternalInterface): Backend {
  if (publicIp !== address) {
    throw new FlannelError(
      'E_BACKEND',
      `your PublicIP differs from interface IP, meaning that probably you're on a NAT, which is not supported by host-gw backend ` +
        `(${publicIp}, and ${address} on ${iface}). Remove --public-ip, or use "Backend":{"Type":"vxlan"}`,
    );
  }
  return {
    info: { type: 'host-gw' },
    mtu,
    desiredState: (_localSubnet, otherLeases) => ({
      entries: otherLeases.flatMap(({ subnet, holder }) =>
        holder === undefined ? [] : [routeEntry(formatSubnet(subnet), holder.publicIp, iface)],
      ),
    }),
  };
}
