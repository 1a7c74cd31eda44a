// The vxlan backend, which tunnels packets to other nodes in UDP through a device whose entries map
// each subnet to its node. The entries never expire, so traffic continues while flanneld is down
// (flannel 0.28, backend/vxlan).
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
export function vxlan(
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
    // flannel uses Linux's default port, which predates the standard one.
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

/** Returns undefined unless the lease has a valid MAC address. Anyone can write anything into a lease. */
function readVtepMac({ backend }: LeaseHolder): string | undefined {
  const { VtepMAC: mac } = (backend?.data ?? {}) as { readonly VtepMAC?: unknown };
  const isMac = typeof mac === 'string' && /^([\da-f]{2}:){5}[\da-f]{2}$/i.test(mac);
  return isMac ? mac.toLowerCase() : undefined;
}

const generatedMacPrefix = '0e:f1:';

/**
 * Keeps the MAC of a device that another flanneld created, because flannel 0.6 on other nodes keeps
 * sending to it for up to a minute after a change. Otherwise derives the MAC from the public IP, so
 * it is stable across restarts and unique within the network.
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
