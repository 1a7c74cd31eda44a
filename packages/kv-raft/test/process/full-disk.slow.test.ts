// Tests members on real file systems that are full. ext4 overwrites in place, while Btrfs needs new
// space for every write. With compression, a reserve file of zeros would hold no space.
import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { closeSync, openSync, readdirSync, rmSync, writeSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { createMemberConfigs, spawnEtcd2 } from '../support/etcd2.js';
import { sendForm, get, parseV2Response } from '../support/api/exchange.js';
import { waitForStartup, temporaryDirectory } from '../support/member.js';
import { loopbackPrefix } from '../support/loopback.js';
import { cleanEnvironment, stopChild } from '../support/programs.js';

const pollOptions = (description: string): Parameters<typeof poll>[1] => {
  return { what: description, timeoutMs: 60_000, clock: systemClock };
};

type Disk = AsyncDisposable & { readonly dir: string };

/**
 * Mounts a small loopback disk in a helper process's private mount namespace. Other processes reach
 * it through /proc/PID/root.
 */
async function mountDisk(directory: string, fsType: string, options: string): Promise<Disk> {
  const [image, mountPoint] = [join(directory, 'image'), join(directory, 'mounted')];
  await mkdir(mountPoint);
  const script =
    `truncate -s 160M "$1" && mkfs.${fsType} -q "$1" >&2 && mount -o loop${options} "$1" "$2" && ` +
    'echo mounted && exec sleep 1000';
  const holder = spawn('unshare', ['-m', 'sh', '-c', script, 'sh', image, mountPoint], {
    env: cleanEnvironment(),
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  for (const stream of [holder.stdout, holder.stderr]) {
    stream.on('data', (data: Buffer) => (output += data.toString('utf8')));
  }
  const isSettled = (): boolean => output.includes('mounted\n') || holder.exitCode !== null;
  await poll(() => isSettled() || undefined, pollOptions('the disk to be mounted'));
  if (holder.exitCode !== null) throw new Error(`no ${fsType} here: ${output}`);
  return {
    dir: `/proc/${holder.pid ?? 0}/root${mountPoint}`,
    [Symbol.asyncDispose]: () => stopChild(holder, 'SIGKILL'),
  };
}

/** Whether this machine cannot mount a file system of this type. If so, prints the reason. */
function isUnavailable(fsType: string): boolean {
  const isRoot = process.getuid?.() === 0;
  const script = `command -v mkfs.${fsType} && grep -qw ${fsType} /proc/filesystems && mount -t tmpfs x /mnt`;
  const probe = spawnSync('unshare', ['-m', 'sh', '-c', `modprobe -q ${fsType}; ${script}`]);
  if (isRoot && probe.status === 0) return false;
  const reason = isRoot ? `no mkfs.${fsType}, kernel without it, or no mounts` : 'mounts need root';
  console.log(`a full ${fsType} is not tested: ${reason}`);
  return true;
}

const unavailable = { btrfs: isUnavailable('btrfs'), ext4: isUnavailable('ext4') };

/** Fills the disk with an incompressible file. */
function fillDisk(dir: string, name: string): void {
  const randomData = randomBytes(2 ** 20);
  const fd = openSync(join(dir, `ballast-${name}`), 'w');
  for (let bytes = randomData.length; bytes >= 512;) {
    try {
      writeSync(fd, randomData.subarray(0, bytes));
    } catch {
      bytes /= 2;
    }
  }
  closeSync(fd);
}

function freeSpace(dir: string): void {
  for (const name of readdirSync(dir)) {
    if (name.startsWith('ballast-')) rmSync(join(dir, name));
  }
}

// The cases mostly wait for the member to recheck the free space, so they run concurrently, each on
// its own loopback address.
describe.each([
  ['btrfs', '', `${loopbackPrefix}.1`],
  ['btrfs', ',compress-force=zstd', `${loopbackPrefix}.2`],
  ['ext4', '', `${loopbackPrefix}.3`],
] as const)('a member on a full %s (%s)', { concurrent: true }, (fsType, options, address) => {
  it.skipIf(unavailable[fsType])(
    'rejects writes until space is freed, and loses no acknowledged write',
    async () => {
      await using directory = await temporaryDirectory();
      await using disk = await mountDisk(directory.path, fsType, options);
      const [memberConfig] = await createMemberConfigs(disk.dir, ['one']);
      const url = memberConfig!.url.replace('127.0.0.1', address);
      const args = memberConfig!.args.map((arg) => arg.replaceAll('127.0.0.1', address));
      const acknowledged: string[] = [];
      const put = async (key: string, value = 'v'): ReturnType<typeof sendForm> => {
        const response = await sendForm(url, 'PUT', `/v2/keys/${key}`, `value=${value}`);
        if (response.status === 201) acknowledged.push(key);
        return response;
      };
      const first = spawnEtcd2(args);
      try {
        await waitForStartup(url);
        for (let i = 0; i < 20; i += 1) await put(`before${i}`);

        // Btrfs returns reserved space at any time, and the member then accepts writes again. So
        // the disk is refilled until the member rejects even a small write.
        let round = 0;
        const rejectedPut = await poll(
          async () => {
            round += 1;
            fillDisk(disk.dir, String(round));
            await put(`large${round}`, 'x'.repeat(50_000));
            const response = await put(`small${round}`);
            return response.status === 201 ? undefined : response;
          },
          { ...pollOptions('a write to be rejected'), intervalMaxMs: 5 },
        );
        const readResponse = await get(url, '/v2/keys/before1');

        expect([rejectedPut.status, parseV2Response(rejectedPut).cause]).toEqual([
          500,
          'etcdserver: no space',
        ]);
        expect(readResponse.status).toBe(200);
        expect(first.child.exitCode).toBeNull();
      } finally {
        await first[Symbol.asyncDispose]();
      }
      await using second = spawnEtcd2(args);
      const startupPattern = /ready to serve client requests|will start when space is available/;
      await poll(
        () => startupPattern.test(second.stderr()) || undefined,
        pollOptions('the member to report that it is ready or waiting for space'),
      );

      freeSpace(disk.dir);
      await second.waitForLog('ready to serve client requests');
      await poll(
        async () => (await put('after')).status < 300 || undefined,
        pollOptions('writes to be accepted'),
      );
      const keys = parseV2Response(await get(url, '/v2/keys/')).node?.nodes?.map(({ key }) => key);

      expect(acknowledged.filter((key) => !keys?.includes(`/${key}`))).toEqual([]);
      expect(second.child.exitCode).toBeNull();
    },
  );
});
