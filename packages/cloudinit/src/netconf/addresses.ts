// Parses and formats IP and MAC addresses the way Go's net package does.
import { isIPv4, isIPv6 } from 'node:net';
import ipaddr from 'ipaddr.js';

/** A parsed CIDR. For "10.0.0.1/8", `address` is "10.0.0.1/8" and `network` is "10.0.0.0/8". */
type Cidr = { readonly address: string; readonly network: string };

/** Returns the IP address in its shortest form, or undefined if it is invalid. */
export function parseAddress(text: string): string | undefined {
  if (isIPv4(text)) return text;
  if (!isIPv6(text) || text.includes('%')) return undefined;
  // Let URL parse the text, because ipaddr.js mistakes `::1.2.3.4` for an IPv4-mapped address.
  return ipaddr.process(new URL(`http://[${text}]`).hostname.slice(1, -1)).toString();
}

export function parseCidr(text: string): Cidr | undefined {
  const [, addressText = '', digits = ''] = /^([^/]*)\/(\d{1,3})$/.exec(text) ?? [];
  const address = parseAddress(addressText);
  // Reject IPv4-mapped IPv6 addresses. They are parsed as IPv4, but the prefix length would be
  // counted in IPv6 bits.
  if (address === undefined || isIPv4(address) !== isIPv4(addressText)) return undefined;
  const cidr = `${address}/${Number(digits)}`;
  if (!ipaddr.isValidCIDR(cidr)) return undefined;
  const network = (isIPv4(address) ? ipaddr.IPv4 : ipaddr.IPv6).networkAddressFromCIDR(cidr);
  return { address: cidr, network: `${network.toString()}/${Number(digits)}` };
}

/**
 * Returns the prefix length of a netmask, such as 24 for 255.255.255.0. Returns undefined unless
 * `mask` is a valid mask of the same family as `address`.
 */
export function netmaskToPrefixLength(mask: string, address: string): number | undefined {
  const parsed = parseAddress(mask);
  if (parsed === undefined || isIPv4(parsed) !== isIPv4(address)) return undefined;
  return ipaddr.parse(parsed).prefixLengthFromSubnetMask() ?? undefined;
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
