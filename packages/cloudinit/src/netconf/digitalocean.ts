// Converts DigitalOcean metadata, which lists the addresses of each network card and identifies the
// card by its MAC address.
import { isIPv6 } from 'node:net';
import { maskLength, noMac, parseAddress, parseMac } from './addresses.js';
import { defaultIpv4, defaultIpv6, failed, networkFiles } from './interfaces.js';
import type { Interface, NetworkFiles, Route } from './interfaces.js';
import {
  documentOf,
  mappingAt,
  mappingsAt,
  numberAt,
  optionalAt,
  textAt,
  textsAt,
} from './json.js';
import type { Place } from './json.js';

export function convertDigitalocean(network: unknown): NetworkFiles {
  const metadata = documentOf(network);
  const servers = textsAt(mappingAt(metadata, 'dns'), 'nameservers');
  const nameservers = servers.map((server) => parsed(server, 'nameserver IP address'));
  const cards = mappingAt(metadata, 'interfaces');
  return networkFiles([
    ...mappingsAt(cards, 'public').map((card) =>
      interfaceOf(card, { nameservers, hasRoutes: true }),
    ),
    ...mappingsAt(cards, 'private').map((card) =>
      interfaceOf(card, { nameservers: [], hasRoutes: false }),
    ),
  ]);
}

function interfaceOf(
  card: Place,
  { nameservers, hasRoutes }: { nameservers: readonly string[]; hasRoutes: boolean },
): Interface {
  const addresses: string[] = [];
  const routes: Route[] = [];
  const ipv4 = optionalAt(card, 'ipv4');
  if (ipv4 !== undefined) {
    addresses.push(ipv4Address(ipv4, 'IPv4'));
    if (hasRoutes) routes.push({ destination: defaultIpv4, gateway: gatewayOf(ipv4, 'IPv4') });
  }
  const ipv6 = optionalAt(card, 'ipv6');
  if (ipv6 !== undefined) {
    addresses.push(ipv6Address(ipv6));
    if (hasRoutes) routes.push({ destination: defaultIpv6, gateway: gatewayOf(ipv6, 'IPv6') });
  }
  const anchor = optionalAt(card, 'anchor_ipv4');
  if (anchor !== undefined) {
    addresses.push(ipv4Address(anchor, 'anchor IPv4'));
    // The original writes the gateway "<nil>" for this route, which systemd-networkd ignores.
    if (hasRoutes) routes.push({ destination: defaultIpv4, gateway: undefined });
  }
  const hardware = textAt(card, 'mac');
  const mac = parseMac(hardware);
  if (mac === undefined) throw failed(noMac(hardware));
  const settings = { kind: 'static', nameservers, addresses, routes } as const;
  return { name: '', mac, settings, depth: 0, above: [] };
}

function ipv4Address(place: Place, what: string): string {
  const address = parsed(textAt(place, 'ip_address'), `${what} address`);
  const mask = textAt(place, 'netmask');
  const length = maskLength(mask, address);
  if (length === undefined) throw unparsable(mask, `${what} mask`);
  return `${address}/${length}`;
}

function ipv6Address(place: Place): string {
  const text = textAt(place, 'ip_address');
  const address = parsed(text, 'IPv6 address');
  if (!isIPv6(address)) throw unparsable(text, 'IPv6 address');
  const length = numberAt(place, 'cidr');
  if (length < 0 || length > 128) throw unparsable(String(length), 'length of an IPv6 prefix');
  return `${address}/${length}`;
}

function gatewayOf(place: Place, family: string): string {
  return parsed(textAt(place, 'gateway'), `${family} gateway`);
}

function parsed(text: string, what: string): string {
  const address = parseAddress(text);
  if (address === undefined) throw unparsable(text, what);
  return address;
}

function unparsable(text: string, what: string): Error {
  return failed(`could not parse ${JSON.stringify(text)} as ${what}`);
}
