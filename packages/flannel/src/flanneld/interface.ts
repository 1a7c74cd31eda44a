// Selects the interface through which a node reaches the others, and the public address that they
// use (flannel 0.6, network/manager.go).
import { readFileSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { defaultInterface, errorMessage } from '@corral/kit';
import type { Reach } from '../backend/backend.js';
import { FlannelError } from '../errors.js';
import { parseSubnet } from '../subnet.js';

type Interfaces = ReturnType<typeof networkInterfaces>;

export type ReachSettings = {
  /** Comma-separated interface names or addresses. The first one that exists is used. */
  readonly iface: string;
  /** A pattern for an interface name or address, used if nothing in `iface` exists. */
  readonly ifaceRegex?: string;
  readonly publicIp: string;
};

/** Any setting may be empty. Throws `FlannelError` E_FLANNELD_CONFIG if no usable interface is found. */
export function findReach(
  { iface, ifaceRegex = '', publicIp }: ReachSettings,
  machine: { readonly interfaces?: Interfaces; readonly routes?: string } = {},
): Reach {
  const interfaces = machine.interfaces ?? networkInterfaces();
  const wanted = iface.split(',').filter((word) => word !== '');
  const found =
    firstOf(wanted, interfaces) ??
    (ifaceRegex === '' ? undefined : matching(ifaceRegex, interfaces)) ??
    (wanted.length === 0 ? byDefault(machine.routes) : refuseInterfaces(wanted));
  const address = found.address ?? addressesOf(interfaces[found.name])[0];
  if (publicIp !== '' && !isIPv4(publicIp)) throw refused(`invalid public IP address: ${publicIp}`);
  if (address === undefined) {
    throw refused(`failed to find IPv4 address for interface ${found.name}`);
  }
  const { cidr } = interfaces[found.name]?.find((one) => one.address === address) ?? {};
  return {
    publicIp: publicIp || address,
    iface: found.name,
    address,
    mtu: mtuOf(found.name),
    network: parseSubnet(cidr ?? ''),
  };
}

type Found = { readonly name: string; readonly address?: string };

function firstOf(wanted: readonly string[], interfaces: Interfaces): Found | undefined {
  const all = Object.entries(interfaces);
  for (const word of wanted) {
    if (interfaces[word] !== undefined) return { name: word };
    const [name] = all.find(([, addresses]) => addressesOf(addresses).includes(word)) ?? [];
    if (name !== undefined) return { name, address: word };
  }
  return undefined;
}

function matching(text: string, interfaces: Interfaces): Found {
  const pattern = patternOf(text);
  for (const [name, addresses] of Object.entries(interfaces)) {
    const address = addressesOf(addresses).find((each) => pattern.test(each));
    if (address !== undefined) return { name, address };
    if (pattern.test(name)) return { name };
  }
  const names = Object.keys(interfaces).join(', ');
  throw refused(
    `Could not match pattern ${text} to any of the available network interfaces (${names})`,
  );
}

function patternOf(text: string): RegExp {
  try {
    return new RegExp(text);
  } catch (error) {
    throw refused(`--iface-regex is not a valid regular expression: ${errorMessage(error)}`);
  }
}

function byDefault(routes: string | undefined): Found {
  const name = defaultInterface(routes);
  if (name !== undefined) return { name };
  throw refused('failed to get default interface: Unable to find default route');
}

function refuseInterfaces(wanted: readonly string[]): never {
  const reasons = wanted.map((word) => {
    const why = 'route ip+net: no such network interface';
    return `error looking up interface ${word}: ${isIPv4(word) ? 'No interface with given IP found' : why}`;
  });
  throw refused(reasons.join('; '));
}

function addressesOf(addresses: Interfaces[string] = []): readonly string[] {
  return addresses.filter(({ family }) => family === 'IPv4').map(({ address }) => address);
}

function mtuOf(name: string): number {
  try {
    return Number(readFileSync(`/sys/class/net/${name}/mtu`, 'utf8'));
  } catch {
    // Fall back to Ethernet's MTU.
    return 1_500;
  }
}

function refused(why: string): FlannelError {
  return new FlannelError('E_FLANNELD_CONFIG', `Failed to create NetworkManager: ${why}`);
}
