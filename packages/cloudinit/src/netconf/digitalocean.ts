// Converts DigitalOcean metadata, which lists the addresses of each network card and identifies the
// card by its MAC address.
import { isIPv6 } from 'node:net';
import { netmaskToPrefixLength, invalidMacMessage, parseAddress, parseMac } from './addresses.js';
import {
  defaultRouteIpv4,
  defaultRouteIpv6,
  netconfError,
  buildNetworkdConfig,
} from './interfaces.js';
import type { NetworkInterface, NetworkdConfig, Route } from './interfaces.js';
import {
  toRootObject,
  getObject,
  getObjects,
  getInteger,
  getOptionalObject,
  getString,
  getStrings,
} from './json.js';
import type { JsonObject } from './json.js';

export function convertDigitalocean(network: unknown): NetworkdConfig {
  const metadata = toRootObject(network);
  const servers = getStrings(getObject(metadata, 'dns'), 'nameservers');
  const nameservers = servers.map((server) => requireAddress(server, 'nameserver IP address'));
  const cards = getObject(metadata, 'interfaces');
  return buildNetworkdConfig([
    ...getObjects(cards, 'public').map((card) =>
      toInterface(card, { nameservers, hasRoutes: true }),
    ),
    ...getObjects(cards, 'private').map((card) =>
      toInterface(card, { nameservers: [], hasRoutes: false }),
    ),
  ]);
}

function toInterface(
  card: JsonObject,
  { nameservers, hasRoutes }: { nameservers: readonly string[]; hasRoutes: boolean },
): NetworkInterface {
  const addresses: string[] = [];
  const routes: Route[] = [];
  const ipv4 = getOptionalObject(card, 'ipv4');
  if (ipv4 !== undefined) {
    addresses.push(parseIpv4Cidr(ipv4, 'IPv4'));
    if (hasRoutes)
      routes.push({ destination: defaultRouteIpv4, gateway: parseGateway(ipv4, 'IPv4') });
  }
  const ipv6 = getOptionalObject(card, 'ipv6');
  if (ipv6 !== undefined) {
    addresses.push(parseIpv6Cidr(ipv6));
    if (hasRoutes)
      routes.push({ destination: defaultRouteIpv6, gateway: parseGateway(ipv6, 'IPv6') });
  }
  const anchor = getOptionalObject(card, 'anchor_ipv4');
  if (anchor !== undefined) {
    addresses.push(parseIpv4Cidr(anchor, 'anchor IPv4'));
    // The original coreos-cloudinit writes the gateway "<nil>" for this route. systemd-networkd
    // ignores that value, so omit the gateway.
    if (hasRoutes) routes.push({ destination: defaultRouteIpv4, gateway: undefined });
  }
  const macText = getString(card, 'mac');
  const mac = parseMac(macText);
  if (mac === undefined) throw netconfError(invalidMacMessage(macText));
  const settings = { kind: 'static', nameservers, addresses, routes } as const;
  return { name: '', mac, settings, depth: 0, upperDevices: [] };
}

function parseIpv4Cidr(json: JsonObject, label: string): string {
  const address = requireAddress(getString(json, 'ip_address'), `${label} address`);
  const mask = getString(json, 'netmask');
  const prefixLength = netmaskToPrefixLength(mask, address);
  if (prefixLength === undefined) throw parseError(mask, `${label} mask`);
  return `${address}/${prefixLength}`;
}

function parseIpv6Cidr(json: JsonObject): string {
  const text = getString(json, 'ip_address');
  const address = requireAddress(text, 'IPv6 address');
  if (!isIPv6(address)) throw parseError(text, 'IPv6 address');
  const prefixLength = getInteger(json, 'cidr');
  if (prefixLength < 0 || prefixLength > 128)
    throw parseError(String(prefixLength), 'length of an IPv6 prefix');
  return `${address}/${prefixLength}`;
}

function parseGateway(json: JsonObject, family: string): string {
  return requireAddress(getString(json, 'gateway'), `${family} gateway`);
}

function requireAddress(text: string, label: string): string {
  const address = parseAddress(text);
  if (address === undefined) throw parseError(text, label);
  return address;
}

function parseError(text: string, label: string): Error {
  return netconfError(`could not parse ${JSON.stringify(text)} as ${label}`);
}
