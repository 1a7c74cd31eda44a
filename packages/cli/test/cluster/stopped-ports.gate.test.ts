// Tests the host ports of a stopped cluster, which other clusters avoid and other programs may take.
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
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

it('does not start while another program has a fixed host port', { timeout: 120_000 }, async () => {
  const home = createTempHome(onTestFinished);
  const corral = (...args: readonly string[]) => runInProcess(args, { home });
  onTestFinished(async () => {
    await corral('down', '--all');
  });
  await using server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  await corral('up', 'a', '--central=1', '--workers=0', `--publish=n1=${port}:80`);
  await corral('stop', 'a');
  await once(server.listen(port, '127.0.0.1'), 'listening');

  const { code, stderr } = await corral('start', 'a');

  expect([code, stderr]).toEqual([5, expect.stringContaining(`port ${port}: it is in use`)]);
  expect(stderr).not.toContain('another host port');
  expect(await Cluster.attach(home, 'a').isRunning()).toBe(false);
});
