import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { poll, systemClock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { StoreReachability } from '../../../../src/nodes/process/links/store-reachability.js';

async function reserveUrl(): Promise<{ readonly url: string; listen(): Promise<void> }> {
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

function createFixture(...urls: string[]): {
  readonly reachability: StoreReachability;
  readonly clock: ManualClock;
  readonly notifications: boolean[];
} {
  const clock = new ManualClock();
  const notifications: boolean[] = [];
  const onChange = (isReachable: boolean): Promise<void> => {
    notifications.push(isReachable);
    return Promise.resolve();
  };
  return {
    reachability: new StoreReachability({ getUrls: () => urls, clock, onChange }),
    clock,
    notifications,
  };
}

/** Waits until a port check has failed and its retry timer is pending. */
function waitForFailedCheck(clock: ManualClock): Promise<true> {
  return poll(() => (clock.pendingTimers === 1 ? true : undefined), pollOptions('a failed check'));
}

function pollOptions(description: string): Parameters<typeof poll>[1] {
  return { clock: systemClock, what: description, timeoutMs: 5_000 };
}

it('reports a starting store as reachable once it listens on all its URLs', async () => {
  const [client, peer] = [await reserveUrl(), await reserveUrl()];
  const { reachability, clock, notifications } = createFixture(client.url, peer.url);

  await reachability.update('activating');
  await waitForFailedCheck(clock);
  await client.listen();
  await clock.advance(100);
  await waitForFailedCheck(clock);
  expect(notifications).toEqual([false]);

  await peer.listen();
  await clock.advance(100);
  await poll(() => notifications[1], pollOptions('the store to become reachable'));
  expect(notifications).toEqual([false, true]);
});

it('checks the ports less often when the start is slow', async () => {
  const client = await reserveUrl();
  const { reachability, clock } = createFixture(client.url);
  await reachability.update('activating');
  await waitForFailedCheck(clock);
  await clock.advance(1_000);
  await waitForFailedCheck(clock);
  const sleep = vi.spyOn(clock, 'sleep');

  await clock.advance(1_000);
  await waitForFailedCheck(clock);

  expect(sleep).toHaveBeenLastCalledWith(100);
});

it('stops checking the ports if the store fails before it listens', async () => {
  const client = await reserveUrl();
  const { reachability, clock, notifications } = createFixture(client.url);

  await reachability.update('activating');
  await waitForFailedCheck(clock);
  await reachability.update('failed');
  await client.listen();
  await clock.advance(100);

  expect(clock.pendingTimers).toBe(0);
  expect(notifications).toEqual([false, false]);
});
