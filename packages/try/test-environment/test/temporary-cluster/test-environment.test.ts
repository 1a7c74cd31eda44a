import type { Cluster } from '@corral/cluster';
import { poll, systemClock } from '@corral/kit';
import { afterAll, expect, it } from 'vitest';
import { runUnderTest } from '../../src/temporary-cluster/test-environment.js';
import type { TestEnvironmentOptions } from '../../src/temporary-cluster/test-environment.js';
import { createTempHome } from '../temp-home.js';

const folder = createTempHome(afterAll);

it('measures a run from the start of the fault proxy, even if the command starts later', async () => {
  const { signal } = new AbortController();
  const guard: Partial<TestEnvironmentOptions['guard']> = {
    watch: (_testId, run) => run(signal),
    wrap: (args) => args,
  };
  const context = { folder, environment: process.env, signal };
  const options = { command: ['true'], context, guard } as unknown as TestEnvironmentOptions;
  const delayMs = 100;
  const calledAt = systemClock.wallTime();
  let proxyStartedAt = 0;

  const { from, lengthMs } = await runUnderTest(
    options,
    {},
    {
      cluster: { folder, plan: { nodes: [] } } as unknown as Cluster,
      endpoints: [],
      variables: {},
      async onStart() {
        proxyStartedAt = systemClock.wallTime();
        await poll(() => systemClock.wallTime() > proxyStartedAt + delayMs || undefined, {
          clock: systemClock,
          what: 'the wall clock to advance',
          timeoutMs: 60_000,
        });
      },
    },
  );

  expect(from).toBeGreaterThan(calledAt);
  expect(from).toBeLessThanOrEqual(proxyStartedAt + 1);
  expect(lengthMs).toBeGreaterThanOrEqual(delayMs);
});
