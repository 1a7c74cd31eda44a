// Parses flanneld's part of the kernel state from the JSON output of `ip` and `bridge`. Does no I/O.
import { deviceAlias, routeProtocol } from './desired-state.js';
import type { Device } from './desired-state.js';

export type KernelDevice = Device & {
  readonly isManaged: boolean;
  readonly isUp: boolean;
  readonly isLearning: boolean;
};

export type KernelState = {
  /** All vxlan devices, including the ones that other programs created. */
  readonly devices: readonly KernelDevice[];
  /** flanneld's routes and the entries on its devices, in the format of `DesiredState`. */
  readonly entries: readonly string[];
};

/** Input for `ip -json -details -batch`, which prints one array per command. */
export const stateQueries = [
  `route show proto ${routeProtocol}`,
  'neigh show nud permanent',
  'address show type vxlan',
];

type RouteJson = {
  readonly dst: string;
  readonly gateway?: string;
  readonly dev?: string;
  readonly flags: readonly string[];
};
type NeighborJson = { readonly dst: string; readonly dev: string; readonly lladdr?: string };
type AddressJson = {
  readonly ifname: string;
  readonly address: string;
  readonly mtu: number;
  readonly flags: readonly string[];
  readonly ifalias?: string;
  readonly linkinfo: { readonly info_data?: VxlanJson };
  readonly addr_info: readonly {
    readonly family: string;
    readonly local: string;
    readonly prefixlen: number;
  }[];
};
type VxlanJson = {
  readonly id: number;
  readonly local?: string;
  readonly link?: string;
  readonly port: number;
  readonly learning: boolean;
};
type ForwardingJson = { readonly ifname: string; readonly mac: string; readonly dst?: string };

/** `ipOutput` is the output of `stateQueries`. `fdbOutput` is the output of `bridge -json fdb show`, or empty. */
export function parseKernelState(ipOutput: string, fdbOutput: string): KernelState {
  const [routes = [], neighbors = [], addresses = []] = ipOutput
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as unknown) as [RouteJson[]?, NeighborJson[]?, AddressJson[]?];
  const devices = addresses.map(parseDevice);
  const managedNames = new Set(
    devices.filter(({ isManaged }) => isManaged).map(({ name }) => name),
  );
  const fdbEntries = fdbOutput === '' ? [] : (JSON.parse(fdbOutput) as ForwardingJson[]);
  return {
    devices,
    entries: [
      ...addresses.filter(({ ifname }) => managedNames.has(ifname)).flatMap(addressEntries),
      ...neighbors
        .filter(({ dev }) => managedNames.has(dev))
        .map(({ dst, lladdr, dev }) => neighborEntry(dst, lladdr ?? '', dev)),
      ...fdbEntries
        .filter(({ ifname, dst }) => managedNames.has(ifname) && dst !== undefined)
        .map(({ mac, dst, ifname }) => forwardingEntry(mac, dst ?? '', ifname)),
      ...routes.map(({ dst, gateway, dev, flags }) => {
        return routeEntry(dst, gateway ?? '', dev ?? '', flags.includes('onlink'));
      }),
    ],
  };
}

export function routeEntry(
  destination: string,
  via: string,
  device: string,
  isOnLink = false,
): string {
  return `route ${destination} via ${via} dev ${device}${isOnLink ? ' onlink' : ''}`;
}

export function addressEntry(address: string, device: string): string {
  return `address ${address} dev ${device}`;
}

export function neighborEntry(address: string, mac: string, device: string): string {
  return `neigh ${address} lladdr ${mac} dev ${device} nud permanent`;
}

export function forwardingEntry(mac: string, destination: string, device: string): string {
  return `fdb ${mac} dst ${destination} dev ${device} self permanent`;
}

function addressEntries({ ifname, addr_info: addresses }: AddressJson): readonly string[] {
  return addresses
    .filter(({ family }) => family === 'inet')
    .map(({ local, prefixlen }) => addressEntry(`${local}/${prefixlen}`, ifname));
}

function parseDevice({
  ifname,
  address,
  mtu,
  flags,
  ifalias,
  linkinfo,
}: AddressJson): KernelDevice {
  const { id = 0, local = '', link = '', port = 0, learning = true } = linkinfo.info_data ?? {};
  return {
    name: ifname,
    mac: address,
    mtu,
    vni: id,
    port,
    local,
    parent: link,
    isLearning: learning,
    isManaged: ifalias === deviceAlias,
    isUp: flags.includes('UP'),
  };
}
