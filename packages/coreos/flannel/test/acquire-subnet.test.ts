import { ClientError } from '@corral/etcd-client';
import { beforeEach, describe, expect, it } from 'vitest';
import { acquireSubnet } from '../src/acquire-subnet.js';
import type { AcquireSubnetOptions } from '../src/acquire-subnet.js';
import { LeaseRegistry, leaseTtlSeconds } from '../src/lease-registry.js';
import { formatSubnet, parseSubnet } from '../src/subnet.js';
import { TestNetwork, limitConcurrency, withInterceptor, useStore } from './support/network.js';

const store = useStore();

const claim = async (node: AcquireSubnetOptions, preferred?: string): Promise<string> =>
  formatSubnet((await acquireSubnet(node, parseSubnet(preferred ?? ''))).subnet);

let network: TestNetwork;
beforeEach(() => {
  network = new TestNetwork(store());
});

describe('acquireSubnet', () => {
  it('gives each node a distinct subnet, even when 200 claim at once', async () => {
    // Requests are queued in order, so every node reads the leases before any node writes one. This
    // maximizes the races.
    const etcd = withInterceptor(store(), limitConcurrency(8));
    const registry = new LeaseRegistry({ etcd, prefix: network.prefix });
    const addresses = Array.from({ length: 200 }, (_, i) => `10.0.0.${i + 1}`);

    const subnets = await Promise.all(
      addresses.map((address) => claim({ ...network.node(address), registry })),
    );

    expect(new Set(subnets).size).toBe(200);
    const expected = addresses.map((address, i) => [
      subnets[i]?.replace('/', '-'),
      `{"PublicIP":"${address}"}`,
    ]);
    expect(await network.values()).toEqual(Object.fromEntries(expected));
  });

  it("keeps a node's existing lease, and renews it if less than half of its TTL remains", async () => {
    await network.write('10.1.7.0-24', '{"PublicIP":"10.0.0.1","BackendType":"udp"}', 100);
    await network.write('10.1.8.0-24', '{"PublicIP":"10.0.0.2"}', leaseTtlSeconds / 2 + 100);

    expect(await claim(network.node('10.0.0.1'))).toBe('10.1.7.0/24');
    expect(await claim(network.node('10.0.0.2'))).toBe('10.1.8.0/24');

    expect((await network.values())['10.1.7.0-24']).toBe('{"PublicIP":"10.0.0.1"}');
    expect(await network.ttlOf('10.1.7.0-24')).toBeGreaterThan(leaseTtlSeconds - 100);
    // More than half of this lease's TTL remains, so it is not renewed.
    expect(await network.ttlOf('10.1.8.0-24')).toBeLessThanOrEqual(leaseTtlSeconds / 2 + 100);
  });

  it("uses the node's permanent reservation without adding a TTL to it", async () => {
    await network.write('10.1.7.0-24', '{"PublicIP":"10.0.0.1"}');

    expect(await claim(network.node('10.0.0.1', { nodeId: 'a' }))).toBe('10.1.7.0/24');

    expect(await network.values()).toEqual({
      '10.1.7.0-24': '{"PublicIP":"10.0.0.1","NodeID":"a"}',
    });
    expect(await network.ttlOf('10.1.7.0-24')).toBeUndefined();
  });

  it('releases a lease that no longer fits the configuration, but keeps a reservation', async () => {
    await network.write('10.1.7.0-24', '{"PublicIP":"10.0.0.1"}', 100);
    await network.write('10.1.8.0-24', '{"PublicIP":"10.0.0.1"}');
    const config = { Network: '10.1.0.0/16', SubnetLen: 28, SubnetMin: '10.1.7.0' };

    const subnet = await claim(network.node('10.0.0.1', { config }));

    expect(subnet).toMatch(/^10\.1\.\d+\.\d+\/28$/);
    expect(Object.keys(await network.values()).sort()).toEqual(
      ['10.1.8.0-24', subnet.replace('/', '-')].sort(),
    );
  });

  it("returns the node's previous subnet, unless it is taken or outside the network", async () => {
    expect(await claim(network.node('10.0.0.1'), '10.1.250.0/24')).toBe('10.1.250.0/24');
    expect(await claim(network.node('10.0.0.2'), '10.1.250.0/24')).not.toBe('10.1.250.0/24');
    expect(await claim(network.node('10.0.0.3'), '10.9.0.0/24')).toMatch(/^10\.1\./);
  });

  it('fails with E_OUT_OF_SUBNETS when no subnet is left', async () => {
    const config = { Network: '10.1.0.0/24' };
    await claim(network.node('10.0.0.1', { config }));

    await expect(claim(network.node('10.0.0.2', { config }))).rejects.toMatchObject({
      code: 'E_OUT_OF_SUBNETS',
      message: 'out of subnets',
    });
  });

  it('retries up to ten times after losing a race, but not after a store error', async () => {
    const attemptedKeys: string[] = [];
    const claimWithHook = (beforeSet: (key: string) => Promise<unknown>): Promise<string> => {
      const etcd = withInterceptor(store(), async (send, method, key) => {
        if (method === 'set') {
          attemptedKeys.push(key);
          await beforeSet(key);
        }
        return send();
      });
      const registry = new LeaseRegistry({ etcd, prefix: network.prefix });
      return claim({ ...network.node('10.0.0.1'), registry });
    };

    await expect(
      claimWithHook((key) => store().keys.set(key, '{"PublicIP":"10.0.0.2"}')),
    ).rejects.toMatchObject({
      code: 'E_LOST_RACES',
      message: 'Max retries reached trying to acquire a subnet',
    });
    expect(attemptedKeys.splice(0)).toHaveLength(10);
    const failure = new ClientError('E_NO_ENDPOINT', 'the store is down');
    await expect(claimWithHook(() => Promise.reject(failure))).rejects.toBe(failure);
    expect(attemptedKeys).toHaveLength(1);
  });

  it('fails with E_ADDRESS_IN_USE if a live node has the same public address', async () => {
    const text = '{"PublicIP":"10.0.0.1","NodeID":"a"}';
    await network.write('10.1.7.0-24', text, 100);

    const rejection = expect(
      claim(network.node('10.0.0.1', { nodeId: 'b' })),
    ).rejects.toMatchObject({
      code: 'E_ADDRESS_IN_USE',
    });
    await network.advanceUntil(async () => {
      expect(await network.values()).toEqual({
        '10.1.7.0-24': '{"PublicIP":"10.0.0.1","NodeID":"a","AskedBy":"b"}',
      });
    });
    await network.write('10.1.7.0-24', text, 100);
    await network.clock.advance(5_000);

    await rejection;
    expect(await network.values()).toEqual({ '10.1.7.0-24': text });
  });
});
