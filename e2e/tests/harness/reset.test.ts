// Tests `Cluster.reset()`, which removes a test's faults and data so that the next test can reuse
// the cluster without a boot.
import { test } from 'corral/vitest';
import type { TestSpec } from 'corral/vitest';
import { expect } from 'vitest';
import { describeEachRuntime } from '../../support/each-runtime.js';
import { centralNodeNames, createClient } from '../../support/helpers.js';

describeEachRuntime('`Cluster.reset()` on the %s runtime', (runtime) => {
  const testWith = (spec: TestSpec) => test.extend('spec', { runtime, failover: 'quick', ...spec });

  testWith({ workers: 1, enableV3: true })(
    'heals all faults, deletes all data and keeps the addresses',
    async ({ cluster }) => {
      const statusBefore = await cluster.status({ units: false });
      const [leader = '', ...followers] = centralNodeNames(statusBefore);
      await using v2 = await createClient(cluster);
      await v2.keys.set('/dir/key', 'x');
      await v2.keys.set('/with space', 'x');
      await using v3 = await cluster.etcd3();
      const { id } = await v3.call('leaseGrant', { ttl: 60 });
      await v3.put('leased', 'x', { lease: id });
      await v3.put('plain', 'x');
      const contentsBeforeReset = await cluster.contents();
      await cluster.act(followers[0] ?? '', 'stop');
      await cluster.kill('w1');
      await cluster.partition(leader, followers[1] ?? '');

      const statusAfter = await cluster.reset();

      expect(contentsBeforeReset).toEqual({ v3Keys: 2, v2Keys: ['/dir', '/with space'] });
      expect(await cluster.contents()).toEqual({ v3Keys: 0, v2Keys: [] });
      expect((await v3.call('leaseLeases', {})).leases).toEqual([]);
      expect(statusAfter.state).toBe('healthy');
      expect(await cluster.faults()).toEqual([]);
      const clientUrlsOf = ({ nodes }: typeof statusBefore) =>
        nodes.map(({ clientUrls }) => clientUrls);
      expect(clientUrlsOf(statusAfter)).toEqual(clientUrlsOf(statusBefore));
    },
  );

  testWith({ set: { 'quota-backend-bytes': 2_000_000 } })(
    'clears the quota alarm even if the store was already compacted',
    async ({ cluster }) => {
      await using v3 = await cluster.etcd3();
      const fillStore = async (): Promise<void> => {
        for (;;) await v3.put('big', 'x'.repeat(200_000));
      };
      await expect(fillStore()).rejects.toThrow('database space exceeded');
      const { header } = await v3.call('deleteRange', { key: 'big' });
      await v3.call('compact', { revision: header?.revision ?? 0 });

      await cluster.reset();

      await v3.put('small', 'x');
      expect((await v3.call('alarm', {})).alarms).toEqual([]);
    },
  );

  testWith({ central: 1 })(
    "rejects with etcd's error if authentication is enabled",
    async ({ cluster }) => {
      await using v3 = await cluster.etcd3();
      await v3.put('key', 'x');
      await v3.call('userAdd', { name: 'root', password: 'secret' });
      await v3.call('roleAdd', { name: 'root' });
      await v3.call('userGrantRole', { user: 'root', role: 'root' });
      await v3.call('authEnable', {});

      await expect(cluster.reset()).rejects.toThrow('user name is empty');
      expect((await cluster.contents()).refusal).toContain('user name is empty');
    },
  );

  testWith({ central: 1 })('starts the cluster if it is stopped', async ({ cluster }) => {
    await cluster.stop();

    expect((await cluster.reset()).state).toBe('healthy');
  });
});
