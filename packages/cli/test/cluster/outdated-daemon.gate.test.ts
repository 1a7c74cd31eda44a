// Tests what commands do with a daemon that an older release started, or whose Node has been uninstalled.
import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { constants, copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createTempHome, runAsSubprocess, runInProcess } from '../run-cli.js';

// Each test boots a cluster, possibly on a loaded machine.
vi.setConfig({ testTimeout: 60_000 });

/** Like the released daemons, it writes a secret without a revision. It only knows how to shut down. */
const outdatedDaemonSource = `
import { writeFileSync } from 'node:fs';
import { daemonLock, serveCalls } from '@corral/kit';
const dir = process.argv[2];
const secret = '1234'.repeat(8);
const lock = daemonLock(dir);
lock.acquire();
const handleCall = async ({ method }) => {
  if (method === 'undoing') return false;
  if (method === 'shutdown') process.exit(0);
  throw new Error('the keeper knows no method ' + method);
};
await serveCalls(lock.socketPath, handleCall, { secret });
writeFileSync(dir + '/secret', secret + '\\n');
console.log('listening');
`;

async function bootCluster() {
  const home = createTempHome(onTestFinished);
  const corral = (...args: readonly string[]) => runInProcess(args, { home });
  onTestFinished(async () => {
    await corral('down', '--all');
  });
  expect(await corral('up', '--central', '1', '--workers', '0')).toMatchObject({ code: 0 });
  await corral('etcdctl', 'put', 'greeting', 'hello');
  return { corral, cluster: Cluster.attach(home, 'default') };
}

async function swapInOutdatedDaemon(cluster: Cluster): Promise<ChildProcess> {
  await cluster.stop();
  // The script comes from stdin, so that the directory is the second argument, as for a real daemon.
  const daemon = spawn(process.execPath, ['-', cluster.folder], {
    cwd: import.meta.dirname,
    env: { ...process.env, NODE_OPTIONS: '--input-type=module' },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  onTestFinished(() => void daemon.kill('SIGKILL'));
  daemon.stdin.end(outdatedDaemonSource);
  await once(daemon.stdout, 'data');
  return daemon;
}

it('replaces an outdated daemon once for concurrent commands, and keeps the data', async () => {
  const { corral, cluster } = await bootCluster();
  const daemon = await swapInOutdatedDaemon(cluster);

  const results = await Promise.all([
    corral('etcdctl', 'get', 'greeting'),
    corral('status'),
    corral('up'),
  ]);

  expect(results).toMatchObject([
    { code: 0, stdout: 'greeting\nhello\n' },
    { code: 0 },
    { code: 0 },
  ]);
  expect(results.filter(({ stderr }) => stderr.includes('replacing the daemon'))).toHaveLength(1);
  expect(daemon.signalCode).toBe('SIGTERM');
});

it('stops a cluster with an outdated daemon without restarting it first', async () => {
  const { corral, cluster } = await bootCluster();
  await swapInOutdatedDaemon(cluster);

  const { code, stderr } = await corral('stop');

  expect([code, await cluster.isRunning()]).toEqual([0, false]);
  expect(stderr).not.toContain('replacing the daemon');
});

it('heals a killed node after the Node that booted the cluster was uninstalled', async ({
  skip,
}) => {
  const home = createTempHome(onTestFinished);
  const corral = (...args: readonly string[]) => runInProcess(args, { home });
  onTestFinished(async () => {
    await corral('down', '--all');
  });
  const oldNode = join(home, 'node');
  copyFileSync(process.execPath, oldNode, constants.COPYFILE_FICLONE);
  skip(spawnSync(oldNode, ['-v']).status !== 0, 'a copy of this Node does not find its libraries');
  const command = [oldNode, join(import.meta.dirname, '../../bin/corral.js')];
  const boot = await runAsSubprocess(['up', '--central=1', '--workers=0'], { home, command });
  expect(boot).toMatchObject({ code: 0 });
  await corral('etcdctl', 'put', 'greeting', 'hello');
  await corral('fault', 'kill', 'n1');
  rmSync(oldNode);

  const healed = await corral('fault', 'heal', '--all');

  expect(healed).toMatchObject({ code: 0 });
  expect(healed.stderr).toContain(`because ${oldNode} has been removed`);
  const read = await corral('etcdctl', 'get', 'greeting');
  expect(read).toMatchObject({ code: 0, stdout: 'greeting\nhello\n' });
  expect(read.stderr).not.toContain('replacing the daemon');
});
