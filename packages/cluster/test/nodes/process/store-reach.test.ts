import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { poll, systemClock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { StoreReach } from '../../../src/nodes/process/links/store-reach.js';

async function freeUrl(): Promise<{ readonly url: string; listen(): Promise<void> }> {
  const server = createServer();
  const listen = async (port: number): Promise<number> => {
    server.listen({ host: '127.0.0.1', port });
    await once(server, 'listening');
    return (server.address() as AddressInfo).port;
  };
  const port = await listen(0);
  await new Promise((resolve) => server.close(resolve));
  onTestFinished(() => void server.close());
  return {
    url: `http://127.0.0.1:${port}`,
    listen: async () => {
      await listen(port);
    },
  };
}

function reachOf(...urls: string[]): {
  readonly reach: StoreReach;
  readonly clock: ManualClock;
  readonly told: boolean[];
} {
  const clock = new ManualClock();
  const told: boolean[] = [];
  const tell = (isReached: boolean): Promise<void> => {
    told.push(isReached);
    return Promise.resolve();
  };
  return { reach: new StoreReach({ urls, clock, tell }), clock, told };
}

/** Waits until a check has failed and the timer for the next one is pending. */
function hasLooked(clock: ManualClock): Promise<true> {
  return poll(() => (clock.pendingTimers === 1 ? true : undefined), waiting('a failed check'));
}

function waiting(what: string): Parameters<typeof poll>[1] {
  return { clock: systemClock, what, timeoutMs: 5_000 };
}

it('reports a starting store as reachable once it listens on all its URLs', async () => {
  const [client, peer] = [await freeUrl(), await freeUrl()];
  const { reach, clock, told } = reachOf(client.url, peer.url);

  await reach.follow('activating');
  await hasLooked(clock);
  await client.listen();
  await clock.advance(100);
  await hasLooked(clock);
  expect(told).toEqual([false]);

  await peer.listen();
  await clock.advance(100);
  await poll(() => told[1], waiting('the store to become reachable'));
  expect(told).toEqual([false, true]);
});

it('stops checking if the store fails before it listens', async () => {
  const client = await freeUrl();
  const { reach, clock, told } = reachOf(client.url);

  await reach.follow('activating');
  await hasLooked(clock);
  await reach.follow('failed');
  await client.listen();
  await clock.advance(100);

  expect(clock.pendingTimers).toBe(0);
  expect(told).toEqual([false, false]);
});
