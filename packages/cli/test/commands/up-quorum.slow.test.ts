// Tests that `up` and `start` do not report a cluster as ready if it loses its quorum after the test write.
import { execFileSync } from 'node:child_process';
import { Cluster } from '@corral/cluster';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { lacksQuorum, readStatusAfterBoot, waitForQuorum } from '../../src/commands/up/quorum.js';
import { createTempHome, launcher, runInProcess, subprocessEnv } from '../run-cli.js';

async function bootWithFault(...fault: readonly string[]) {
  const home = createTempHome(onTestFinished);
  const cluster = new Cluster(home, 'quorum');
  onTestFinished(() => cluster.down());
  const run = (...args: string[]) =>
    runInProcess(args, {
      home,
      // The synchronous call holds the command between the boot and its last look at the status.
      onStderr(text) {
        if (text.includes('ok proof'))
          execFileSync(launcher, ['fault', ...fault, '-n', 'quorum'], { env: subprocessEnv(home) });
      },
    });
  return { cluster, run, up: await run('up', 'quorum', '--central', '1', '--workers', '0') };
}

it('waits for a lost quorum to return, and fails if it does not', async () => {
  const { cluster, run, up } = await bootWithFault('pause', 'n1', '--for', '3s');
  expect.soft(up.stdout).toMatch(/^Ready in .* s\. Healthy/);
  await run('stop', 'quorum');
  const start = await run('start', 'quorum');
  expect.soft(start.stdout).toMatch(/\bhealthy/i);

  await cluster.kill('n1');
  const status = await cluster.status();
  const clock = new ManualClock();
  const { signal } = new AbortController();
  const failure = waitForQuorum({ status: () => Promise.resolve(status) }, clock, signal).catch(
    (error: unknown) => error,
  );
  await clock.advance(61_000);

  expect(await failure).toMatchObject({ code: 'E_NO_QUORUM' });
  const member = status.nodes[0]!;
  const waitsDespiteUnreachable = (role: 'central' | 'worker'): boolean =>
    lacksQuorum({ ...status, nodes: [member, { ...member, role, unreachable: 'has no port' }] });
  expect(waitsDespiteUnreachable('worker')).toBe(true);
  expect(waitsDespiteUnreachable('central')).toBe(false);
});

it.each([
  [5, true],
  [6, false],
])('after a boot of %i nodes, trusts their boot reports: %s', async (length, asTold) => {
  const plan = { nodes: Array.from({ length }) };
  const echoingCluster = { plan, status: (options: object) => Promise.resolve(options) };

  expect(await readStatusAfterBoot(echoingCluster as unknown as Cluster)).toEqual({ asTold });
});
