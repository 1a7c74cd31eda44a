// Converts DigitalOcean metadata, which lists the addresses of each network card and identifies the
// card by its MAC address.
import { isIPv6 } from 'node:net';
import { fields } from '@corral/kit/schema';
import * as v from 'valibot';
import { netmaskToPrefixLength, invalidMacMessage, parseAddress, parseMac } from './addresses.js';
import {
  defaultRouteIpv4,
  defaultRouteIpv6,
  netconfError,
  buildNetworkdConfig,
} from './interfaces.js';
import type { NetworkInterface, NetworkdConfig, Route } from './interfaces.js';
import { parseMetadata, zeroed } from './json.js';

type Card = v.InferOutput<ReturnType<typeof cardSchema>>;
type AddressBlock = NonNullable<Card['ipv4']>;

export function convertDigitalocean(network: unknown): NetworkdConfig {
  const cards = zeroed.list(cardSchema());
  const schema = zeroed.object({
    dns: zeroed.object({ nameservers: zeroed.list(zeroed.text()) }),
    interfaces: zeroed.object({ public: cards, private: cards }),
  });
  const { dns, interfaces } = parseMetadata(schema, network);
  const nameservers = dns.nameservers.map((server) =>
    requireAddress(server, 'nameserver IP address'),
  );
  return buildNetworkdConfig([
    ...interfaces.public.map((card) => toInterface(card, { nameservers, hasRoutes: true })),
    ...interfaces.private.map((card) => toInterface(card, { nameservers: [], hasRoutes: false })),
  ]);
}

function cardSchema() {
  const text = zeroed.text();
  const block = v.nullish(
    fields({ ip_address: text, netmask: text, gateway: text, cidr: zeroed.integer() }),
  );
  return zeroed.object({ mac: text, ipv4: block, ipv6: block, anchor_ipv4: block });
}

function toInterface(
  { mac: macText, ipv4, ipv6, anchor_ipv4: anchor }: Card,
  { nameservers, hasRoutes }: { nameservers: readonly string[]; hasRoutes: boolean },
): NetworkInterface {
  const addresses: string[] = [];
  const routes: Route[] = [];
  if (ipv4) {
    addresses.push(parseIpv4Cidr(ipv4, 'IPv4'));
    if (hasRoutes)
      routes.push({ destination: defaultRouteIpv4, gateway: parseGateway(ipv4, 'IPv4') });
  }
  if (ipv6) {
    addresses.push(parseIpv6Cidr(ipv6));
    if (hasRoutes)
      routes.push({ destination: defaultRouteIpv6, gateway: parseGateway(ipv6, 'IPv6') });
  }
  if (anchor) {
    addresses.push(parseIpv4Cidr(anchor, 'anchor IPv4'));
    // The original coreos-cloudinit writes the gateway "<nil>" for this route. systemd-networkd
    // ignores that value, so omit the gateway.
    if (hasRoutes) routes.push({ destination: defaultRouteIpv4, gateway: undefined });
  }
  const mac = parseMac(macText);
  if (mac === undefined) throw netconfError(invalidMacMessage(macText));
  const settings = { kind: 'static', nameservers, addresses, routes } as const;
  return { name: '', mac, settings, depth: 0, upperDevices: [] };
}

function parseIpv4Cidr({ ip_address: text, netmask: mask }: AddressBlock, label: string): string {
  const address = requireAddress(text, `${label} address`);
  const prefixLength = netmaskToPrefixLength(mask, address);
  if (prefixLength === undefined) throw parseError(mask, `${label} mask`);
  return `${address}/${prefixLength}`;
}

function parseIpv6Cidr({ ip_address: text, cidr: prefixLength }: AddressBlock): string {
  const address = requireAddress(text, 'IPv6 address');
  if (!isIPv6(address)) throw parseError(text, 'IPv6 address');
  if (prefixLength < 0 || prefixLength > 128)
    throw parseError(String(prefixLength), 'length of an IPv6 prefix');
  return `${address}/${prefixLength}`;
}

function parseGateway({ gateway }: AddressBlock, family: string): string {
  return requireAddress(gateway, `${family} gateway`);
}

function requireAddress(text: string, label: string): string {
  const address = parseAddress(text);
  if (address === undefined) throw parseError(text, label);
  return address;
}

function parseError(text: string, label: string): Error {
  return netconfError(`could not parse ${JSON.stringify(text)} as ${label}`);
}
