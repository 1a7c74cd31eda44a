// Converts VMware guestinfo keys. Interfaces, addresses and routes are numbered from 0, and each
// list ends at the first gap.
import * as v from 'valibot';
import { invalidMacMessage, parseAddress, parseCidr, parseMac } from './addresses.js';
import { netconfError, buildNetworkdConfig } from './interfaces.js';
import type { NetworkInterface, NetworkdConfig, Route, AddressSettings } from './interfaces.js';
import { parseMetadata, zeroed } from './json.js';

/** Returns the value of a guestinfo key, or undefined if it is not set. */
type KeyLookup = (key: string) => string | undefined;

export function convertVmware(network: unknown): NetworkdConfig {
  const keys = parseMetadata(v.nullish(v.record(v.string(), zeroed.text()), {}), network);
  const lookUp: KeyLookup = (key) => keys[key];
  const nameservers = collectUntilGap((i) => lookUp(`dns.server.${i}`)).map((server) => {
    const address = parseAddress(server);
    if (address === undefined) throw invalidValueError('nameserver', server);
    return address;
  });
  const domains = collectUntilGap((i) => lookUp(`dns.domain.${i}`));
  return buildNetworkdConfig(
    collectUntilGap((i) =>
      readInterface((key) => lookUp(`interface.${i}.${key}`), { nameservers, domains }),
    ),
  );
}

function readInterface(
  lookUp: KeyLookup,
  dns: { readonly nameservers: readonly string[]; readonly domains: readonly string[] },
): NetworkInterface | undefined {
  const dhcp = lookUp('dhcp') ?? 'no';
  if (dhcp !== 'yes' && dhcp !== 'no') throw invalidValueError('DHCP option', dhcp);
  const addresses = collectUntilGap((i) => lookUp(`ip.${i}.address`)).map((text) => {
    const cidr = parseCidr(text);
    if (cidr === undefined) throw invalidValueError('address', text);
    return cidr.address;
  });
  const routes = collectUntilGap((i) => readRoute((key) => lookUp(`route.${i}.${key}`)));
  const macText = lookUp('mac');
  const mac = macText === undefined ? undefined : parseMac(macText);
  if (macText !== undefined && mac === undefined) {
    throw netconfError(`error while parsing MAC address: ${invalidMacMessage(macText)}`);
  }
  const isStatic = addresses.length > 0 || routes.length > 0;
  if (!isStatic && dhcp === 'no') return undefined;
  const settings: AddressSettings = isStatic
    ? { kind: 'static', ...dns, addresses, routes }
    : { kind: 'dhcp' };
  return { name: lookUp('name') ?? '', mac, settings, depth: 0, upperDevices: [] };
}

function readRoute(lookUp: KeyLookup): Route | undefined {
  const gatewayText = lookUp('gateway');
  const destinationText = lookUp('destination');
  if (gatewayText === undefined && destinationText === undefined) return undefined;
  if (destinationText === undefined) throw netconfError('missing destination key');
  if (gatewayText === undefined) throw netconfError('missing gateway key');
  const gateway = parseAddress(gatewayText);
  if (gateway === undefined) throw invalidValueError('gateway', gatewayText);
  const destination = parseCidr(destinationText);
  if (destination === undefined) throw netconfError(`invalid CIDR address: ${destinationText}`);
  return { destination: destination.network, gateway };
}

function collectUntilGap<T>(getItem: (index: number) => T | undefined): T[] {
  const items: T[] = [];
  for (let next = getItem(0); next !== undefined; next = getItem(items.length)) items.push(next);
  return items;
}

function invalidValueError(label: string, text: string): Error {
  return netconfError(`invalid ${label}: ${JSON.stringify(text)}`);
}
