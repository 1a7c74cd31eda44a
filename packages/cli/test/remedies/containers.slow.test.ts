// Runs the commands that errors suggest for container nodes, and checks that each one fixes its
// error or prints the expected output.
import { nodeImageReference } from '@corral/images';
import { hasDocker, useNodeImage } from '@corral/cluster/testing';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { createTempHome } from '../run-cli.js';
import { defineContainerTests } from './remedy-tests.js';
import { runCommandLine } from './run-remedy.js';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const hasContainers = await hasDocker();

const testEnv = { home: createTempHome(afterAll) };

describe.runIf(hasContainers)('remedies for container nodes', () => {
  useNodeImage();

  defineContainerTests(testEnv, ({ isNightly }) => isNightly !== true);

  it("does not touch an unrelated container that has a node's name", async () => {
    const listNames = 'docker ps --format {{.Names}} --filter label=io.corral.home=$CORRAL_HOME';
    const { stdout } = await runCommandLine(`${listNames} | grep -- -w1`, testEnv);
    const name = stdout.trim().replace(/w1$/, 'w2');
    const created = await runCommandLine(
      `docker create --name ${name} ${nodeImageReference()}`,
      testEnv,
    );
    const added = await runCommandLine('corral node add -n box', testEnv);
    const nodes = await runCommandLine('corral node ls -n box -o name', testEnv);
    const removed = await runCommandLine(`docker rm ${name}`, testEnv);

    expect([created.code, added.code, removed.code]).toEqual([0, 1, 0]);
    expect(added.stderr).toContain(name);
    expect(nodes.stdout).toBe('n1\nw1\n');
  });
});
