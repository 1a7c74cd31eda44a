// Tests that a file that cannot be read is never taken for a missing one before a delete.
import { spawnSync } from 'node:child_process';
import fs, { existsSync, mkdirSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { collectGarbage, removeAbandonedClusters } from '../../src/client/garbage-collection.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';
import { testPlan } from '../support/plan.js';
import { createTempDir } from '../support/temp-dir.js';

const deadPid = spawnSync('true').pid;
const plan = testPlan({ name: 'a' });

/** Makes every access to `path` fail with EIO, which `existsSync` reports as false. */
function breakPath(path: string): void {
  const error = Object.assign(new Error('EIO: i/o error'), { code: 'EIO', syscall: 'open' });
  for (const name of ['existsSync', 'lstatSync', 'statSync', 'readFileSync'] as const) {
    const original = fs[name] as (...args: unknown[]) => never;
    const spy = vi.spyOn(fs, name).mockImplementation((...args: unknown[]) => {
      if (args[0] !== path) return original(...args);
      if (name === 'existsSync') return false as never;
      throw error;
    });
    onTestFinished(() => {
      spy.mockRestore();
      syncBuiltinESMExports();
    });
  }
  syncBuiltinESMExports();
}

it.each<[string, (state: ClusterState) => void]>([
  ['nodes', ({ dir }) => mkdirSync(join(dir, 'nodes'))],
  ['kept', (state) => state.markKept()],
  ['maker', ({ dir }) => fs.writeFileSync(join(dir, 'maker'), `${process.pid}\n`)],
  ['owner.json', () => undefined],
  ['plan.json', () => undefined],
])('gc keeps and reports a cluster whose %s cannot be read', async (name, prepare) => {
  const home = createTempDir();
  const state = new ClusterState(home, 'a');
  state.createPlan(plan, deadPid);
  prepare(state);
  breakPath(join(state.dir, name));
  const environment = { TMPDIR: home, DOCKER_HOST: `unix://${join(home, 'none.sock')}` };

  const garbage = await collectGarbage(home, { dryRun: false, environment });

  expect(existsSync(state.dir)).toBe(true);
  expect(garbage.skipped).toEqual([{ path: state.dir, reason: 'EIO: i/o error' }]);
});

it('does not remove a test cluster whose creator cannot be read', async () => {
  const home = createTempDir();
  const state = new ClusterState(home, 'a');
  state.createPlan(plan, process.pid);
  breakPath(join(state.dir, 'maker'));

  await expect(removeAbandonedClusters(home)).rejects.toThrow('EIO');
  expect(existsSync(state.dir)).toBe(true);
});

it('does not suggest removing a cluster whose plan cannot be read', () => {
  const state = new ClusterState(createTempDir(), 'a');
  state.createPlan(plan, process.pid);
  breakPath(join(state.dir, 'plan.json'));

  expect(() => state.readPlan()).toThrow(
    expect.objectContaining({ remedies: [expect.not.stringContaining('corral down')] }),
  );
});

it('keeps the marker of a cluster whose removal fails', () => {
  const state = new ClusterState(createTempDir(), 'a');
  state.createPlan(plan, process.pid);
  mkdirSync(join(state.dir, 'zone'));
  const { rmSync } = fs;
  // Like rm, this deletes what it can before it reports the error.
  const spy = vi.spyOn(fs, 'rmSync').mockImplementation((path, options) => {
    if (path === state.dir) for (const name of ['maker', 'plan.json']) rmSync(join(path, name));
    if (path === state.dir || path === join(state.dir, 'zone')) throw new Error('EIO');
    rmSync(path, options);
  });
  syncBuiltinESMExports();

  expect(() => state.remove()).toThrow('EIO');
  spy.mockRestore();
  syncBuiltinESMExports();

  expect(existsSync(join(state.dir, 'maker'))).toBe(true);
});
