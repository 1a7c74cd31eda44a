// vxlan: packets to other nodes travel inside UDP, through a device whose entries name the node of each subnet. None of
// them expires, so traffic goes on while flanneld is down. (flannel 0.28, backend/vxlan)
import { FlannelError } from '../errors.js';
import type { Holder, Lease } from '../lease.js';
import type { NetworkConfig } from '../network-config.js';
import { contains, formatAddress, formatSubnet, parseAddress } from '../subnet.js';
import type { Backend, Reach } from './backend.js';
import { addressEntry, forwardingEntry, neighbourEntry, routeEntry } from './present.js';
import type { Device } from './wiring.js';

/** The headers of Ethernet, IPv4, UDP and VXLAN. */
const overhead = 50;

/**
 * `existingDevices` are the devices that the kernel has. Throws FlannelError E_NETWORK_CONFIG for options of the network that
 * are none.
 */
export function vxlan(
  config: Pick<NetworkConfig, 'backendOptions'>,
  reach: Reach,
  present: readonly Pick<Device, 'name' | 'mac'>[] = [],
): Backend {
  const vni = numberOf(config, 'VNI', 2 ** 24 - 1) ?? 1;
  const name = `flannel.${vni}`;
  const known = present.find((one) => one.name === name);
  const device: Device = {
    name,
    mac: macOf(reach.publicIp, known?.mac),
    mtu: reach.mtu - overhead,
    vni,
    // The port of Linux before the standard had one, which flannel uses.
    port: numberOf(config, 'Port', 65_535) || 8_472,
    local: reach.address,
    parent: reach.iface,
  };
  const isDirect = switchOf(config, 'DirectRouting');
  const isNear = ({ holder }: Lease): boolean => {
    const address = parseAddress(holder?.publicIp ?? '');
    return isDirect && address !== undefined && reach.network !== undefined
      ? contains(reach.network, address)
      : false;
  };
  return {
    note: { type: 'vxlan', data: { VtepMAC: device.mac } },
    mtu: device.mtu,
    device,
    wiring: (own, others) => ({
      device,
      entries: [
        addressEntry(`${formatAddress(own.first)}/32`, device.name),
        ...others.flatMap((lease) =>
          isNear(lease)
            ? [routeEntry(formatSubnet(lease.subnet), lease.holder?.publicIp ?? '', reach.iface)]
            : entriesFor(lease, device.name),
        ),
      ],
    }),
  };
}

function entriesFor({ subnet, holder }: Lease, device: string): readonly string[] {
  const mac = holder && tunnelMacOf(holder);
  if (mac === undefined) return [];
  const gateway = formatAddress(subnet.first);
  return [
    neighbourEntry(gateway, mac, device),
    forwardingEntry(mac, holder?.publicIp ?? '', device),
    routeEntry(formatSubnet(subnet), gateway, device, true),
  ];
}

/** Undefined where it is no address: leases are what anybody has written. */
function tunnelMacOf({ backend }: Holder): string | undefined {
  const { VtepMAC: mac } = (backend?.data ?? {}) as { readonly VtepMAC?: unknown };
  const isMac = typeof mac === 'string' && /^([\da-f]{2}:){5}[\da-f]{2}$/i.test(mac);
  return isMac ? mac.toLowerCase() : undefined;
}

const ownPrefix = '0e:f1:';

/**
 * That of the device which another flanneld has made: flannel 0.6 on other nodes sends to it for up to a minute after a
 * change. Else one that is the same after each start, and another one for each node of a network.
 */
function macOf(publicIp: string, known: string | undefined): string {
  // One of ours says which address the node had, which another node may have by now.
  if (known !== undefined && !known.startsWith(ownPrefix)) return known;
  const bytes = publicIp.split('.').map((part) => Number(part).toString(16).padStart(2, '0'));
  return `${ownPrefix}${bytes.join(':')}`;
}

function switchOf(
  { backendOptions }: Pick<NetworkConfig, 'backendOptions'>,
  name: 'DirectRouting',
): boolean {
  const value = backendOptions.get(name.toLowerCase()) ?? false;
  if (typeof value === 'boolean') return value;
  throw new FlannelError(
    'E_NETWORK_CONFIG',
    `Backend.${name} is ${JSON.stringify(value)}, but must be true or false`,
  );
}

function numberOf(
  { backendOptions }: Pick<NetworkConfig, 'backendOptions'>,
  name: 'VNI' | 'Port',
  max: number,
): number | undefined {
  const value = backendOptions.get(name.toLowerCase());
  if (value === undefined) return undefined;
  if (typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= max)
    return value;
  throw new FlannelError(
    'E_NETWORK_CONFIG',
    `Backend.${name} is ${JSON.stringify(value)}, but must be a number from 0 to ${max}`,
  );
}
