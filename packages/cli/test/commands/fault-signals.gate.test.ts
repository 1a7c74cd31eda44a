// Tests what real signals and closed pipes do to `corral fault`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Cluster } from '@corral/cluster';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { createTempHome, launcher, runInProcess, subprocessEnv } from '../run-cli.js';

const home = createTempHome(afterAll);
const cluster = new Cluster(home, 'default');
const listFaults = async (): Promise<readonly string[]> =>
  (await cluster.faults()).map(({ spec }) => spec.kind);

beforeAll(async () => {
  // The long timeout keeps a busy host from replacing the leader before a test pauses it.
  const args = ['up', '--workers', '0', '--set', 'election-timeout=5000'];
  const { code, stderr } = await runInProcess(args, { home });
  expect(code, stderr).toBe(0);
});
afterAll(() => runInProcess(['down', '--all'], { home }));
beforeEach(async () => {
  await cluster.heal();
  await cluster.waitFor.healthy();
});

function startFault(...args: readonly string[]) {
  const child = spawn(launcher, ['fault', ...args], { env: subprocessEnv(home) });
  onTestFinished(() => void child.kill('SIGKILL'));
  return { child, exit: once(child, 'exit') };
}

it.for([
  ['SIGINT', [130, null]],
  ['SIGTERM', [null, 'SIGTERM']],
  ['SIGHUP', [null, 'SIGHUP']],
] as const)('%s heals the fault of the command, and no other', async ([signal, expectedExit]) => {
  const { leader, followers } = await cluster.waitFor.roles();
  // The followers cannot elect a new leader, so the command waits for as long as it may.
  await cluster.partition(followers[0], followers[1]);
  const { child, exit } = startFault('pause', leader);
  await expect.poll(listFaults).toContain('pause');

  child.kill(signal);

  expect(await exit).toEqual(expectedExit);
  expect(await listFaults()).toEqual(['cut']);
});

it('leaves the fault active if nobody reads the output', async () => {
  const { child, exit } = startFault('pause', 'follower');

  child.stdout.destroy();
  child.stderr.destroy();

  expect(await exit).toEqual([0, null]);
  expect(await listFaults()).toEqual(['pause']);
});

it('leaves a node down that an earlier fault had killed', async () => {
  await cluster.kill('n1,n2');
  const interruption = new AbortController();
  const onLeave = (): void => interruption.abort();

  const { code } = await runInProcess(['fault', 'kill', 'n2,n3'], {
    home,
    signal: interruption.signal,
    onLeave,
  });

  const { nodes } = await cluster.status({ units: false });
  expect([code, ...nodes.map(({ state }) => state)]).toEqual([130, 'killed', 'killed', 'running']);
});
