// Tests that each command that an error suggests for container nodes fixes the state that caused
// the error.
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { hasEngine, newHome } from '../run.js';
import { boot, containerCases } from './container-cases.js';
import { give, tryRemedy } from './try-remedy.js';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const hasContainers = await hasEngine();

const testEnv = { home: newHome(afterAll) };

beforeAll(async () => {
  if (!hasContainers) return;
  const { code, stderr } = await give(boot, testEnv);
  expect(code, stderr).toBe(0);
});

afterAll(async () => {
  if (hasContainers) await give('corral down --all', testEnv);
});

describe.runIf(hasContainers)('remedies for container nodes', () => {
  it.each(containerCases())('runs "$remedy", as suggested by "$trigger"', (testCase) =>
    tryRemedy(testCase, testEnv),
  );

  it("does not touch an unrelated container that has a node's name", async () => {
    const listNames = 'docker ps --format {{.Names}} --filter label=io.corral.home=$CORRAL_HOME';
    const { stdout } = await give(`${listNames} | grep -- -w1`, testEnv);
    const name = stdout.trim().replace(/w1$/, 'w2');
    const created = await give(`docker create --name ${name} corral/node`, testEnv);
    const added = await give('corral node add -n box', testEnv);
    const nodes = await give('corral node ls -n box -o name', testEnv);
    const removed = await give(`docker rm ${name}`, testEnv);

    expect([created.code, added.code, removed.code]).toEqual([0, 1, 0]);
    expect(added.stderr).toContain(name);
    expect(nodes.stdout).toBe('n1\nw1\n');
  });
});
