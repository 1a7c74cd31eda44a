// Tests real full disks with different write behavior. ext4 writes in place, Btrfs needs new space
// for every write, and with compression a file of zeros reserves no space.
import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { closeSync, openSync, readdirSync, rmSync, writeSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { planCluster, spawnEtcd2 } from '../support/etcd2.js';
import { form, get, parsed } from '../support/exchange.js';
import { settled, temporaryDirectory } from '../support/member.js';
import { ownNetwork } from '../support/own-network.js';
import { cleanEnvironment, endChild } from '../support/programs.js';

const patience = (what: string): Parameters<typeof poll>[1] => {
  return { what, timeoutMs: 60_000, clock: systemClock };
};

type Disk = AsyncDisposable & { readonly folder: string };

/**
 * Mounts a small loopback disk in a helper process's private mount namespace. Other processes reach
 * it through /proc/PID/root.
 */
async function mount(directory: string, maker: string, options: string): Promise<Disk> {
  const [image, folder] = [join(directory, 'image'), join(directory, 'mounted')];
  await mkdir(folder);
  const script =
    `truncate -s 160M "$1" && mkfs.${maker} -q "$1" >&2 && mount -o loop${options} "$1" "$2" && ` +
    'echo mounted && exec sleep 1000';
  const holder = spawn('unshare', ['-m', 'sh', '-c', script, 'sh', image, folder], {
    env: cleanEnvironment(),
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let said = '';
  for (const stream of [holder.stdout, holder.stderr]) {
    stream.on('data', (data: Buffer) => (said += data.toString('utf8')));
  }
  const isOver = (): boolean => said.includes('mounted\n') || holder.exitCode !== null;
  await poll(() => isOver() || undefined, patience('the disk to be mounted'));
  if (holder.exitCode !== null) throw new Error(`no ${maker} here: ${said}`);
  return {
    folder: `/proc/${holder.pid ?? 0}/root${folder}`,
    [Symbol.asyncDispose]: () => endChild(holder, 'SIGKILL'),
  };
}

/** Whether this file system type cannot be mounted here. If so, prints the reason. */
function missing(maker: string): boolean {
  const isRoot = process.getuid?.() === 0;
  const script = `command -v mkfs.${maker} && grep -qw ${maker} /proc/filesystems && mount -t tmpfs x /mnt`;
  const tried = spawnSync('unshare', ['-m', 'sh', '-c', `modprobe -q ${maker}; ${script}`]);
  if (isRoot && tried.status === 0) return false;
  const why = isRoot ? `no mkfs.${maker}, kernel without it, or no mounts` : 'mounts need root';
  console.log(`a full ${maker} is not tested: ${why}`);
  return true;
}

const without = { btrfs: missing('btrfs'), ext4: missing('ext4') };

/** Fills the disk with an incompressible file. */
function fill(folder: string, name: string): void {
  const noise = randomBytes(2 ** 20);
  const file = openSync(join(folder, `ballast-${name}`), 'w');
  for (let bytes = noise.length; bytes >= 512;) {
    try {
      writeSync(file, noise.subarray(0, bytes));
    } catch {
      bytes /= 2;
    }
  }
  closeSync(file);
}

function makeRoom(folder: string): void {
  for (const name of readdirSync(folder)) {
    if (name.startsWith('ballast-')) rmSync(join(folder, name));
  }
}

// The cases run concurrently, each on its own address, because they mostly wait for the next space
// check.
describe.each([
  ['btrfs', '', `${ownNetwork}.1`],
  ['btrfs', ',compress-force=zstd', `${ownNetwork}.2`],
  ['ext4', '', `${ownNetwork}.3`],
] as const)('a member on a full %s (%s)', { concurrent: true }, (maker, options, address) => {
  it.skipIf(without[maker])(
    'rejects writes, keeps acknowledged ones across a restart, and resumes when there is space',
    async () => {
      await using directory = await temporaryDirectory();
      await using disk = await mount(directory.path, maker, options);
      const [plan] = await planCluster(disk.folder, ['one']);
      const url = plan!.url.replace('127.0.0.1', address);
      const words = plan!.words.map((word) => word.replaceAll('127.0.0.1', address));
      const acknowledged: string[] = [];
      const put = async (key: string, value = 'v'): Promise<number> => {
        const answer = await form(url, 'PUT', `/v2/keys/${key}`, `value=${value}`);
        if (answer.status === 201) acknowledged.push(key);
        return answer.status;
      };
      const first = spawnEtcd2(words);
      const statuses = new Set<number>();
      try {
        await settled(url);
        for (let i = 0; i < 20; i += 1) await put(`before${i}`);

        fill(disk.folder, 'first');
        for (let i = 0; i < 300 && !statuses.has(500); i += 1) {
          statuses.add(await put(`full${i}`, 'x'.repeat(50_000)));
          // Consume any space that the member releases.
          fill(disk.folder, `again${i}`);
        }
        const refused = await form(url, 'PUT', '/v2/keys/late', 'value=1');
        const read = await get(url, '/v2/keys/before1');

        expect([refused.status, parsed(refused).cause]).toEqual([500, 'etcdserver: no space']);
        expect(read.status).toBe(200);
        expect(first.child.exitCode).toBeNull();
      } finally {
        await first[Symbol.asyncDispose]();
      }
      await using second = spawnEtcd2(words);
      const said = /ready to serve client requests|will start when space is available/;
      await poll(
        () => said.test(second.stderr()) || undefined,
        patience('the member to report that it is ready or waiting for space'),
      );

      makeRoom(disk.folder);
      await second.logged('ready to serve client requests');
      await poll(
        async () => (await put('after')) < 300 || undefined,
        patience('writes to be accepted'),
      );
      const keys = parsed(await get(url, '/v2/keys/')).node?.nodes?.map(({ key }) => key);

      expect(acknowledged.filter((key) => !keys?.includes(`/${key}`))).toEqual([]);
      expect(second.child.exitCode).toBeNull();
    },
  );
});
