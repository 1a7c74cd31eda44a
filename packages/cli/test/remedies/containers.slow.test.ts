// Tests that each command that an error suggests for container nodes fixes the state that caused
// the error.
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { hasEngine, newHome } from '../run.js';
import { boot, containerCases } from './container-cases.js';
import { give, tryRemedy } from './try-remedy.js';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const isHere = await hasEngine();

const scene = { home: newHome(afterAll) };

beforeAll(async () => {
  if (!isHere) return;
  const { code, stderr } = await give(boot, scene);
  expect(code, stderr).toBe(0);
});

afterAll(async () => {
  if (isHere) await give('corral down --all', scene);
});

describe.runIf(isHere)('remedies for container nodes', () => {
  it.each(containerCases())('runs "$remedy", as suggested by "$trigger"', (one) =>
    tryRemedy(one, scene),
  );

  it("does not touch an unrelated container that has a node's name", async () => {
    const names = 'docker ps --format {{.Names}} --filter label=io.corral.home=$CORRAL_HOME';
    const { stdout } = await give(`${names} | grep -- -w1`, scene);
    const name = stdout.trim().replace(/w1$/, 'w2');
    const made = await give(`docker create --name ${name} corral/node`, scene);
    const added = await give('corral node add -n box', scene);
    const nodes = await give('corral node ls -n box -o name', scene);
    const removed = await give(`docker rm ${name}`, scene);

    expect([made.code, added.code, removed.code]).toEqual([0, 1, 0]);
    expect(added.stderr).toContain(name);
    expect(nodes.stdout).toBe('n1\nw1\n');
  });
});
