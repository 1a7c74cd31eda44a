// Tests that a running cluster's daemon knows the host ports of the stopped clusters in its home.
import { Cluster } from '@corral/cluster';
import { expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

it('does not publish on the port of a stopped cluster', { timeout: 120_000 }, async () => {
  const home = createTempHome(onTestFinished);
  const corral = async (...args: readonly string[]): Promise<void> =>
    expect(await runInProcess(args, { home })).toMatchObject({ code: 0 });
  onTestFinished(() => corral('down', '--all'));
  const size = ['--central=1', '--workers=0'];
  await corral('up', 'running', ...size);
  const readPlan = () => Cluster.attach(home, 'running').plan;
  // This is the first port that the running cluster would choose.
  const port = readPlan().discoveryPort + 1;
  await corral('up', 'stopped', ...size, `--port=${port}`);
  await corral('stop', 'stopped');

  await corral('up', 'running', '--publish=n1=80');

  expect(readPlan().publishedPorts?.[0]?.hostPort).toBeGreaterThan(port);
  await corral('start', 'stopped');
});
