// Tests what commands do with a daemon that an older release started.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { Cluster } from '@corral/cluster';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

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
