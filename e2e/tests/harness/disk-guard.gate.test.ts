// Tests the guard of the disks from `--disk`: a fault or a reset must never damage a file system other than
// the one that Corral mounted.
import { useNodeImage } from '@corral/cluster/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { canBoot } from '../../support/each-runtime.js';
import { disk, useDiskWorker } from './support/disk-worker.js';

describe.runIf(canBoot('docker'))('a worker with two disks', () => {
  useNodeImage();

  const worker = useDiskWorker();
  const { exec, sync } = worker;

  it.for([
    ['/run/corral-disks/0', 'mount -o loop /tmp/scratch'],
    ['/run/corral-disks/0', 'mount -t tmpfs -o size=1m tmpfs'],
    [disk, 'mount -o loop /tmp/scratch'],
  ])(
    'does not fill, shut down or corrupt another file system at %s (%s)',
    async ([path, mount]) => {
      await exec('for i in $(seq 0 63); do [ -e /dev/loop$i ] || mknod /dev/loop$i b 7 $i; done');
      await exec(`rm -f /tmp/scratch; mkfs.ext4 -q /tmp/scratch 8M; ${mount} '${path}'`);
      onTestFinished(async () => {
        await exec(`cd /; umount '${path}'`);
      });

      await expect(worker.cluster.fillDisk('w1')).rejects.toThrow(`${path} is no longer the disk`);
      await expect(worker.cluster.failDisk('w1')).rejects.toThrow(`${path} is no longer the disk`);
      await expect(worker.cluster.corrupt('w1')).rejects.toThrow(`${path} is no longer the disk`);

      expect(await exec(`cd '${path}'; echo intact >file; sync file; cat file`)).toBe('intact\n');
      expect(await worker.cluster.faults()).toEqual([]);
    },
  );

  it('does not break a loop device whose file is not the one of the disk', async () => {
    const file = '/usr/lib/corral/disk-files/0.ext4';
    await exec(`mv ${file} ${file}.moved; touch ${file}`);
    onTestFinished(async () => {
      await exec(`mv ${file}.moved ${file}`);
    });

    await expect(worker.cluster.failDisk('w1')).rejects.toThrow('is no longer the disk');

    expect(await sync('intact')).toBe('');
  });

  it('does not empty another file system', async () => {
    const path = '/run/corral-disks/0/data';
    await exec(`mount -t tmpfs tmpfs ${path}; echo intact >${path}/file`);
    onTestFinished(async () => {
      await exec(`cd /; umount ${path}`);
    });

    await expect(worker.cluster.reset()).rejects.toThrow(`${disk} is no longer the disk`);

    expect(await exec(`cat ${path}/file`)).toBe('intact\n');
  });
});
