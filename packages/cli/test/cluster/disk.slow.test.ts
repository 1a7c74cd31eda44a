// A member on a full or read-only disk still responds, so no command may call it healthy. Each
// cluster runs on a small tmpfs in a private mount namespace.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import type { ClusterStatus } from '@corral/cluster';
import { findTool } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createTempHome, launcher, runAsSubprocess } from '../run-cli.js';

const canMount = spawnSync('unshare', ['-rm', 'mount', '-t', 'tmpfs', 'x', '/mnt']).status === 0;
if (!canMount) reportNotTested('full and read-only disks: cannot mount in a user namespace');
const hasEtcd = findTool('etcd', process.env, []) !== undefined;
if (!hasEtcd) reportNotTested('a real etcd on a full disk: etcd is not on PATH');

async function bootOnSmallDisk(upOptions: string) {
  const home = createTempHome(onTestFinished);
  const script = 'mount -t tmpfs -o size=300m small "$0" && echo mounted && exec cat';
  const holder = spawn('unshare', ['-rm', 'sh', '-c', script, home]);
  await once(holder.stdout, 'data');
  const command = ['nsenter', '-t', `${holder.pid}`, '-U', '-m', '--preserve-credentials'];
  const environment = { CORRAL_NAME: `disk-${process.pid}` };
  const run = (args: readonly string[]) => runAsSubprocess(args, { home, command, environment });
  const corral = (line: string) => run([launcher, ...line.split(' ')]);
  const shell = (line: string) => run(['sh', '-c', `cd "$CORRAL_HOME" && ${line}`]);
  onTestFinished(async () => {
    await shell('umount clusters/*/nodes/n1/root/var/lib/etcd2');
    await corral('down');
    holder.stdin.end();
    await once(holder, 'exit');
  });
  expect(await corral(`up --workers 0 ${upOptions}`)).toMatchObject({ code: 0 });
  const status = async () => JSON.parse((await corral('status -o json')).stdout) as ClusterStatus;
  return { corral, shell, status, fill: () => shell('cat /dev/zero >>fill') };
}

describe.runIf(canMount)('a cluster whose disk', () => {
  it('is full is degraded until there is space, and reporting that writes nothing', async () => {
    const { corral, shell, status, fill } = await bootOnSmallDisk('--central 1');
    const [url] = (await status()).nodes[0]!.clientUrls;
    const post = async (path: string, body: object) =>
      (await fetch(`${url}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) })).text();
    const put = () => post('kv/put', { key: btoa('k'), value: btoa('v'.repeat(900_000)) });
    /** Includes the revision and the Raft index. */
    const position = () => post('maintenance/status', {});
    // A member that is still setting space aside gives it back when the disk fills, and could then recover.
    const findSetAside = async () =>
      (await shell('find clusters/*/nodes -name reserve -o -name next.tmp -size 8192k')).stdout;
    await expect.poll(async () => (await findSetAside()).trim().split('\n')).toHaveLength(2);

    await fill();
    await expect.poll(put).toContain('the disk of this member is full');
    const before = await position();

    expect(await status()).toMatchObject({
      state: 'degraded',
      tolerates: 0,
      nodes: [{ disk: { problem: 'full', path: expect.stringContaining('/nodes/n1/') as string } }],
    });
    const { stdout: text } = await corral('status');
    expect(text).toMatch(/^DEGRADED {2}the disk of n1 is full · writes fail/);
    expect(text).toContain('df -h ');
    const waited = await corral('wait ready --timeout 1s');
    expect(waited.stderr).toContain('the disk of n1 is full');
    expect(waited.code).not.toBe(0);
    expect((await corral('check run')).stderr).toContain('the disk of n1 is full');
    expect(await position()).toBe(before);

    await shell('rm fill');
    expect(await corral('wait ready')).toMatchObject({ code: 0 });
    const recovered = await position();
    await Promise.all([corral('status'), corral('wait ready'), corral('wait converged')]);
    expect(await position()).toBe(recovered);
    expect(await put()).toContain('"revision"');
  });

  it.each(hasEtcd ? ['corral', 'etcd'] : ['corral'])(
    'is full names it at every start, with --store %s',
    async (store) => {
      const { corral, shell, status, fill } = await bootOnSmallDisk(`--central 1 --store ${store}`);
      // A member that was still preallocating its log gives that space back when the disk fills.
      await expect
        .poll(() => fill().then(status))
        .toMatchObject({ nodes: [{ disk: { problem: 'full' } }] });
      // Take away the space that the member has set aside.
      const exhaust = async () => {
        await shell('find clusters -name reserve -delete -o -name "*.tmp" -delete');
        // At startup, a real etcd frees the unused part of its log and allocates it again. If that
        // allocation failed, the disk would no longer be full.
        if (store === 'etcd') {
          const log = 'clusters/*/nodes/n1/root/var/lib/etcd2/member/wal/*.wal';
          expect(await shell(`fallocate --punch-hole -o 256K -l 64M ${log}`)).toMatchObject({
            code: 0,
          });
        }
        await fill();
      };

      await corral('node stop n1');
      await exhaust();
      const nodeStart = await corral('node start n1');
      await corral('stop');
      await exhaust();

      // A member may get by on the space that its log has preallocated, and then starts degraded.
      for (const { stdout, stderr } of [nodeStart, await corral('start'), await corral('up')]) {
        expect(stdout + stderr).toMatch(/disk.* is full[^]*df -h /);
      }
      await shell('rm fill');
      const { code, stderr } = await corral('start');
      expect(code, stderr).toBe(0);
    },
  );

  it('is full fails with E_DISK_LOW if the member has no space to start', async () => {
    const { corral, shell, fill } = await bootOnSmallDisk('--central 1');
    await corral('stop');
    // Without its data directory, the member must allocate a new log.
    await shell('rm -r clusters/*/nodes/n1/root/var/lib/etcd2/member');
    await fill();

    const { code, stderr } = await corral('start');

    expect(stderr).toMatch(/E_DISK_LOW .*disk.* is full[^]*df -h /);
    expect(code).toBe(5);
  });

  it('is read-only is degraded, and names it when a start fails', async () => {
    const { corral, shell, status } = await bootOnSmallDisk('--central 3');

    await shell('d=$(echo clusters/*/nodes/n1/root/var/lib/etcd2) && mount -o bind,ro "$d" "$d"');

    await expect.poll(status).toMatchObject({
      state: 'degraded',
      tolerates: 0,
      nodes: [{ disk: { problem: 'read-only' } }, {}, {}],
    });
    expect((await corral('node restart n1')).stderr).toMatch(/the disk of n1 is read-only/);
  });
});
