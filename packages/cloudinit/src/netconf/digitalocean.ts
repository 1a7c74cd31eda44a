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
  const nameservers = servers.map((server) => requireAddress(server, 'nameserver IP address'));
  const cards = mappingAt(metadata, 'interfaces');
  return networkFiles([
    ...mappingsAt(cards, 'public').map((card) =>
      toInterface(card, { nameservers, hasRoutes: true }),
    ),
    ...mappingsAt(cards, 'private').map((card) =>
      toInterface(card, { nameservers: [], hasRoutes: false }),
    ),
  ]);
}

function toInterface(
  card: Place,
  { nameservers, hasRoutes }: { nameservers: readonly string[]; hasRoutes: boolean },
): Interface {
  const addresses: string[] = [];
  const routes: Route[] = [];
  const ipv4 = optionalAt(card, 'ipv4');
  if (ipv4 !== undefined) {
    addresses.push(parseIpv4Cidr(ipv4, 'IPv4'));
    if (hasRoutes) routes.push({ destination: defaultIpv4, gateway: parseGateway(ipv4, 'IPv4') });
  }
  const ipv6 = optionalAt(card, 'ipv6');
  if (ipv6 !== undefined) {
    addresses.push(parseIpv6Cidr(ipv6));
    if (hasRoutes) routes.push({ destination: defaultIpv6, gateway: parseGateway(ipv6, 'IPv6') });
  }
  const anchor = optionalAt(card, 'anchor_ipv4');
  if (anchor !== undefined) {
    addresses.push(parseIpv4Cidr(anchor, 'anchor IPv4'));
    // The original writes the gateway "<nil>" for this route, which systemd-networkd ignores.
    if (hasRoutes) routes.push({ destination: defaultIpv4, gateway: undefined });
  }
  const macText = textAt(card, 'mac');
  const mac = parseMac(macText);
  if (mac === undefined) throw failed(noMac(macText));
  const settings = { kind: 'static', nameservers, addresses, routes } as const;
  return { name: '', mac, settings, depth: 0, above: [] };
}

function parseIpv4Cidr(json: Place, label: string): string {
  const address = requireAddress(textAt(json, 'ip_address'), `${label} address`);
  const mask = textAt(json, 'netmask');
  const prefixLength = maskLength(mask, address);
  if (prefixLength === undefined) throw parseError(mask, `${label} mask`);
  return `${address}/${prefixLength}`;
}

function parseIpv6Cidr(json: Place): string {
  const text = textAt(json, 'ip_address');
  const address = requireAddress(text, 'IPv6 address');
  if (!isIPv6(address)) throw parseError(text, 'IPv6 address');
  const prefixLength = numberAt(json, 'cidr');
  if (prefixLength < 0 || prefixLength > 128)
    throw parseError(String(prefixLength), 'length of an IPv6 prefix');
  return `${address}/${prefixLength}`;
}

function parseGateway(json: Place, family: string): string {
  return requireAddress(textAt(json, 'gateway'), `${family} gateway`);
}

function requireAddress(text: string, label: string): string {
  const address = parseAddress(text);
  if (address === undefined) throw parseError(text, label);
  return address;
}

function parseError(text: string, label: string): Error {
  return failed(`could not parse ${JSON.stringify(text)} as ${label}`);
}
