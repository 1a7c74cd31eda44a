// Tests the life cycle of the disks from `--disk`, their guard, and faults that overlap. What each fault does to a
// program is tested in e2e/tests/reach.
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { TestContext } from 'vitest';
import { Cluster } from '@corral/cluster';
import { nodeImageReference } from '@corral/images';
import { DefaultCluster } from '../../support/default-cluster.js';
import { docker, killDaemon, listDockerResources } from '../../support/docker.js';
import { canBoot } from '../../support/each-runtime.js';

const eventually = { timeout: 60_000, interval: 100 };
const options = { timeout: 180_000 };
const hasDocker = canBoot('docker');
const disk = '/srv/my data';

describe.runIf(hasDocker)('a worker with two disks', options, () => {
  let cli: DefaultCluster;
  let cluster: Cluster;
  const images: string[] = [];
  const exec = (script: string): Promise<string> =>
    cli.corral('exec', 'w1', '--', 'sh', '-ec', `cd '${disk}'; ${script}`);
  const sync = (name: string): Promise<string> => exec(`/bin/echo 1 >${name}; sync ${name} .`);

  /** The writer would need days, so whatever waits for it times out. */
  async function blockWriter({ skip }: TestContext): Promise<void> {
    await cluster.slowDisk('w1', { delayMs: 600_000 }).catch((error: unknown) => {
      skip(String(error).includes('I/O controller'), String(error));
      throw error;
    });
    await startBlockedWriter();
  }

  async function startBlockedWriter(): Promise<void> {
    await exec('systemd-run --same-dir dd if=/dev/zero of=blocked.$$ bs=1M count=1 oflag=direct');
    await expect.poll(() => exec('ps -C dd -o state='), eventually).toContain('D');
  }

  beforeAll(async () => {
    const disks = [`--disk=worker=${disk}:64M`, '--disk=w1=/srv/other:32M'];
    cli = await DefaultCluster.up('docker', '--central=1', '--workers=1', ...disks);
    cluster = Cluster.attach(cli.home, 'default');
  }, 600_000);
  afterEach(async () => {
    if (Cluster.list(cli.home).length > 0) await cluster.heal();
  }, 180_000);
  afterAll(async () => {
    await cli[Symbol.asyncDispose]();
    for (const image of images) docker('rmi', image);
  }, 180_000);

  it('starts with empty disks, and is the only node with access to loop devices', async () => {
    const rules = (await cluster.status()).nodes.map(({ container }) =>
      docker('inspect', '--format={{.HostConfig.DeviceCgroupRules}}', container ?? ''),
    );

    expect(rules).toEqual(['[]', '[b 7:* rwm c 10:237 rwm]']);
    expect(await exec('ls -A; findmnt -no FSTYPE /srv/other')).toBe('ext4\n');
  });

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

      await expect(cluster.fillDisk('w1')).rejects.toThrow(`${path} is no longer the disk`);
      await expect(cluster.failDisk('w1')).rejects.toThrow(`${path} is no longer the disk`);
      await expect(cluster.corrupt('w1')).rejects.toThrow(`${path} is no longer the disk`);

      expect(await exec(`cd '${path}'; echo intact >file; sync file; cat file`)).toBe('intact\n');
      expect(await cluster.faults()).toEqual([]);
    },
  );

  it('does not break a loop device whose file is not the one of the disk', async () => {
    const file = '/usr/lib/corral/disk-files/0.ext4';
    await exec(`mv ${file} ${file}.moved; touch ${file}`);
    onTestFinished(async () => {
      await exec(`mv ${file}.moved ${file}`);
    });

    await expect(cluster.failDisk('w1')).rejects.toThrow('is no longer the disk');

    expect(await sync('intact')).toBe('');
  });

  it('does not empty another file system', async () => {
    const path = '/run/corral-disks/0/data';
    await exec(`mount -t tmpfs tmpfs ${path}; echo intact >${path}/file`);
    onTestFinished(async () => {
      await exec(`cd /; umount ${path}`);
    });

    await expect(cluster.reset()).rejects.toThrow(`${disk} is no longer the disk`);

    expect(await exec(`cat ${path}/file`)).toBe('intact\n');
  });

  it("fills all disks without using the host's space, also after a reboot", async () => {
    await cluster.fillDisk('w1');
    await cluster.act('w1', 'reboot');

    await expect(sync('file')).rejects.toThrow('No space left');
    await expect(sync('/srv/other/file')).rejects.toThrow('No space left');
    expect(parseInt(await exec('du -sm /usr/lib/corral/disk-files'), 10)).toBeLessThan(10);
  });

  describe.for(['slowed', 'full', 'failed'] as const)('that are %s', (state) => {
    it.for(['kill', 'power-loss', 'stop', 'pause', 'pause kill', 'pause power-loss'])(
      'takes `%s`, and heals with its synced data',
      async (faults, context) => {
        const name = `${state}-${faults.replace(' ', '-')}`;
        await sync(name);
        if (state === 'slowed') await blockWriter(context);
        else await (state === 'full' ? cluster.fillDisk('w1') : cluster.failDisk('w1'));

        for (const kind of faults.split(' ')) await cli.corral('fault', kind, 'w1', '--no-wait');
        await cluster.heal();

        await sync('healed');
        expect(await exec(`cat ${name}`)).toBe('1\n');
      },
    );
  });

  it.for([
    ['kill', '2\n'],
    ['power-loss', ''],
  ] as const)('leaves the right unsynced data after `%s` in a pause', async ([kind, expected]) => {
    await exec(`sync -f .; echo 2 >unsynced-${kind}`);
    await cluster.pause('w1');
    await cluster.inject({ kind, node: 'w1' });
    await cluster.heal();

    expect(await exec(`cat unsynced-${kind} || :`)).toBe(expected);
  });

  it('corrupts a file although a write is held back', async (context) => {
    await sync('slow');
    await blockWriter(context);

    await cluster.corrupt('w1', { files: `${disk}/slow` });
    await cluster.heal();

    expect(await exec('echo 1 | cmp -l slow - | wc -l')).toBe('1\n');
  });

  it('corrupts nothing on a node without a disk, or on a failed disk', async () => {
    await cluster.failDisk('w1');

    await expect(cluster.corrupt('n1')).rejects.toThrow('n1 has no disk of its own');
    await expect(cluster.corrupt('w1')).rejects.toThrow('a disk fault has shut down');
  });

  it('stays slow after a pause and after a reboot', async (context) => {
    await blockWriter(context);
    for (const kind of ['pause', 'kill'] as const) {
      await cluster.inject({ kind, node: 'w1' });
      await cluster.act('w1', 'start');
      await expect.poll(() => exec('pgrep -x dd || :'), eventually).toBe('');

      await startBlockedWriter();
    }
  });

  it('heals a slowed disk after `docker kill`, which waits for the held write', async (context) => {
    const container = (await cluster.resolve('w1')).container ?? '';
    await blockWriter(context);
    const killed = cli.run(['docker', 'kill', container]);
    const canExec = async (): Promise<boolean> =>
      (await cli.run(['docker', 'exec', container, 'true'])).code === 0;
    await expect.poll(canExec, eventually).toBe(false);

    await cluster.heal();
    await killed;
    await cluster.act('w1', 'start');

    expect(await sync('file')).toBe('');
  });

  it('gets a fault that was injected during a pause, and refuses `cp` until it runs', async () => {
    await cluster.pause('w1');
    await cluster.failDisk('w1');
    await expect(cli.corral('cp', `w1:${disk}`, 'copy')).rejects.toThrow(
      'only while w1 is running',
    );
    await cluster.act('w1', 'start');

    await expect(sync('file')).rejects.toThrow('Input/output error');
  });

  it('gets working disks from the next daemon', async () => {
    await cluster.failDisk('w1');
    await killDaemon(cli.home);

    await expect.poll(() => sync('adopted'), eventually).toBe('');
  });

  it('keeps its files and their size on the host across `stop` and `upgrade`', async () => {
    const image = `corral-disks-test:${process.pid}`;
    const input = `FROM ${nodeImageReference()}\nLABEL test=disks\n`;
    execFileSync('docker', ['build', '--tag', image, '-'], { input, stdio: 'pipe' });
    images.push(image);
    await exec('echo 3 >kept');

    await cli.corral('stop');
    await cli.corral('start');
    await cli.corral('upgrade', '--to', image);

    expect(await exec('cat kept')).toBe('3\n');
    expect(parseInt(await exec('du -sm /usr/lib/corral/disk-files'), 10)).toBeLessThan(40);
  });

  it('rejects an upgrade to an image without disks', async () => {
    const image = `corral-disks-test:${process.pid}-old`;
    const args = ['import', '--change', 'LABEL io.corral.image=node', '-', image];
    execFileSync('docker', args, { input: Buffer.alloc(1024) });
    images.push(image);

    await expect(cli.corral('upgrade', '--to', image)).rejects.toThrow('cannot mount the disks');
  });

  it('fails the boot of a node whose disk cannot be mounted, and removes the disk with it', async () => {
    const before = listDockerResources(cli.home);
    await cli.corral('node', 'add');
    const script = 'cd /usr/lib/corral/disk-files; rm 0.ext4; truncate -s 32M 0.ext4';
    await cli.corral('exec', 'w2', '--', 'sh', '-ec', script);

    await expect(cli.corral('node', 'reboot', 'w2')).rejects.toThrow(
      `w2 cannot mount its disk: ${disk}`,
    );
    await cli.corral('node', 'rm', 'w2');
    expect(listDockerResources(cli.home)).toEqual(before);
  });

  it('leaves nothing after `down` without a daemon, although a write is held back', async (context) => {
    // The sequence number changes when a device is detached, even if another node then takes it.
    const device = (await exec('cat /run/corral-disks/0.device')).replace('/dev', '/sys/block');
    const readSequence = (): string => readFileSync(`${device}/diskseq`, 'utf8');
    const sequence = readSequence();
    await blockWriter(context);
    await killDaemon(cli.home);

    await cli.corral('down');

    expect(listDockerResources(cli.home)).toEqual([]);
    await expect.poll(readSequence, eventually).not.toBe(sequence);
  });
});

describe.runIf(hasDocker)('a member with its data on a disk', options, () => {
  it.for(['corral', 'etcd'])('gets real faults with --store %s', async (store, { skip }) => {
    skip(
      store === 'etcd' && spawnSync('etcd', ['--version']).status !== 0,
      'etcd is not installed',
    );
    const flags = ['--central=1', '--workers=0', `--store=${store}`, '--disk=/var/lib/etcd2'];
    await using cli = await DefaultCluster.up('docker', ...flags);
    const cluster = Cluster.attach(cli.home, 'default');
    const etcdctl = (...args: readonly string[]): Promise<string> => cli.corral('etcdctl', ...args);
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
