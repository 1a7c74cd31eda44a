// Converts Packet metadata. All network cards are joined in one bond, which holds all addresses.
import { maskLength, parseAddress, parseMac } from './addresses.js';
import { defaultIpv4, defaultIpv6, failed, networkFiles } from './interfaces.js';
import type { Interface, NetworkFiles, Route } from './interfaces.js';
import { booleanAt, documentOf, mappingAt, mappingsAt, numberAt, textAt, textsAt } from './json.js';
import type { Place } from './json.js';

const bondName = 'bond0';
const bondOptions = {
  DownDelaySec: '.2',
  LACPTransmitRate: 'fast',
  MIIMonitorSec: '.2',
  Mode: '802.3ad',
  UpDelaySec: '.2',
};
const publicNameservers = ['8.8.8.8', '8.8.4.4'];

export function convertPacket(document: unknown): NetworkFiles {
  const network = mappingAt(documentOf(document), 'network');
  const cards = mappingsAt(network, 'interfaces');
  const [firstCard] = cards;
  if (firstCard === undefined) throw failed('the metadata has no network.interfaces');
  const nameservers =
    (network.value['dns'] ?? undefined) === undefined
      ? publicNameservers
      : textsAt(network, 'dns').map((server) => requireAddress(server));
  const blocks = mappingsAt(network, 'addresses');
  return networkFiles([
    ...cards.map((card, depth): Interface => ({
      name: textAt(card, 'name'),
      settings: { kind: 'static', nameservers, addresses: [], routes: [] },
      depth,
      above: [{ kind: 'Bond', name: bondName }],
    })),
    {
      name: bondName,
      mac: parseMac(textAt(firstCard, 'mac')),
      settings: {
        kind: 'static',
        nameservers,
        addresses: blocks.map(toCidr),
        routes: blocks.map(toRoute),
      },
      depth: 0,
      above: [],
      device: { kind: 'bond', options: bondOptions },
    },
  ]);
}

function toCidr(block: Place): string {
  const address = requireAddress(textAt(block, 'address'));
  const mask = textAt(block, 'netmask');
  const prefixLength = maskLength(mask, address);
  if (prefixLength === undefined)
    throw failed(`invalid netmask ${JSON.stringify(mask)} of ${address}`);
  return `${address}/${prefixLength}`;
}

function toRoute(block: Place): Route {
  const gatewayText = textAt(block, 'gateway');
  const defaultRoute = numberAt(block, 'address_family') === 4 ? defaultIpv4 : defaultIpv6;
  return {
    destination: booleanAt(block, 'public') ? defaultRoute : '10.0.0.0/8',
    gateway: gatewayText === '' ? undefined : requireAddress(gatewayText),
  };
}

function requireAddress(text: string): string {
  const address = parseAddress(text);
  if (address === undefined) throw failed(`invalid IP address: ${text}`);
  return address;
}
