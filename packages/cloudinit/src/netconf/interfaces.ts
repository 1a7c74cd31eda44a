// Renders network interfaces as systemd-networkd units. Also lists the interfaces to take down and
// the kernel modules to load before the units can take effect.
import { CloudinitError } from '../read/errors.js';

type NetworkFile = { readonly name: string; readonly content: string };

export type NetworkdConfig = {
  /** Files for /run/systemd/network, in the order in which they are written. */
  readonly files: readonly NetworkFile[];
  /** Interfaces to take down first, if they exist, so that the new files apply to them. */
  readonly interfaces: readonly string[];
  /** Kernel modules to load before systemd-networkd restarts. */
  readonly modules: readonly { readonly name: string; readonly options: readonly string[] }[];
  /** Messages about provider settings that cannot be applied. */
  readonly problems: readonly string[];
};

export type Route = { readonly destination: string; readonly gateway: string | undefined };

export type AddressSettings =
  | { readonly kind: 'none' | 'dhcp' }
  | {
      readonly kind: 'static';
      readonly domains?: readonly string[];
      readonly nameservers: readonly string[];
      readonly addresses: readonly string[];
      readonly routes: readonly Route[];
    };

export type NetworkInterface = {
  /** Empty if only the MAC address is known. */
  readonly name: string;
  readonly mac?: string | undefined;
  readonly settings: AddressSettings;
  /** The number of interface layers stacked on top of this one. */
  readonly depth: number;
  /** The VLANs and bonds stacked directly on this interface. */
  readonly upperDevices: readonly { readonly kind: 'VLAN' | 'Bond'; readonly name: string }[];
  /** The virtual device that systemd-networkd must create. Absent for a physical network card. */
  readonly device?: VirtualDevice;
};

export type VirtualDevice =
  | { readonly kind: 'bond'; readonly options: Readonly<Record<string, string>> }
  | { readonly kind: 'vlan'; readonly id: number; readonly mac: string | undefined };

export const defaultRouteIpv4 = '0.0.0.0/0';
export const defaultRouteIpv6 = '::/0';

export function netconfError(message: string): CloudinitError {
  return new CloudinitError('E_NETCONF', message);
}

export function buildNetworkdConfig(
  interfaces: readonly NetworkInterface[],
  problems: readonly string[] = [],
): NetworkdConfig {
  const devices = interfaces.flatMap(({ device }) => device ?? []);
  const bond = devices.find(({ kind }) => kind === 'bond');
  const modules: { name: string; options: string[] }[] = [];
  if (devices.some(({ kind }) => kind === 'vlan')) modules.push({ name: '8021q', options: [] });
  // The bonding module takes only one set of options. Like the original, use those of the first bond.
  if (bond?.kind === 'bond') modules.push({ name: 'bonding', options: optionLines(bond.options) });
  return {
    files: interfaces.flatMap(renderInterfaceFiles),
    interfaces: interfaces.map(({ name }) => name).filter((name) => name !== ''),
    modules,
    problems,
  };
}

function renderInterfaceFiles(iface: NetworkInterface): NetworkFile[] {
  const label = iface.name === '' ? (iface.mac ?? '') : iface.name;
  if (label.includes('/')) throw netconfError(`invalid interface name ${JSON.stringify(label)}`);
  const name = `${iface.depth.toString(16).padStart(2, '0')}-${label}`;
  const files = [{ name: `${name}.network`, content: renderSections(networkSections(iface)) }];
  if (iface.device === undefined) return files;
  return [
    { name: `${name}.netdev`, content: renderSections(deviceSections(iface, iface.device)) },
    ...files,
  ];
}

type Section = readonly [name: string, lines: readonly string[]];

function networkSections({ name, mac, upperDevices, settings }: NetworkInterface): Section[] {
  const match = [
    ...(name === '' ? [] : [`Name=${name}`]),
    ...(mac === undefined ? [] : [`MACAddress=${mac}`]),
  ];
  const network = upperDevices.map((upper) => `${upper.kind}=${upper.name}`);
  if (settings.kind === 'dhcp') network.push('DHCP=true');
  if (settings.kind !== 'static')
    return [
      ['Match', match],
      ['Network', network],
    ];
  const { domains = [], nameservers, addresses, routes } = settings;
  if (domains.length > 0) network.push(`Domains=${domains.join(' ')}`);
  network.push(...nameservers.map((server) => `DNS=${server}`));
  return [
    ['Match', match],
    ['Network', network],
    ...addresses.map((address): Section => ['Address', [`Address=${address}`]]),
    ...routes.map(({ destination, gateway }): Section => {
      const gatewayLines = gateway === undefined ? [] : [`Gateway=${gateway}`];
      return ['Route', [`Destination=${destination}`, ...gatewayLines]];
    }),
  ];
}

function deviceSections({ name, mac }: NetworkInterface, device: VirtualDevice): Section[] {
  const deviceMac = device.kind === 'vlan' ? device.mac : mac;
  const lines = [`Kind=${device.kind}`, `Name=${name}`];
  if (deviceMac !== undefined) lines.push(`MACAddress=${deviceMac}`);
  const options: Section =
    device.kind === 'vlan' ? ['VLAN', [`Id=${device.id}`]] : ['Bond', optionLines(device.options)];
  return [['NetDev', lines], options];
}

function optionLines(options: Readonly<Record<string, string>>): string[] {
  return Object.entries(options)
    .map(([name, value]) => `${name}=${value}`)
    .sort();
}

function renderSections(sections: readonly Section[]): string {
  const invalidLine = sections
    .flatMap(([, lines]) => lines)
    .find((line) => /[\0-\x1f\x7f]/.test(line));
  // Reject control characters, because a newline in a value would inject another setting.
  if (invalidLine !== undefined)
    throw netconfError(`invalid characters in ${JSON.stringify(invalidLine)}`);
  return sections
    .map(([name, lines]) => [`[${name}]`, ...lines].map((line) => `${line}\n`).join(''))
    .join('\n');
}
