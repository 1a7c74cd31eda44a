// Converts Packet metadata. All network cards are joined in one bond, which holds all addresses.
import * as v from 'valibot';
import { netmaskToPrefixLength, parseAddress, parseMac } from './addresses.js';
import {
  defaultRouteIpv4,
  defaultRouteIpv6,
  netconfError,
  buildNetworkdConfig,
} from './interfaces.js';
import type { NetworkInterface, NetworkdConfig, Route } from './interfaces.js';
import { parseMetadata, zeroed } from './json.js';

type AddressBlock = v.InferOutput<ReturnType<typeof blockSchema>>;

const bondName = 'bond0';
const bondOptions = {
  DownDelaySec: '.2',
  LACPTransmitRate: 'fast',
  MIIMonitorSec: '.2',
  Mode: '802.3ad',
  UpDelaySec: '.2',
};
const publicNameservers = ['8.8.8.8', '8.8.4.4'];

export function convertPacket(document: unknown): NetworkdConfig {
  const network = zeroed.object({
    interfaces: zeroed.list(zeroed.object({ name: zeroed.text(), mac: zeroed.text() })),
    dns: v.nullish(v.array(zeroed.text()), publicNameservers),
    addresses: zeroed.list(blockSchema()),
  });
  const {
    interfaces: cards,
    dns,
    addresses: blocks,
  } = parseMetadata(zeroed.object({ network }), document).network;
  const [firstCard] = cards;
  if (firstCard === undefined) throw netconfError('the metadata has no network.interfaces');
  const nameservers = dns.map(requireAddress);
  return buildNetworkdConfig([
    ...cards.map((card, depth): NetworkInterface => ({
      name: card.name,
      settings: { kind: 'static', nameservers, addresses: [], routes: [] },
      depth,
      upperDevices: [{ kind: 'Bond', name: bondName }],
    })),
    {
      name: bondName,
      mac: parseMac(firstCard.mac),
      settings: {
        kind: 'static',
        nameservers,
        addresses: blocks.map(toCidr),
        routes: blocks.map(toRoute),
      },
      depth: 0,
      upperDevices: [],
      device: { kind: 'bond', options: bondOptions },
    },
  ]);
}

function blockSchema() {
  return zeroed.object({
    address: zeroed.text(),
    netmask: zeroed.text(),
    gateway: zeroed.text(),
    address_family: zeroed.integer(),
    public: v.nullish(v.boolean(), false),
  });
}

function toCidr({ address: text, netmask: mask }: AddressBlock): string {
  const address = requireAddress(text);
  const prefixLength = netmaskToPrefixLength(mask, address);
  if (prefixLength === undefined)
    throw netconfError(`invalid netmask ${JSON.stringify(mask)} of ${address}`);
  return `${address}/${prefixLength}`;
}

function toRoute(block: AddressBlock): Route {
  const defaultRoute = block.address_family === 4 ? defaultRouteIpv4 : defaultRouteIpv6;
  return {
    destination: block.public ? defaultRoute : '10.0.0.0/8',
    gateway: block.gateway === '' ? undefined : requireAddress(block.gateway),
  };
}

function requireAddress(text: string): string {
  const address = parseAddress(text);
  if (address === undefined) throw netconfError(`invalid IP address: ${text}`);
  return address;
}
