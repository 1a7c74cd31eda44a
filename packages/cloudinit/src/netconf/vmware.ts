// Converts VMware guestinfo keys. Interfaces, addresses and routes are numbered from 0, and each
// list ends at the first gap.
import { noMac, parseAddress, parseCidr, parseMac } from './addresses.js';
import { failed, networkFiles } from './interfaces.js';
import type { Interface, NetworkFiles, Route, Settings } from './interfaces.js';
import { documentOf, textAt } from './json.js';

/** Returns the value of a guestinfo key, or undefined if it is not set. */
type Values = (key: string) => string | undefined;

export function convertVmware(network: unknown): NetworkFiles {
  const keys = documentOf(network);
  const valueOf: Values = (key) => (Object.hasOwn(keys.value, key) ? textAt(keys, key) : undefined);
  const nameservers = upToGap((i) => valueOf(`dns.server.${i}`)).map((server) => {
    const address = parseAddress(server);
    if (address === undefined) throw invalid('nameserver', server);
    return address;
  });
  const domains = upToGap((i) => valueOf(`dns.domain.${i}`));
  return networkFiles(
    upToGap((i) =>
      interfaceOf((key) => valueOf(`interface.${i}.${key}`), { nameservers, domains }),
    ),
  );
}

function interfaceOf(
  valueOf: Values,
  names: { readonly nameservers: readonly string[]; readonly domains: readonly string[] },
): Interface | undefined {
  const dhcp = valueOf('dhcp') ?? 'no';
  if (dhcp !== 'yes' && dhcp !== 'no') throw invalid('DHCP option', dhcp);
  const addresses = upToGap((i) => valueOf(`ip.${i}.address`)).map((text) => {
    const cidr = parseCidr(text);
    if (cidr === undefined) throw invalid('address', text);
    return cidr.address;
  });
  const routes = upToGap((i) => routeOf((key) => valueOf(`route.${i}.${key}`)));
  const hardware = valueOf('mac');
  const mac = hardware === undefined ? undefined : parseMac(hardware);
  if (hardware !== undefined && mac === undefined) {
    throw failed(`error while parsing MAC address: ${noMac(hardware)}`);
  }
  const isStatic = addresses.length > 0 || routes.length > 0;
  if (!isStatic && dhcp === 'no') return undefined;
  const settings: Settings = isStatic
    ? { kind: 'static', ...names, addresses, routes }
    : { kind: 'dhcp' };
  return { name: valueOf('name') ?? '', mac, settings, depth: 0, above: [] };
}

function routeOf(valueOf: Values): Route | undefined {
  const via = valueOf('gateway');
  const to = valueOf('destination');
  if (via === undefined && to === undefined) return undefined;
  if (to === undefined) throw failed('missing destination key');
  if (via === undefined) throw failed('missing gateway key');
  const gateway = parseAddress(via);
  if (gateway === undefined) throw invalid('gateway', via);
  const destination = parseCidr(to);
  if (destination === undefined) throw failed(`invalid CIDR address: ${to}`);
  return { destination: destination.network, gateway };
}

function upToGap<T>(take: (index: number) => T | undefined): T[] {
  const found: T[] = [];
  for (let next = take(0); next !== undefined; next = take(found.length)) found.push(next);
  return found;
}

function invalid(what: string, text: string): Error {
  return failed(`invalid ${what}: ${JSON.stringify(text)}`);
}
