// Parses and formats IP and MAC addresses the way Go's net package does.
import { isIPv4, isIPv6 } from 'node:net';

/** A parsed CIDR. For "10.0.0.1/8", `address` is "10.0.0.1/8" and `network` is "10.0.0.0/8". */
export type Cidr = { readonly address: string; readonly network: string };

/** Returns the IP address in its shortest form, or undefined if it is invalid. */
export function parseAddress(text: string): string | undefined {
  if (isIPv4(text)) return text;
  if (!isIPv6(text) || text.includes('%')) return undefined;
  const canonical = new URL(`http://[${text}]`).hostname.slice(1, -1);
  const mapped = /^::ffff:([\da-f]{1,4}):([\da-f]{1,4})$/.exec(canonical);
  if (mapped === null) return canonical;
  return fromBits(
    mapped
      .slice(1)
      .map((group) => toBinary(parseInt(group, 16), 16))
      .join(''),
  );
}

export function parseCidr(text: string): Cidr | undefined {
  const [, addressText = '', digits = ''] = /^([^/]*)\/(\d{1,3})$/.exec(text) ?? [];
  const address = parseAddress(addressText);
  // Reject IPv4-mapped IPv6 addresses. They are parsed as IPv4, but the prefix length would be
  // counted in IPv6 bits.
  if (address === undefined || isIPv4(address) !== isIPv4(addressText)) return undefined;
  const bitString = toBits(address);
  const prefixLength = Number(digits);
  if (prefixLength > bitString.length) return undefined;
  const network = fromBits(bitString.slice(0, prefixLength).padEnd(bitString.length, '0'));
  return { address: `${address}/${prefixLength}`, network: `${network}/${prefixLength}` };
}

/**
 * Returns the prefix length of a netmask, such as 24 for 255.255.255.0. Returns undefined unless
 * `mask` is a valid mask of the same family as `address`.
 */
export function netmaskToPrefixLength(mask: string, address: string): number | undefined {
  const parsed = parseAddress(mask);
  if (parsed === undefined || isIPv4(parsed) !== isIPv4(address)) return undefined;
  const bitString = toBits(parsed);
  if (!/^1*0*$/.test(bitString)) return undefined;
  return bitString.includes('0') ? bitString.indexOf('0') : bitString.length;
}

/** Returns the MAC address in lowercase with colons, or undefined if it is invalid. */
export function parseMac(text: string): string | undefined {
  const isMac =
    /^[\da-f]{2}([:-])(?:[\da-f]{2}\1)+[\da-f]{2}$/i.test(text) ||
    /^[\da-f]{4}(?:\.[\da-f]{4})+$/i.test(text);
  const digits = text.replace(/[:.-]/g, '').toLowerCase();
  // The lengths of Ethernet, EUI-64 and InfiniBand addresses, in hex digits.
  if (!isMac || ![12, 16, 40].includes(digits.length)) return undefined;
  return digits.match(/../g)?.join(':');
}

/** Returns Go's error message for an invalid MAC address. */
export function invalidMacMessage(text: string): string {
  return text === '' ? 'invalid MAC address' : `address ${text}: invalid MAC address`;
}

function toBits(address: string): string {
  if (isIPv4(address))
    return address
      .split('.')
      .map((byte) => toBinary(Number(byte), 8))
      .join('');
  const [head = [], tail = []] = address
    .split('::')
    .map((half) => half.split(':').filter((group) => group !== ''));
  const zeros = Array<string>(8 - head.length - tail.length).fill('0');
  return [...head, ...zeros, ...tail].map((group) => toBinary(parseInt(group, 16), 16)).join('');
}

function fromBits(bitString: string): string {
  if (bitString.length === 32)
    return (bitString.match(/.{8}/g) ?? []).map((byte) => parseInt(byte, 2)).join('.');
  const groups = (bitString.match(/.{16}/g) ?? []).map((group) => parseInt(group, 2).toString(16));
  return parseAddress(groups.join(':')) ?? '';
}

function toBinary(value: number, width: number): string {
  return value.toString(2).padStart(width, '0');
}
