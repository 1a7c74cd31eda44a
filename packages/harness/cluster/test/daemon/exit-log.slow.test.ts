// Tests when the daemon exits, and that its log and the cluster's status give the reason.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, closeSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Cluster } from '../../src/client/cluster.js';
import { callDaemon } from '../../src/daemon/rpc/call-daemon.js';
import { startDaemon } from '../../src/daemon/start-daemon.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';
import { testPlan } from '../support/plan.js';
import { createTempDir } from '../support/temp-dir.js';

const daemonMain = join(import.meta.dirname, '../../dist/daemon/main.js');
const plan = testPlan({ name: 'k' }, { number: 243, discoveryPort: 0 });
/** Evaluates the test's messages in the daemon. */
const preloadScript = `
  const exhaust = () => { for (;;) require('node:fs').openSync('/dev/null'); };
  process.on('message', (code) => void eval(code));`;
const exhaustQuietly = 'try { exhaust(); } catch {}';

async function startTestDaemon() {
  const home = createTempDir();
  const state = new ClusterState(home, 'k');
  state.createPlan(plan, process.pid);
  const preloadFile = join(home, 'preload.cjs');
  writeFileSync(preloadFile, preloadScript);
  const args = [process.execPath, '-r', preloadFile, daemonMain, state.dir, 'adopt'];
  const log = openSync(state.daemonLog, 'a');
  const daemon = spawn('sh', ['-c', 'ulimit -n 256 && exec "$@"', 'sh', ...args], {
    stdio: ['ignore', 'ignore', log, 'ipc'],
  });
  onTestFinished(() => {
    daemon.kill('SIGKILL');
    closeSync(log);
  });
  const exited = once(daemon, 'exit');
  const cluster = Cluster.attach(home, 'k');
  const readLog = (): string => readFileSync(state.daemonLog, 'utf8');
  await expect.poll(readLog).toContain('the cluster daemon has started');
  // This waits until the daemon and its worker thread are ready.
  await callDaemon(state, 'hasClients', { caller: process.pid });
  const readNotes = async () => {
    await exited;
    return (await cluster.status()).notes;
  };
  return { daemon, state, cluster, exited, readLog, readNotes };
}

it.each([
  ["process.kill(process.pid, 'SIGTERM')", 'it received SIGTERM'],
  ["process.kill(process.pid, 'SIGUSR2')", 'it received SIGUSR2'],
  ["throw new Error('a bug')", 'an uncaught error: a bug'],
  ["Promise.reject(new Error('a bug'))", 'an uncaught error: a bug'],
  ['process.exit(3)', 'an unknown cause'],
  ["process.kill(process.pid, 'SIGKILL')", 'logged no reason'],
])('explains an exit by %s, even without a free descriptor', async (code, reason) => {
  const { daemon, state, readNotes } = await startTestDaemon();

  daemon.send(`${exhaustQuietly}; ${code}`);

  const [note] = (await readNotes()) ?? [];
  expect(note).toContain(reason);
  expect(note).toContain(state.daemonLog);
});

it('logs an exit that a command requested, and leaves it out of the status', async () => {
  const { cluster, readLog, readNotes } = await startTestDaemon();

  await cluster.stop();

  expect(await readNotes()).toBeUndefined();
  expect(readLog()).toContain('"reason":"a command stopped the cluster"');
});

it('does not report the exit of a daemon that failed to get the lock', async () => {
  const { daemon, state, readLog, readNotes } = await startTestDaemon();
  await startDaemon(state, 'adopt');
  await expect.poll(readLog).toContain('EADDRINUSE');

  daemon.kill('SIGKILL');

  expect(await readNotes()).toEqual([expect.stringContaining('logged no reason')]);
});

it('limits its own log, and still explains its exit', async () => {
  const { daemon, state, readLog, readNotes } = await startTestDaemon();

  appendFileSync(state.daemonLog, `${'x'.repeat(1_023)}\n`.repeat(17 * 1_024));
  await expect.poll(() => readLog().length).toBeLessThan(1024 * 1024);
  daemon.kill('SIGUSR2');

  expect(await readNotes()).toEqual([expect.stringContaining('SIGUSR2')]);
});

it('survives a task that finds no free descriptor', async () => {
  const { daemon, readLog, readNotes } = await startTestDaemon();

  // Repeat it, because a connection that closes frees a descriptor.
  daemon.send('setInterval(exhaust, 100)');

  await expect.poll(readLog).toContain('a task failed for lack of file descriptors');
  await expect.poll(readLog).toContain('has run out of file descriptors');
  daemon.kill('SIGUSR2');
  expect(await readNotes()).toEqual([expect.stringContaining('SIGUSR2')]);
});

it('keeps running with a damaged plan, and exits once the plan is gone', async () => {
  const { state, exited, readLog } = await startTestDaemon();
  const path = join(state.dir, 'plan.json');

  writeFileSync(path, '{');
  await expect.poll(readLog).toContain("cannot read the cluster's directory");
  rmSync(path);

  await exited;
  expect(readLog()).toContain('was deleted or replaced');
});
