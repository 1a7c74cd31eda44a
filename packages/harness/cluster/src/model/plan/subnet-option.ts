// Parses and validates the value of `--subnet`. Does no I/O.
import { contains, formatSubnet, overlap, parseSubnet } from '@corral/flannel/subnet';
import type { Subnet } from '@corral/flannel/subnet';
import { optionError } from './option-error.js';

export const clusterPrefixLength = 23;

/** The ranges of RFC 1918. */
const privateRanges = parseSubnets(['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16']);
/**
 * Ranges that a cluster must not use, because hosts cannot have these addresses (RFC 6890). The nodes' DNS
 * forwarder is in 192.0.0.0/24.
 */
const reservedRanges = parseSubnets([
  '0.0.0.0/8',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '192.0.0.0/24',
  '224.0.0.0/3',
]);

/** Parses a `--subnet` value. Throws ClusterError E_CONFIG if a cluster cannot use the range. */
export function parseSubnetOption(text: string): Subnet {
  const invalid = (reason: string) =>
    optionError('subnet', text, reason, ['use a private range such as 172.29.0.0/23']);
  const range = parseSubnet(text);
  if (range === undefined) throw invalid('must be an IPv4 range in CIDR notation');
  if (range.length < 8 || range.length > clusterPrefixLength)
    throw invalid('the prefix length must be between 8 and 23, because a cluster takes a /23');
  const reserved = reservedRanges.find((other) => overlap(other, range));
  if (reserved !== undefined)
    throw invalid(`overlaps the reserved range ${formatSubnet(reserved)}`);
  if (formatSubnet(range) === text) return range;
  throw optionError('subnet', text, 'must start at the first address of the range', [
    `use ${formatSubnet(range)}`,
  ]);
}

/** Parses IPv4 ranges in CIDR notation, and skips any text that is not such a range. */
export function parseSubnets(texts: readonly string[]): readonly Subnet[] {
  return texts.flatMap((text) => parseSubnet(text) ?? []);
}

export function isPrivate(subnet: Subnet): boolean {
  return privateRanges.some((range) => isWithin(subnet, range));
}

export function isWithin(inner: Subnet, outer: Subnet): boolean {
  return inner.length >= outer.length && contains(outer, inner.first);
}
