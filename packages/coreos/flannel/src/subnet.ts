// Parses, formats and compares IPv4 addresses and subnets. Does no I/O.
import { isIPv4 } from 'node:net';

export type Subnet = {
  /** The network address. */
  readonly first: number;
  /** The prefix length, such as 24 for 256 addresses. */
  readonly length: number;
};

export function parseAddress(text: string): number | undefined {
  if (!isIPv4(text)) return undefined;
  return text.split('.').reduce((sum, octet) => sum * 256 + Number(octet), 0);
}

export function formatAddress(address: number): string {
  return [24, 16, 8, 0].map((bits) => Math.floor(address / 2 ** bits) % 256).join('.');
}

/** Parses CIDR notation such as `10.1.0.0/16`. Host bits in the address are ignored. */
export function parseSubnet(text: string): Subnet | undefined {
  const [, host = '', digits = ''] = /^([^/]*)\/(\d{1,2})$/.exec(text) ?? [];
  const address = parseAddress(host);
  const length = Number(digits);
  if (address === undefined || length > 32) return undefined;
  return { first: networkAddress(address, length), length };
}

export function formatSubnet({ first, length }: Subnet): string {
  return `${formatAddress(first)}/${length}`;
}

export function subnetSize(length: number): number {
  return 2 ** (32 - length);
}

/** Returns the network address of the subnet with prefix `length` that contains `address`. */
export function networkAddress(address: number, length: number): number {
  return address - (address % subnetSize(length));
}

export function contains({ first, length }: Subnet, address: number): boolean {
  return networkAddress(address, length) === first;
}

export function overlap(a: Subnet, b: Subnet): boolean {
  return contains(a, b.first) || contains(b, a.first);
}
