// Selects the interface through which a node reaches the others, and the public address that they
// use (flannel 0.6, network/manager.go).
import { readFileSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { defaultInterface, errorMessage } from '@corral/kit';
import type { ExternalInterface } from '../backend/backend.js';
import { FlannelError } from '../errors.js';
import { parseSubnet } from '../subnet.js';

type Interfaces = ReturnType<typeof networkInterfaces>;

type InterfaceSettings = {
  /** Comma-separated interface names or addresses. The first one that exists is used. */
  readonly iface: string;
  /** A pattern for an interface name or address, used if nothing in `iface` exists. */
  readonly ifaceRegex?: string;
  readonly publicIp: string;
};

/**
 * Selects the interface by `iface`, then by `ifaceRegex`, or by the default route if both are
 * empty. Throws `FlannelError` E_FLANNELD_CONFIG if no usable interface is found.
 */
export function findExternalInterface(
  { iface, ifaceRegex = '', publicIp }: InterfaceSettings,
  machine: { readonly interfaces?: Interfaces; readonly routes?: string } = {},
): ExternalInterface {
  const interfaces = machine.interfaces ?? networkInterfaces();
  const candidates = iface.split(',').filter((candidate) => candidate !== '');
  const match =
    findFirstExisting(candidates, interfaces) ??
    (ifaceRegex === '' ? undefined : findByPattern(ifaceRegex, interfaces)) ??
    (candidates.length === 0
      ? findByDefaultRoute(machine.routes)
      : throwInterfacesNotFound(candidates));
  const address = match.address ?? ipv4Addresses(interfaces[match.name])[0];
  checkPublicIp(publicIp);
  if (address === undefined) {
    throw configError(`failed to find IPv4 address for interface ${match.name}`);
  }
  const { cidr } = interfaces[match.name]?.find((info) => info.address === address) ?? {};
  return {
    publicIp: publicIp || address,
    iface: match.name,
    address,
    mtu: readMtu(match.name),
    network: parseSubnet(cidr ?? ''),
  };
}

/** Throws like `findExternalInterface`, but only for syntax errors. No I/O. */
export function checkInterfaceSettings({
  ifaceRegex = '',
  publicIp,
}: Omit<InterfaceSettings, 'iface'>): void {
  compilePattern(ifaceRegex);
  checkPublicIp(publicIp);
}

function checkPublicIp(publicIp: string): void {
  if (publicIp !== '' && !isIPv4(publicIp))
    throw configError(`invalid public IP address: ${publicIp}`);
}

type InterfaceMatch = { readonly name: string; readonly address?: string };

function findFirstExisting(
  candidates: readonly string[],
  interfaces: Interfaces,
): InterfaceMatch | undefined {
  const entries = Object.entries(interfaces);
  for (const candidate of candidates) {
    if (interfaces[candidate] !== undefined) return { name: candidate };
    const [name] =
      entries.find(([, addresses]) => ipv4Addresses(addresses).includes(candidate)) ?? [];
    if (name !== undefined) return { name, address: candidate };
  }
  return undefined;
}

function findByPattern(text: string, interfaces: Interfaces): InterfaceMatch {
  const pattern = compilePattern(text);
  for (const [name, addresses] of Object.entries(interfaces)) {
    const address = ipv4Addresses(addresses).find((candidate) => pattern.test(candidate));
    if (address !== undefined) return { name, address };
    if (pattern.test(name)) return { name };
  }
  const names = Object.keys(interfaces).join(', ');
  throw configError(
    `Could not match pattern ${text} to any of the available network interfaces (${names})`,
  );
}

function compilePattern(text: string): RegExp {
  try {
    return new RegExp(text);
  } catch (error) {
    throw configError(`--iface-regex is not a valid regular expression: ${errorMessage(error)}`);
  }
}

function findByDefaultRoute(routes: string | undefined): InterfaceMatch {
  const name = defaultInterface(routes);
  if (name !== undefined) return { name };
  throw configError('failed to get default interface: Unable to find default route');
}

function throwInterfacesNotFound(candidates: readonly string[]): never {
  const reasons = candidates.map((candidate) => {
    const reason = 'route ip+net: no such network interface';
    return `error looking up interface ${candidate}: ${isIPv4(candidate) ? 'No interface with given IP found' : reason}`;
  });
  throw configError(reasons.join('; '));
}

function ipv4Addresses(addresses: Interfaces[string] = []): readonly string[] {
  return addresses.filter(({ family }) => family === 'IPv4').map(({ address }) => address);
}

function readMtu(name: string): number {
  try {
    return Number(readFileSync(`/sys/class/net/${name}/mtu`, 'utf8'));
  } catch {
    // Fall back to Ethernet's MTU.
    return 1_500;
  }
}

function configError(reason: string): FlannelError {
  return new FlannelError('E_FLANNELD_CONFIG', `Failed to create NetworkManager: ${reason}`);
}
