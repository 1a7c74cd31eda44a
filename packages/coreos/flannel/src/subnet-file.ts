// Reads and writes subnet.env, the file from which containers learn their node's subnet.
import { parseGoBoolean } from '@corral/kit';
import { FlannelError } from './errors.js';
import { formatAddress, formatSubnet, parseSubnet } from './subnet.js';
import type { Subnet } from './subnet.js';

export type SubnetSettings = {
  readonly network: Subnet;
  readonly subnet: Subnet;
  readonly mtu: number;
  readonly ipMasq: boolean;
};

export const subnetFileBytesMax = 64 * 1024;

export function formatSubnetFile({ network, subnet, mtu, ipMasq }: SubnetSettings): string {
  return `FLANNEL_NETWORK=${formatSubnet(network)}
FLANNEL_SUBNET=${bridgeAddress(subnet)}
FLANNEL_MTU=${mtu}
FLANNEL_IPMASQ=${ipMasq}
`;
}

/** Returns the subnet's first host address, which the node's bridge uses, such as `10.1.2.1/24`. */
export function bridgeAddress({ first, length }: Subnet): string {
  return `${formatAddress(first + 1)}/${length}`;
}

/** Throws `FlannelError` E_SUBNET_FILE, naming the variable that is missing or invalid. Other lines are ignored. */
export function parseSubnetFile(text: string): SubnetSettings {
  const lines = text
    .split(/[\r\n]/)
    .map((line) => /^(\w+)=(["']?)(.*)\2$/.exec(line.trimEnd()) ?? []);
  const values = new Map(lines.map(([, name, , value]) => [name, value]));
  const read = <T>(name: string, parse: (value: string) => T | undefined): T => {
    const value = parse(values.get(name) ?? '');
    if (value !== undefined) return value;
    throw new FlannelError('E_SUBNET_FILE', `${name} is missing or invalid`);
  };
  return {
    network: read('FLANNEL_NETWORK', parseSubnet),
    subnet: read('FLANNEL_SUBNET', parseSubnet),
    mtu: read('FLANNEL_MTU', (value) => (/^\d+$/.test(value) ? Number(value) : undefined)),
    ipMasq: read('FLANNEL_IPMASQ', parseGoBoolean),
  };
}
