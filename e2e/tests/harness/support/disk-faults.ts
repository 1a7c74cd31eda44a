// The tests that disks.test.ts and disks.nightly.test.ts run with different parameters.
import { spawnSync } from 'node:child_process';
import { Cluster } from '@corral/cluster';
import { useNodeImage } from '@corral/cluster/testing';
import { describe, expect, it } from 'vitest';
import { DefaultCluster } from '../../../support/default-cluster.js';
import { canBoot } from '../../../support/each-runtime.js';
import type { DiskWorker } from './disk-worker.js';

const nodeFaults = ['kill', 'power-loss', 'stop', 'pause', 'pause kill', 'pause power-loss'];
/** Has each disk state and each single fault. Another test of disks.test.ts injects the faults in a pause. */
const sampleFaults = { slowed: ['power-loss'], full: ['stop', 'pause'], failed: ['kill'] };

/** Combines the states of a disk with the faults of its node. */
export function defineOverlappingFaultTests(
  worker: DiskWorker,
  part: 'sample' | 'remaining',
): void {
  const { exec, sync, blockWriter } = worker;

  describe.for(['slowed', 'full', 'failed'] as const)('that are %s', (state) => {
    const isInPart = (faults: string): boolean =>
      sampleFaults[state].includes(faults) === (part === 'sample');

    it.for(nodeFaults.filter(isInPart))(
      'takes `%s`, and heals with its synced data',
      async (faults, context) => {
        const name = `${state}-${faults.replace(' ', '-')}`;
        await sync(name);
        if (state === 'slowed') await blockWriter(context);
        else
          await (state === 'full' ? worker.cluster.fillDisk('w1') : worker.cluster.failDisk('w1'));

        for (const kind of faults.split(' '))
          await worker.cli.corral('fault', kind, 'w1', '--no-wait');
        await worker.cluster.heal();

        await sync('healed');
        expect(await exec(`cat ${name}`)).toBe('1\n');
      },
    );
  });
}

export function describeMemberOnDisk(store: 'corral' | 'etcd'): void {
  describe.runIf(canBoot('docker'))('a member with its data on a disk', () => {
    useNodeImage();

    it(`gets real faults with --store ${store}`, async ({ skip }) => {
      skip(
        store === 'etcd' && spawnSync('etcd', ['--version']).status !== 0,
        'etcd is not installed',
      );
      const flags = ['--central=1', '--workers=0', `--store=${store}`, '--disk=/var/lib/etcd2'];
      await using cli = await DefaultCluster.up('docker', ...flags);
      const cluster = Cluster.attach(cli.home, 'default');
      const etcdctl = (...args: readonly string[]): Promise<string> =>
        cli.corral('etcdctl', ...args);
      await etcdctl('put', 'a', '1');

      expect((await cluster.powerLoss('n1'))?.losses).toEqual([]);
      await cluster.heal();
      await etcdctl('put', 'b', '2');
      await cluster.failDisk('n1');
      await expect(etcdctl('put', 'c', '3')).rejects.toThrow('exited with');
      await cluster.heal();

      expect(await etcdctl('get', 'a', 'd')).toBe('a\n1\nb\n2\n');
    });
  });
}
