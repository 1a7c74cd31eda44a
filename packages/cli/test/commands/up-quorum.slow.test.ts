// Tests that `corral up` does not report a cluster as ready if it loses its quorum after the test write.
import { execFileSync } from 'node:child_process';
import { Cluster } from '@corral/cluster';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { waitForQuorum } from '../../src/commands/up/quorum.js';
import { createTempHome, launcher, runInProcess, subprocessEnv } from '../run-cli.js';

async function bootWithFault(...fault: readonly string[]) {
  const home = createTempHome(onTestFinished);
  const cluster = new Cluster(home, 'quorum');
  onTestFinished(() => cluster.down());
  const up = await runInProcess(['up', 'quorum', '--central', '1', '--workers', '0'], {
    home,
    // The synchronous call holds `up` between the boot and its last look at the status.
    onStderr(text) {
      if (text.includes('ok proof'))
        execFileSync(launcher, ['fault', ...fault, '-n', 'quorum'], { env: subprocessEnv(home) });
    },
  });
  return { cluster, up };
}

it('waits for a lost quorum to return, and fails if it does not', async () => {
  const { cluster, up } = await bootWithFault('pause', 'n1', '--for', '3s');
  expect(up.stdout).toMatch(/^Ready in .* s\. Healthy/);

  await cluster.kill('n1');
  const status = await cluster.status();
  const clock = new ManualClock();
  const { signal } = new AbortController();
  const failure = waitForQuorum({ status: () => Promise.resolve(status) }, clock, signal).catch(
    (error: unknown) => error,
  );
  await clock.advance(61_000);

  expect(await failure).toMatchObject({ code: 'E_NO_QUORUM' });
});
