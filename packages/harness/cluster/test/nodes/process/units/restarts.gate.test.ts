import { expect, it } from 'vitest';
import { startNode } from '../../../support/process-node.js';

it('reports the restarts of a service, and the uptime of its current run', async () => {
  const { unit } = await startNode({
    flaky: `Restart=always\nExecStart=/bin/sh -c 'mkdir /run/first || mkdir /run/second || exec sleep infinity'`,
  });

  await expect
    .poll(() => unit('flaky'), { timeout: 20_000 })
    .toMatchObject({ state: 'active', restarts: 2 });
  expect((await unit('flaky'))?.uptimeMs).toBeGreaterThanOrEqual(0);
});
