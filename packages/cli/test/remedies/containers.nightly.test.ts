// The remedy cases that containers.slow.test.ts leaves out.
import { hasDocker, useNodeImage } from '@corral/cluster/testing';
import { afterAll, describe, vi } from 'vitest';
import { createTempHome } from '../run-cli.js';
import { defineContainerTests } from './remedy-tests.js';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const hasContainers = await hasDocker();

const testEnv = { home: createTempHome(afterAll) };

describe.runIf(hasContainers)('remedies for container nodes', () => {
  useNodeImage();

  defineContainerTests(testEnv, ({ isNightly }) => isNightly === true);
});
