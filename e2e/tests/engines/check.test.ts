import { useNodeImage } from '@corral/cluster/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { canBoot } from '../../support/each-runtime.js';
import { createHome, run } from '../../support/installed-commands.js';

describe.runIf(canBoot('docker'))('a check of etcd', { timeout: 900_000 }, () => {
  useNodeImage();

  it('passes on container nodes', async () => {
    const args = ['check', 'run', '--runtime=docker', '--time=20s', '--seed=1'];

    const { code, stdout, stderr } = await run(createHome(onTestFinished), 'corral', ...args);

    expect(code, `${stdout}${stderr}`).toBe(0);
  });
});
