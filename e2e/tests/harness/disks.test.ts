// Tests the life cycle of the disks from `--disk`, and a sample of faults that overlap. What each fault does to a
// program is tested in e2e/tests/reach.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { useNodeImage } from '@corral/cluster/testing';
import { afterAll, describe, expect, it } from 'vitest';
import { nodeImageReference } from '@corral/images';
import { docker, killDaemon, listDockerResources } from '../../support/docker.js';
import { canBoot } from '../../support/each-runtime.js';
import { defineOverlappingFaultTests, describeMemberOnDisk } from './support/disk-faults.js';
import { disk, eventually, useDiskWorker } from './support/disk-worker.js';

const images: string[] = [];

// This hook is outside the suite, so that it runs after the containers of the images are removed.
afterAll(() => {
  for (const image of images) docker('rmi', image);
});

describe.runIf(canBoot('docker'))('a worker with two disks', () => {
  useNodeImage();

  const worker = useDiskWorker();
  const { exec, sync, blockWriter, startBlockedWriter } = worker;

  it('starts with empty disks, and is the only node with access to loop devices', async () => {
    const rules = (await worker.cluster.status()).nodes.map(({ container }) =>
      docker('inspect', '--format={{.HostConfig.DeviceCgroupRules}}', container ?? ''),
    );

    expect(rules).toEqual(['[]', '[b 7:* rwm c 10:237 rwm]']);
    expect(await exec('ls -A; findmnt -no FSTYPE /srv/other')).toBe('ext4\n');
  });

  it("fills all disks without using the host's space, also after a reboot", async () => {
    await worker.cluster.fillDisk('w1');
    await worker.cluster.act('w1', 'reboot');

    await expect(sync('file')).rejects.toThrow('No space left');
    await expect(sync('/srv/other/file')).rejects.toThrow('No space left');
    expect(parseInt(await exec('du -sm /usr/lib/corral/disk-files'), 10)).toBeLessThan(10);
  });

  defineOverlappingFaultTests(worker, 'sample');

  it.for([
    ['kill', '2\n'],
    ['power-loss', ''],
  ] as const)('leaves the right unsynced data after `%s` in a pause', async ([kind, expected]) => {
    await exec(`sync -f .; echo 2 >unsynced-${kind}`);
    await worker.cluster.pause('w1');
    await worker.cluster.inject({ kind, node: 'w1' });
    await worker.cluster.heal();

    expect(await exec(`cat unsynced-${kind} || :`)).toBe(expected);
  });

  it('corrupts a file although a write is held back', async (context) => {
    await sync('slow');
    await blockWriter(context);

    await worker.cluster.corrupt('w1', { files: `${disk}/slow` });
    await worker.cluster.heal();

    expect(await exec('echo 1 | cmp -l slow - | wc -l')).toBe('1\n');
  });

  it('corrupts nothing on a node without a disk, or on a failed disk', async () => {
    await worker.cluster.failDisk('w1');

    await expect(worker.cluster.corrupt('n1')).rejects.toThrow('n1 has no disk of its own');
    await expect(worker.cluster.corrupt('w1')).rejects.toThrow('a disk fault has shut down');
  });

  it('stays slow after a pause and after a reboot', async (context) => {
    await blockWriter(context);
    for (const kind of ['pause', 'kill'] as const) {
      await worker.cluster.inject({ kind, node: 'w1' });
      await worker.cluster.act('w1', 'start');
      await expect.poll(() => exec('pgrep -x dd || :'), eventually).toBe('');
      // Early in the boot, systemd-run cannot reach systemd.
      await expect.poll(() => exec('systemd-run --quiet true'), eventually).toBe('');

      await startBlockedWriter();
    }

    // The slow disk holds up the boot, which must not run into the fault of the next test.
    await worker.cluster.heal();
    await expect.poll(() => exec('systemctl is-active etcd2'), eventually).toBe('active\n');
  });

  it('heals a slowed disk after `docker kill`, which waits for the held write', async (context) => {
    const container = (await worker.cluster.resolve('w1')).container ?? '';
    await blockWriter(context);
    const killed = worker.cli.run(['docker', 'kill', container]);
    const canExec = async (): Promise<boolean> =>
      (await worker.cli.run(['docker', 'exec', container, 'true'])).code === 0;
    await expect.poll(canExec, eventually).toBe(false);

    await worker.cluster.heal();
    await killed;
    await worker.cluster.act('w1', 'start');

    expect(await sync('file')).toBe('');
  });

  it('gets a fault that was injected during a pause, and refuses `cp` until it runs', async () => {
    await worker.cluster.pause('w1');
    await worker.cluster.failDisk('w1');
    await expect(worker.cli.corral('cp', `w1:${disk}`, 'copy')).rejects.toThrow(
      'only while w1 is running',
    );
    await worker.cluster.act('w1', 'start');

    await expect(sync('file')).rejects.toThrow('Input/output error');
  });

  it('gets working disks from the next daemon', async () => {
    await worker.cluster.failDisk('w1');
    await killDaemon(worker.cli.home);

    await expect.poll(() => sync('adopted'), eventually).toBe('');
  });

  it('keeps its files and their size on the host across `stop` and `upgrade`', async () => {
    const image = `corral-disks-test:${process.pid}`;
    const input = `FROM ${nodeImageReference()}\nLABEL test=disks\n`;
    execFileSync('docker', ['build', '--tag', image, '-'], { input, stdio: 'pipe' });
    images.push(image);
    await exec('echo 3 >kept');

    await worker.cli.corral('stop');
    await worker.cli.corral('start');
    await worker.cli.corral('upgrade', '--to', image);

    expect(await exec('cat kept')).toBe('3\n');
    expect(parseInt(await exec('du -sm /usr/lib/corral/disk-files'), 10)).toBeLessThan(40);
  });

  it('rejects an upgrade to an image without disks', async () => {
    const image = `corral-disks-test:${process.pid}-old`;
    const args = ['import', '--change', 'LABEL io.corral.image=node', '-', image];
    execFileSync('docker', args, { input: Buffer.alloc(1024) });
    images.push(image);

    await expect(worker.cli.corral('upgrade', '--to', image)).rejects.toThrow(
      'cannot mount the disks',
    );
  });

  it('fails the boot of a node whose disk cannot be mounted, and removes the disk with it', async () => {
    const before = listDockerResources(worker.cli.home);
    await worker.cli.corral('node', 'add');
    const script = 'cd /usr/lib/corral/disk-files; rm 0.ext4; truncate -s 32M 0.ext4';
    await worker.cli.corral('exec', 'w2', '--', 'sh', '-ec', script);

    await expect(worker.cli.corral('node', 'reboot', 'w2')).rejects.toThrow(
      `w2 cannot mount its disk: ${disk}`,
    );
    await worker.cli.corral('node', 'rm', 'w2');
    expect(listDockerResources(worker.cli.home)).toEqual(before);
  });

  it('leaves nothing after `down` without a daemon, although a write is held back', async (context) => {
    // The sequence number changes when a device is detached, even if another node then takes it.
    const device = (await exec('cat /run/corral-disks/0.device')).replace('/dev', '/sys/block');
    const readSequence = (): string => readFileSync(`${device}/diskseq`, 'utf8');
    const sequence = readSequence();
    await blockWriter(context);
    await killDaemon(worker.cli.home);

    await worker.cli.corral('down');

    expect(listDockerResources(worker.cli.home)).toEqual([]);
    await expect.poll(readSequence, eventually).not.toBe(sequence);
  });
});

describeMemberOnDisk('corral');
