// Lists the IPv4 ranges that the host reaches through an interface or a specific route. A cluster's
// network would hide the addresses that it shares with such a range.
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { endianness, networkInterfaces } from 'node:os';
import { promisify } from 'node:util';
import { parseAddress, parseSubnet } from '@corral/flannel/subnet';
import type { Subnet } from '@corral/flannel/subnet';

export type HostNetwork = {
  readonly range: Subnet;
  readonly device: string;
  /** The host's own address in the range. Undefined if the range comes from a route, and not from an interface. */
  readonly address?: number | undefined;
};

/**
 * Routes with a shorter prefix are ignored, like the default route. A VPN that takes all traffic overrides
 * the default route with a few such wide routes, for example 0.0.0.0/1.
 */
const specificPrefixLengthMin = 8;

export async function listHostNetworks(): Promise<readonly HostNetwork[]> {
  const interfaces = Object.entries(networkInterfaces()).flatMap(([device, addresses = []]) =>
    addresses.flatMap(({ cidr, address }) => {
      const range = parseSubnet(cidr ?? '');
      return range === undefined ? [] : [{ range, device, address: parseAddress(address) }];
    }),
  );
  // Ignore a failure to read the routes. A sandbox may hide them, and that must not prevent a boot.
  return [...interfaces, ...(await readRoutes().catch(() => []))];
}

/** Parses the output of `ip route`, except for the routes that lead to no other host. */
export function parseIpRoutes(text: string): readonly HostNetwork[] {
  // Do not split before an indented line, because such lines hold the next hops of a multipath route.
  return text.split(/\n(?!\s)/).flatMap((line) => {
    const [, address, length = 32, device = ''] =
      /^([\d.]+)(?:\/(\d+))?\s.*?\bdev (\S+)/s.exec(line) ?? [];
    return toSpecificRoute(`${address}/${length}`, device);
  });
}

/** Parses /proc/net/route, whose addresses are hexadecimal numbers in the host's byte order. */
export function parseProcRoutes(text: string): readonly HostNetwork[] {
  return text.split('\n').flatMap((line) => {
    const [device = '', destination = '', ...columns] = line.split(/\s+/);
    const bytes = [...Buffer.from(destination, 'hex')];
    const address = (endianness() === 'LE' ? bytes.toReversed() : bytes).join('.');
    const maskBits = Number.parseInt(columns[5] ?? '0', 16).toString(2);
    return toSpecificRoute(`${address}/${maskBits.replaceAll('0', '').length}`, device);
  });
}

/** Parses the output of macOS's `netstat -rn`, which abbreviates 10.0.0.0/8 to `10`. */
export function parseNetstatRoutes(text: string): readonly HostNetwork[] {
  return text.split('\n').flatMap((line) => {
    const [destination = '', , , device = ''] = line.split(/\s+/);
    const [address = '', length] = destination.split('/');
    const octets = address.split('.');
    const fullAddress = [...octets, 0, 0, 0].slice(0, 4).join('.');
    return toSpecificRoute(`${fullAddress}/${length ?? 8 * octets.length}`, device);
  });
}

async function readRoutes(): Promise<readonly HostNetwork[]> {
  const run = async (file: string, ...args: readonly string[]): Promise<string> =>
    (await promisify(execFile)(file, args, { timeout: 2_000 })).stdout;
  if (process.platform !== 'linux')
    return parseNetstatRoutes(await run('/usr/sbin/netstat', '-rn', '-f', 'inet'));
  // Prefer `ip route`, because /proc/net/route shows only the main routing table, and some VPNs have their own.
  return run('ip', '-4', 'route', 'show', 'table', 'all').then(parseIpRoutes, async () =>
    parseProcRoutes(await readFile('/proc/net/route', 'utf8')),
  );
}

function toSpecificRoute(cidr: string, device: string): readonly HostNetwork[] {
  const range = parseSubnet(cidr);
  return range === undefined || range.length < specificPrefixLengthMin ? [] : [{ range, device }];
}
