// The vxlan backend, which tunnels packets to other nodes over UDP. The entries of its device map
// each subnet to a node. They never expire, so traffic continues while flanneld is down (flannel
// 0.28, backend/vxlan).
import { FlannelError } from '../errors.js';
import type { LeaseHolder, Lease } from '../lease.js';
import type { NetworkConfig } from '../network-config.js';
import { contains, formatAddress, formatSubnet, parseAddress } from '../subnet.js';
import type { Backend, ExternalInterface } from './backend.js';
import { addressEntry, forwardingEntry, neighborEntry, routeEntry } from './kernel-state.js';
import type { Device } from './desired-state.js';

/** The combined size of the Ethernet, IPv4, UDP and VXLAN headers. */
const overheadBytes = 50;

/**
 * `existingDevices` are the kernel's current vxlan devices. Throws `FlannelError` E_NETWORK_CONFIG
 * for invalid backend options.
 */
export function createVxlanBackend(
  config: Pick<NetworkConfig, 'backendOptions'>,
  external: ExternalInterface,
  existingDevices: readonly Pick<Device, 'name' | 'mac'>[] = [],
): Backend {
  const vni = readNumberOption(config, 'VNI', 2 ** 24 - 1) ?? 1;
  const name = `flannel.${vni}`;
  const existing = existingDevices.find((candidate) => candidate.name === name);
  const device: Device = {
    name,
    mac: chooseMac(external.publicIp, existing?.mac),
    mtu: external.mtu - overheadBytes,
    vni,
    // The default is Linux's original VXLAN port, as in flannel, and not the later standard port 4789.
    port: readNumberOption(config, 'Port', 65_535) || 8_472,
    local: external.address,
    parent: external.iface,
  };
  const isDirect = readBooleanOption(config, 'DirectRouting');
  const isDirectlyRoutable = ({ holder }: Lease): boolean => {
    const address = parseAddress(holder?.publicIp ?? '');
    return isDirect && address !== undefined && external.network !== undefined
      ? contains(external.network, address)
      : false;
  };
  return {
    info: { type: 'vxlan', data: { VtepMAC: device.mac } },
    mtu: device.mtu,
    device,
    desiredState: (localSubnet, otherLeases) => ({
      device,
      entries: [
        addressEntry(`${formatAddress(localSubnet.first)}/32`, device.name),
        ...otherLeases.flatMap((lease) =>
          isDirectlyRoutable(lease)
            ? [routeEntry(formatSubnet(lease.subnet), lease.holder?.publicIp ?? '', external.iface)]
            : tunnelEntries(lease, device.name),
        ),
      ],
    }),
  };
}

function tunnelEntries({ subnet, holder }: Lease, device: string): readonly string[] {
  const mac = holder && readVtepMac(holder);
  if (mac === undefined) return [];
  const gateway = formatAddress(subnet.first);
  return [
    neighborEntry(gateway, mac, device),
    forwardingEntry(mac, holder?.publicIp ?? '', device),
    routeEntry(formatSubnet(subnet), gateway, device, true),
  ];
}

/**
 * Returns the MAC address of the holder's vxlan device, or undefined if it is missing or malformed.
 * It is validated because anyone can write to a lease.
 */
function readVtepMac({ backend }: LeaseHolder): string | undefined {
  const { VtepMAC: mac } = (backend?.data ?? {}) as { readonly VtepMAC?: unknown };
  const isMac = typeof mac === 'string' && /^([\da-f]{2}:){5}[\da-f]{2}$/i.test(mac);
  return isMac ? mac.toLowerCase() : undefined;
}

const generatedMacPrefix = '0e:f1:';

/**
 * Chooses the device's MAC address. Normally it is derived from the public IP, which makes it
 * unique and stable across restarts. But if another flanneld implementation created the device, its
 * MAC is kept, because flannel 0.6 on other nodes would keep sending to it for up to a minute.
 */
function chooseMac(publicIp: string, existingMac: string | undefined): string {
  // Do not keep a generated MAC. It encodes the node's previous address, which another node may
  // have by now.
  if (existingMac !== undefined && !existingMac.startsWith(generatedMacPrefix)) return existingMac;
  const bytes = publicIp.split('.').map((octet) => Number(octet).toString(16).padStart(2, '0'));
  return `${generatedMacPrefix}${bytes.join(':')}`;
}

function readBooleanOption(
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

function readNumberOption(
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
