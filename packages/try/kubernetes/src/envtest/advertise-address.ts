// Lets envtest's API server start on a host without a network. By default, the server advertises the address of
// the interface that has the default route, and exits if there is no such interface.
import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { formatFlags, loopbackAdvertiseFlags } from '../control-plane/control-plane.js';
import { getFlagValue } from './flags.js';

export function addAdvertiseAddress(args: readonly string[]): readonly string[] {
  if (getFlagValue(args, 'advertise-address') !== undefined || hasRoutableAddress()) return args;
  return [...args, ...formatFlags(loopbackAdvertiseFlags)];
}

function hasRoutableAddress(): boolean {
  const routedInterfaces = listDefaultRouteInterfaces();
  return Object.entries(networkInterfaces()).some(
    ([name, addresses = []]) =>
      (routedInterfaces?.includes(name) ?? true) &&
      addresses.some(({ internal, address }) => !internal && !/^(169\.254\.|fe80:)/.test(address)),
  );
}

/**
 * Lists the network interfaces that have a default route. Returns undefined if there is no Linux routing table.
 * The API server then accepts any interface.
 */
function listDefaultRouteInterfaces(): readonly string[] | undefined {
  const ipv4 = readRoutes('/proc/net/route');
  const ipv6 = readRoutes('/proc/net/ipv6_route') ?? [];
  const isZero = (address = ''): boolean => /^0+$/.test(address);
  // Like the API server, count only the routes that have a gateway.
  return (
    ipv4 && [
      ...ipv4.flatMap(([name = '', to, gateway]) => (isZero(to) && !isZero(gateway) ? name : [])),
      ...ipv6.flatMap((row) => (isZero(row[0]) && !isZero(row[4]) ? row.slice(9) : [])),
    ]
  );
}

function readRoutes(path: string): readonly (readonly string[])[] | undefined {
  try {
    return readFileSync(path, 'utf8')
      .split('\n')
      .map((line) => line.trim().split(/\s+/));
  } catch {
    return undefined;
  }
}
