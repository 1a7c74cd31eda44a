import { once } from 'node:events';
import { Server, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { seededPrng, silentLogger } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { PortPublisher } from '../../../src/daemon/publish/port-publisher.js';
import type { ClusterPlan } from '../../../src/model/plan/cluster-plan.js';
import { healthyLinkRule, publishedEndpoint } from '../../../src/model/runtime/runtime.js';
import type { NodeHandle } from '../../../src/model/runtime/runtime.js';

const link = { from: publishedEndpoint, to: 'w1' };
const cutRule = { ...healthyLinkRule, cut: true };

/** Publishes a port of a node that is down, on a host port that another server holds. */
async function publishOnTakenPort(): Promise<PortPublisher> {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port: hostPort } = server.address() as AddressInfo;
  const plan = { publishedPorts: [{ node: 'w1', port: 80, hostPort }] };
  const handle = { plan: { name: 'w1' }, inspect: () => Promise.resolve({ state: 'stopped' }) };
  const clock = new ManualClock();
  const publisher = new PortPublisher({
    runtime: {},
    getPlan: () => plan as unknown as ClusterPlan,
    setPlan: () => Promise.resolve(),
    readReservedPorts: () => new Set(),
    findHandle: () => handle as unknown as NodeHandle,
    clock,
    prng: seededPrng(1),
    logger: silentLogger,
  });
  onTestFinished(async () => {
    await publisher.close();
    server.close();
  });
  await publisher.refresh();
  // A new listener would wait for the address to be released.
  await clock.advance(5_000);
  return publisher;
}

it('rejects a cut of a port that it cannot bind, and still heals it', async () => {
  const publisher = await publishOnTakenPort();

  await expect(publisher.setRule(link, cutRule)).rejects.toThrow(
    /localhost port \d+: it is in use/,
  );
  await expect(publisher.setRule(link, healthyLinkRule)).resolves.toBeUndefined();
});

it('does not try to bind a taken port at each poll during a cut', async () => {
  const publisher = await publishOnTakenPort();
  await publisher.setRule(link, cutRule).catch(() => undefined);
  const listen = vi.spyOn(Server.prototype, 'listen');
  onTestFinished(() => listen.mockRestore());

  await publisher.refresh();

  expect(listen).not.toHaveBeenCalled();
});
