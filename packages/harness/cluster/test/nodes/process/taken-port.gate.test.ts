import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { singleMemberConfig } from '../../support/plan.js';
import { startProcessRuntime } from '../../support/process-runtime.js';

it('fails to start a node whose port is taken, and names the process using the port', async () => {
  const cloudConfigs = { central: singleMemberConfig() };
  const spec = { central: 1, workers: 0, ignoreUnknown: false, cloudConfigs };
  const { runtime, plan, close } = await startProcessRuntime('taken', spec);
  await runtime.setPlan(plan);
  const node = runtime.create(plan.nodes[0]!);
  onTestFinished(async () => {
    await node.kill();
    await close();
  });
  const { address } = node.plan;
  const blockingServer = createServer().listen(2379, address);
  await once(blockingServer, 'listening');

  const failure: unknown = await node.start().catch((error: unknown) => error);

  expect(failure).toMatchObject({
    code: 'E_PORT_TAKEN',
    remedies: [`stop pid ${process.pid}`, expect.anything()],
  });
  expect((failure as Error).message).toMatch(
    new RegExp(
      `^Port 2379 is in use by ".+", pid ${process.pid}: cannot listen on ${address}:2379$`,
    ),
  );
  blockingServer.close();
  await once(blockingServer, 'close');
  await node.start();
  expect((await node.inspect()).state).toBe('running');
});
