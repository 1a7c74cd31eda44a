import { describe, expect, it } from 'vitest';
import { findFreeSubnets } from '../src/acquire-subnet.js';
import { diffLeases } from '../src/lease-changes.js';
import { leaseName, formatLeaseValue, parseLease } from '../src/lease.js';
import type { Lease } from '../src/lease.js';
import { parseNetworkConfig } from '../src/network-config.js';
import { formatSubnet, overlap, parseSubnet } from '../src/subnet.js';
import type { Subnet } from '../src/subnet.js';

const toSubnet = (text: string): Subnet => parseSubnet(text) ?? { first: 0, length: 0 };

const makeLease = (
  name: string,
  value = '{"PublicIP":"10.0.0.1"}',
  dir = false,
): Lease | undefined =>
  parseLease({
    key: `/coreos.com/network/subnets/${name}`,
    value,
    dir,
    nodes: [],
    ttl: 60,
    expiration: undefined,
    createdIndex: 1,
    modifiedIndex: 2,
  });

describe('the lease format', () => {
  it("matches flannel's, with the node ID appended", () => {
    expect(formatLeaseValue({ publicIp: '10.209.0.1' })).toBe('{"PublicIP":"10.209.0.1"}');
    expect(formatLeaseValue({ publicIp: '10.209.0.1', nodeId: 'a1' })).toBe(
      '{"PublicIP":"10.209.0.1","NodeID":"a1"}',
    );
    expect(leaseName(toSubnet('10.210.44.0/24'))).toBe('10.210.44.0-24');
  });

  it('parses what any flannel version writes', () => {
    const text =
      '{"PublicIP":"10.0.0.2","PublicIPv6":null,"BackendType":"vxlan","BackendData":{"VNI":1}}';
    expect(makeLease('10.1.2.0-24&fd00:1::-64', text)).toMatchObject({
      subnet: toSubnet('10.1.2.0/24'),
      holder: { publicIp: '10.0.0.2', nodeId: undefined },
      text,
      ttlSeconds: 60,
    });
  });

  it('still parses a lease with a malformed value, so that its subnet stays taken', () => {
    for (const value of ['', '{', 'null', '{"PublicIP":7}', '{"PublicIP":"here"}']) {
      expect(makeLease('10.1.2.0-24', value)).toMatchObject({ holder: undefined });
    }
  });

  it('ignores keys that do not name a subnet', () => {
    const names = ['notes', '10.1.2-24', '10.1.2.999-24', '10.1.2.0-33'];
    expect(names.map((name) => makeLease(name))).toEqual(names.map(() => undefined));
    expect(makeLease('10.1.2.0-24', '', true)).toBeUndefined();
  });
});

it('finds added, removed and changed leases between two reads', () => {
  const makeLeases = (...names: readonly (readonly [string, string?])[]): readonly Lease[] =>
    names.map(([name, value]) => makeLease(name, value)).filter((lease) => lease !== undefined);
  const before = makeLeases(['10.1.1.0-24'], ['10.1.2.0-24'], ['10.1.3.0-24']);
  const after = makeLeases(
    ['10.1.1.0-24'],
    ['10.1.2.0-24', '{"PublicIP":"10.0.0.9"}'],
    ['10.1.4.0-24'],
  );

  const { added, removed } = diffLeases(before, after);

  expect(added.map(({ subnet }) => leaseName(subnet))).toEqual(['10.1.2.0-24', '10.1.4.0-24']);
  expect(removed.map(({ subnet }) => leaseName(subnet))).toEqual(['10.1.3.0-24']);
  expect(diffLeases(after, after)).toEqual({ added: [], removed: [] });
});

describe('findFreeSubnets', () => {
  const findFree = (config: object, ...taken: readonly string[]): readonly string[] =>
    findFreeSubnets(parseNetworkConfig(JSON.stringify(config)), taken.map(toSubnet)).map(
      formatSubnet,
    );

  it('skips subnets that overlap a lease, whatever its prefix length', () => {
    const config = { Network: '10.1.0.0/21', SubnetMax: '10.1.6.0' };
    expect(findFree(config)).toHaveLength(6);
    expect(findFree(config, '10.1.4.0/23', '10.1.2.64/26', '10.1.2.0/26', '10.9.0.0/24')).toEqual([
      '10.1.1.0/24',
      '10.1.3.0/24',
      '10.1.6.0/24',
    ]);
    expect(findFree(config, '10.0.0.0/8')).toEqual([]);
  });

  it('returns only the lowest 100 free subnets', () => {
    const free = findFree({ Network: '10.0.0.0/8' }, '10.0.1.0/24');
    expect([free.length, free[0], free.at(-1)]).toEqual([100, '10.0.2.0/24', '10.0.101.0/24']);
  });

  it('agrees with a brute-force search', () => {
    const config = parseNetworkConfig('{"Network":"10.1.0.0/24","SubnetLen":28}');
    const allSubnets = findFreeSubnets(config, []);
    for (let first = 0; first < 256; first += 4) {
      for (const length of [25, 26, 28, 30]) {
        const taken = [toSubnet(`10.1.0.${first}/${length}`), toSubnet('10.1.0.96/27')];
        const expected = allSubnets.filter(
          (subnet) => !taken.some((other) => overlap(subnet, other)),
        );
        expect(findFreeSubnets(config, taken)).toEqual(expected);
      }
    }
  });
});
