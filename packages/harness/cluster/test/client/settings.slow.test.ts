// Tests that etcd settings reach the members from each configuration source, and survive a restart.
import { describe } from 'vitest';
import type { Cluster } from '../../src/client/cluster.js';
import { expect, test as baseTest } from '../../src/vitest.js';

/** Measures each member's `max-txn-ops` by sending ever larger transactions until one is rejected. */
async function measureTxnLimits(cluster: Cluster): Promise<readonly number[]> {
  const { nodes } = await cluster.status();
  const members = nodes.filter(({ role }) => role === 'central');
  return Promise.all(
    members.map(async ({ name }) => {
      await using etcd = await cluster.etcd3({ node: name });
      const getOps = (count: number) => Array.from({ length: count }, () => ({ get: 'a' }));
      for (let count = 1; ; count += 1) {
        const response = etcd.txn({ then: getOps(count + 1) });
        const errorMessage = await response.then(
          () => '',
          (error: unknown) => String(error),
        );
        if (errorMessage.includes('too many operations in txn request')) return count;
        expect([errorMessage, count]).toEqual(['', expect.any(Number)]);
      }
    }),
  );
}

const cloudConfig = (line: string): string => `#cloud-config
write_files:
  - path: /etc/etcd.env
    content: |
      ETCD_MAX_TXN_OPS=4
coreos:
  units:
    - name: etcd2.service
      command: start
      drop-ins:
        - name: 40-limits.conf
          content: |
            [Service]
            ${line}
`;

describe('the `set` option of a spec', () => {
  const test = baseTest.extend('spec', { central: 1, set: { 'max-txn-ops': 3 } });

  test('applies the setting to initial and added members, and keeps it after a restart', async ({
    cluster,
  }) => {
    await cluster.addNode('central');
    expect(await measureTxnLimits(cluster)).toEqual([3, 3]);

    await cluster.stop();
    await cluster.start();
    expect(await measureTxnLimits(cluster)).toEqual([3, 3]);
  });
});

describe.each(['Environment=ETCD_MAX_TXN_OPS=4', 'EnvironmentFile=/etc/etcd.env'])(
  'a systemd drop-in with %s',
  (line) => {
    const central = { file: 'central.yaml', text: cloudConfig(line) };
    const test = baseTest.extend('spec', { central: 1, cloudConfigs: { central } });

    test('applies the setting to the members', async ({ cluster }) => {
      expect(await measureTxnLimits(cluster)).toEqual([4]);
    });
  },
);
