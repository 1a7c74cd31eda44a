// Tests that a locked cluster number and its discovery port are unavailable to other Corral home
// directories, even while no part of the cluster is listening.
import { expect, it, onTestFinished, vi } from 'vitest';
import type { ClusterPlan } from '../../../src/model/plan/cluster-plan.js';
import { ClusterState } from '../../../src/model/state/cluster-state.js';
import { lockClusterNumber } from '../../../src/nodes/process/number-lock.js';
import { ProcessProvider } from '../../../src/nodes/process/provider.js';
import { testPlan } from '../../support/plan.js';
import { createTempDir } from '../../support/temp-dir.js';

const spec = { name: 'one', central: 1, workers: 0, cloudConfigs: {}, ignoreUnknown: false };

/**
 * Chooses and locks a number as `corral up` does. The first number tried depends on `home` and the
 * cluster name.
 */
async function chooseNumber(
  home: string,
): Promise<{ readonly number: number; readonly port: number; readonly release: () => void }> {
  const provider = new ProcessProvider();
  onTestFinished(() => provider.release());
  const { plan } = await provider.choose(home, spec);
  return { number: plan.number, port: plan.discoveryPort, release: () => provider.release() };
}

/** Whether the number is locked, for example because another cluster on this host has just taken it. */
async function isLocked(number: number): Promise<boolean> {
  const locks = await Promise.all([
    lockClusterNumber(number, 'maker'),
    lockClusterNumber(number, 'keeper'),
  ]);
  for (const lock of locks) lock?.close();
  return locks.includes(undefined);
}

it('gives different cluster numbers to clusters that are created concurrently', async () => {
  const home = createTempDir();

  const [first, second] = await Promise.all([chooseNumber(home), chooseNumber(home)]);

  expect(first.number).not.toBe(second.number);
});

it('does not choose the discovery port of a cluster that has not bound it yet', async () => {
  const home = createTempDir();

  const first = await chooseNumber(home);
  const second = await chooseNumber(home);

  expect(second.port).not.toBe(first.port);
});

it.for<[string, (port: number) => Partial<ClusterPlan>]>([
  ['--publish', (hostPort) => ({ publishedPorts: [{ node: 'n1', port: 80, hostPort }] })],
  ['--port', (port) => ({ ports: [port] })],
])("does not choose a stopped cluster's port from %s", async ([, toFields]) => {
  const home = createTempDir();
  const { port, release } = await chooseNumber(home);
  release();
  const stopped = { ...testPlan({ name: 'stopped' }, { number: 1 }), ...toFields(port) };
  new ClusterState(home, stopped.name).createPlan(stopped, process.pid);

  expect((await chooseNumber(home)).port).not.toBe(port);
});

it('reuses a released cluster number, but not one that a daemon has locked', async () => {
  const home = createTempDir();
  const first = await chooseNumber(home);
  first.release();
  const second = await chooseNumber(home);
  const daemonLock = await lockClusterNumber(second.number, 'keeper');
  onTestFinished(() => void daemonLock?.close());
  second.release();

  const third = await chooseNumber(home);

  expect(second.number === first.number || (await isLocked(first.number))).toBe(true);
  expect(third.number).not.toBe(second.number);
});

it('chooses a cluster number on macOS too, so that a plan can be shown', async () => {
  const home = createTempDir();
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
  onTestFinished(() => platform.mockRestore());
  const { number } = await chooseNumber(home);

  // Numbers are not locked on macOS, so the same one is chosen again.
  expect((await chooseNumber(home)).number).toBe(number);
});
