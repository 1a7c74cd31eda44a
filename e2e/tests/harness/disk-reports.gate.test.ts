// Tests that what a power loss, a corruption or a full disk reports is what happened on the disks from `--disk`.
import { useNodeImage } from '@corral/cluster/testing';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { Cluster } from '@corral/cluster';
import { reportNotTested } from '@corral/kit/testing';
import { DefaultCluster } from '../../support/default-cluster.js';
import { docker } from '../../support/docker.js';
import { canBoot } from '../../support/each-runtime.js';

const eventually = { timeout: 60_000, interval: 100 };
const hasDocker = canBoot('docker');

function hasCachestat(): boolean {
  const kernel = docker('version', '--format={{.Server.KernelVersion}}');
  const isTooOld = /^([345]\.|6\.[0-4]\.)/.test(kernel);
  if (isTooOld)
    reportNotTested(`counting unsynced data needs Linux 6.5, but Docker runs on ${kernel}`);
  return !isTooOld;
}

describe.runIf(hasDocker)('a node with two disks', { timeout: 180_000 }, () => {
  useNodeImage();

  let cli: DefaultCluster;
  let cluster: Cluster;
  const exec = (script: string): Promise<string> =>
    cli.corral('exec', 'n1', '--', 'sh', '-ec', `cd /data; ${script}`);
  const toReport = (bytes: number) => [
    { node: 'n1', path: '/data', bytes },
    { node: 'n1', path: '/other', bytes: 0 },
  ];

  beforeAll(async () => {
    const disks = ['--disk=/data:32M', '--disk=/other:32M'];
    cli = await DefaultCluster.up('docker', '--central=1', '--workers=0', ...disks);
    cluster = Cluster.attach(cli.home, 'default');
  }, 600_000);
  afterEach(() => cluster.heal(), 180_000);
  afterAll(() => cli[Symbol.asyncDispose](), 180_000);

  describe.runIf(hasDocker && hasCachestat())('in a power loss', () => {
    it('counts each unsynced file once, and drops what it has counted', async () => {
      // A `sync` without -f would flush the disks of the other tests.
      await exec(String.raw`head -c 4096 /dev/zero | tee overwritten >synced; sync -f . /other
        head -c 4096 /dev/urandom | dd of=overwritten conv=notrunc status=none
        mkdir -p 'a b/c' mounted; head -c 100000 /dev/zero >"$(printf 'a b/c/new\n\377')"
        head -c 20 /dev/zero >linked; ln linked link; ln -s linked symlink; ln -s / root; mkfifo fifo
        mount -t tmpfs tmpfs mounted; echo elsewhere >mounted/file`);

      const output = await cli.corral('fault', 'power-loss', 'n1', '--no-wait');

      const text = 'unsynced file data: 104,116 bytes in n1:/data; none in n1:/other';
      expect(output).toContain(text);
      expect(await cli.corral('fault', 'ls')).toContain(text);
      expect((await cluster.faults())[0]?.unsyncedData).toEqual(toReport(104_116));
      await cluster.heal();
      expect(await exec('cmp overwritten synced; cat linked 2>/dev/null || :')).toBe('');
    });

    it('counts the data of a paused program, and none once the node is down', async () => {
      // ext4 flushes a file that was truncated as soon as anyone closes it.
      await exec(`echo old >truncated; sync -f .
        systemd-run --same-dir sh -c 'exec >truncated; echo 1234; touch /run/written; exec sleep infinity'`);
      await expect.poll(() => exec('ls /run'), eventually).toContain('written');
      await cluster.pause('n1');

      const output = await cli.corral('fault', 'power-loss', 'n1', '--no-wait', '-o', 'json');

      expect(JSON.parse(output)).toMatchObject({ unsyncedData: toReport(5) });
      const again = await cluster.powerLoss('n1', { allowMisses: true });
      expect(again?.unsyncedData).toEqual(toReport(0));
    });
  });

  describe('in a corruption', () => {
    it('flips one bit at the reported offset, and loses no unsynced data', async () => {
      await exec(`mkdir -p 'logs/é x'; seq 9999 | tee logs/copy >'logs/é x/1.blk'`);

      const fault = await cluster.corrupt('n1', { files: '/data/**/? x/**/[0-9].b*' });

      expect(fault?.damage).toMatchObject([{ path: '/data/logs/é x/1.blk', mode: 'flip' }]);
      await expect(cluster.corrupt('n1')).rejects.toThrow('are not mounted');
      await cluster.heal();
      // For each difference, cmp prints the position, which starts at 1, and both bytes in octal.
      const differences = await exec(
        'seq 9999 | cmp logs/copy; cmp -l logs/copy logs/*/1.blk 2>&1 || :',
      );
      const [, position, before = '', after = ''] =
        /^ *(\d+) +(\d+) +(\d+)\n$/.exec(differences) ?? [];
      expect(Number(position) - 1).toBe(fault?.damage?.[0]?.offset);
      expect((parseInt(before, 8) ^ parseInt(after, 8)).toString(2)).toMatch(/^10*$/);
    });

    it('truncates the same file for the same seed, also in a pause and on a full disk', async () => {
      const writeFiles = 'for i in $(seq 50); do seq 999 >/other/$i.log; done';
      const options = { files: '/other/*.log', mode: 'truncate', seed: 7 } as const;
      await exec(writeFiles);
      const [damage] = (await cluster.corrupt('n1', options))?.damage ?? [];
      await cluster.heal();
      await exec(writeFiles);
      await cluster.fillDisk('n1');
      await cluster.pause('n1');

      await cluster.corrupt('n1', options);
      await cluster.heal();

      expect(await exec(`find /other -name '*.log' ! -size 3888c -printf '%p %s'`)).toBe(
        `${damage?.path} ${damage?.offset}`,
      );
    });

    it('leaves the node running if only links, empty files or files off the disk match', async () => {
      await exec(`mkdir -p none/mounted /tmp/outside; cd none; echo 1 | tee mounted/file >/tmp/outside/file
        ln -s /tmp/outside dir; ln -s /tmp/outside/file link; mkfifo fifo; : >empty
        mount -t tmpfs tmpfs mounted; echo intact >mounted/file; echo 1 >../none.txt`);

      for (const files of ['/data/none/**', '/data/none/dir/file', '/tmp/outside/*', '/*.txt'])
        await expect(cluster.corrupt('n1', { files })).rejects.toThrow('no non-empty regular file');

      expect(await cluster.faults()).toEqual([]);
      expect(await exec('cat none/mounted/file')).toBe('intact\n');
    });
  });

  it('is full after each `disk --full`, until the last of them is healed', async () => {
    const write = (): Promise<string> => exec('dd if=/dev/zero of=new bs=64k count=1 conv=fsync');
    await exec('head -c 4M /dev/zero >old; sync -f .');
    const first = await cluster.fillDisk('n1');
    await exec('rm old; sync -f .');

    await cluster.fillDisk('n1');
    await expect(write()).rejects.toThrow('No space left');
    await cli.corral('fault', 'heal', String(first?.id));
    await expect(write()).rejects.toThrow('No space left');
    await cluster.heal();

    await expect(write()).resolves.toBe('');
  });

  it('fills a disk that has no free inode', async () => {
    await exec('cd /other; : >file; seq 100000 | xargs touch 2>/dev/null || :');

    await cluster.fillDisk('n1');

    await expect(exec('head -c 64k /dev/zero >>/other/file')).rejects.toThrow('No space left');
  });
});
