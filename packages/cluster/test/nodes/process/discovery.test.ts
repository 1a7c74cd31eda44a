import { existsSync, rmSync } from 'node:fs';
import { seededPrng, silentLogger, systemClock } from '@corral/kit';
import { freePort } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { ClusterDiscovery } from '../../../src/nodes/process/discovery/discovery.js';
import { createTempDir } from '../../support/temp-dir.js';
import { testPlan } from '../../support/plan.js';

it('keeps the discovery service stopped and writes no files if it is stopped while starting', async () => {
  const clusterDir = createTempDir();
  const discovery = new ClusterDiscovery({
    plan: testPlan({}, { number: 0, discoveryPort: await freePort() }),
    clusterDir,
    pid: process.pid,
    clock: systemClock,
    prng: seededPrng(1),
    logger: silentLogger,
  });

  const started = discovery.start();
  await discovery.stop();
  rmSync(clusterDir, { recursive: true });
  await started.catch(() => undefined);

  expect(discovery.url).toBeUndefined();
  expect(existsSync(clusterDir)).toBe(false);
});
