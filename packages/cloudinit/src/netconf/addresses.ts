// Parses and formats IP and MAC addresses the way Go's net package does.
import { isIPv4, isIPv6 } from 'node:net';

/** A parsed CIDR. For "10.0.0.1/8", `address` is "10.0.0.1/8" and `network` is "10.0.0.0/8". */
export type Cidr = { readonly address: string; readonly network: string };

/** Returns the IP address in its shortest form, or undefined if it is invalid. */
export function parseAddress(text: string): string | undefined {
  if (isIPv4(text)) return text;
  if (!isIPv6(text) || text.includes('%')) return undefined;
  const short = new URL(`http://[${text}]`).hostname.slice(1, -1);
  const mapped = /^::ffff:([\da-f]{1,4}):([\da-f]{1,4})$/.exec(short);
  if (mapped === null) return short;
  return fromBits(
    mapped
      .slice(1)
      .map((group) => bits(parseInt(group, 16), 16))
      .join(''),
  );
}

export function parseCidr(text: string): Cidr | undefined {
  const [, before = '', digits = ''] = /^([^/]*)\/(\d{1,3})$/.exec(text) ?? [];
  const address = parseAddress(before);
  // Reject IPv4-mapped IPv6 addresses, whose prefix length counts IPv6 bits.
  if (address === undefined || isIPv4(address) !== isIPv4(before)) return undefined;
  const all = toBits(address);
  const length = Number(digits);
  if (length > all.length) return undefined;
  const network = fromBits(all.slice(0, length).padEnd(all.length, '0'));
  return { address: `${address}/${length}`, network: `${network}/${length}` };
}

/**
 * Returns the prefix length of a netmask, such as 24 for 255.255.255.0. Returns undefined unless
 * `mask` is a valid mask of the same family as `address`.
 */
export function maskLength(mask: string, address: string): number | undefined {
  const parsed = parseAddress(mask);
  if (parsed === undefined || isIPv4(parsed) !== isIPv4(address)) return undefined;
  const all = toBits(parsed);
  if (!/^1*0*$/.test(all)) return undefined;
  return all.includes('0') ? all.indexOf('0') : all.length;
}

/** Returns the MAC address in lowercase with colons, or undefined if it is invalid. */
export function parseMac(text: string): string | undefined {
  const isMac =
    /^[\da-f]{2}([:-])(?:[\da-f]{2}\1)+[\da-f]{2}$/i.test(text) ||
    /^[\da-f]{4}(?:\.[\da-f]{4})+$/i.test(text);
  const digits = text.replace(/[:.-]/g, '').toLowerCase();
  // Ethernet, EUI-64 and InfiniBand.
  if (!isMac || ![12, 16, 40].includes(digits.length)) return undefined;
  return digits.match(/../g)?.join(':');
}

/** Returns Go's error message for an invalid MAC address. */
export function noMac(text: string): string {
  return text === '' ? 'invalid MAC address' : `address ${text}: invalid MAC address`;
}

function toBits(address: string): string {
  if (isIPv4(address))
    return address
      .split('.')
      .map((byte) => bits(Number(byte), 8))
      .join('');
  const [head = [], tail = []] = address
    .split('::')
    .map((half) => half.split(':').filter((group) => group !== ''));
  const zeros = Array<string>(8 - head.length - tail.length).fill('0');
  return [...head, ...zeros, ...tail].map((group) => bits(parseInt(group, 16), 16)).join('');
}

function fromBits(all: string): string {
  if (all.length === 32)
    return (all.match(/.{8}/g) ?? []).map((byte) => parseInt(byte, 2)).join('.');
  const groups = (all.match(/.{16}/g) ?? []).map((group) => parseInt(group, 2).toString(16));
  return parseAddress(groups.join(':')) ?? '';
}

function bits(value: number, length: number): string {
  return value.toString(2).padStart(length, '0');
}
