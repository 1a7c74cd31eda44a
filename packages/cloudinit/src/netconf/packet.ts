// Converts Packet metadata. All network cards are joined in one bond, which holds all addresses.
import { netmaskToPrefixLength, parseAddress, parseMac } from './addresses.js';
import {
  defaultRouteIpv4,
  defaultRouteIpv6,
  netconfError,
  buildNetworkdConfig,
} from './interfaces.js';
import type { NetworkInterface, NetworkdConfig, Route } from './interfaces.js';
import {
  getBoolean,
  toRootObject,
  getObject,
  getObjects,
  getInteger,
  getString,
  getStrings,
} from './json.js';
import type { JsonObject } from './json.js';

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
  const network = getObject(toRootObject(document), 'network');
  const cards = getObjects(network, 'interfaces');
  const [firstCard] = cards;
  if (firstCard === undefined) throw netconfError('the metadata has no network.interfaces');
  const nameservers =
    (network.value['dns'] ?? undefined) === undefined
      ? publicNameservers
      : getStrings(network, 'dns').map((server) => requireAddress(server));
  const blocks = getObjects(network, 'addresses');
  return buildNetworkdConfig([
    ...cards.map((card, depth): NetworkInterface => ({
      name: getString(card, 'name'),
      settings: { kind: 'static', nameservers, addresses: [], routes: [] },
      depth,
      upperDevices: [{ kind: 'Bond', name: bondName }],
    })),
    {
      name: bondName,
      mac: parseMac(getString(firstCard, 'mac')),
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

function toCidr(block: JsonObject): string {
  const address = requireAddress(getString(block, 'address'));
  const mask = getString(block, 'netmask');
  const prefixLength = netmaskToPrefixLength(mask, address);
  if (prefixLength === undefined)
    throw netconfError(`invalid netmask ${JSON.stringify(mask)} of ${address}`);
  return `${address}/${prefixLength}`;
}

function toRoute(block: JsonObject): Route {
  const gatewayText = getString(block, 'gateway');
  const defaultRoute =
    getInteger(block, 'address_family') === 4 ? defaultRouteIpv4 : defaultRouteIpv6;
  return {
    destination: getBoolean(block, 'public') ? defaultRoute : '10.0.0.0/8',
    gateway: gatewayText === '' ? undefined : requireAddress(gatewayText),
  };
}

function requireAddress(text: string): string {
  const address = parseAddress(text);
  if (address === undefined) throw netconfError(`invalid IP address: ${text}`);
  return address;
}
