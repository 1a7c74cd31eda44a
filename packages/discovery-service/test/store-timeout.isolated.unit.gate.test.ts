// Tests the timeout of requests to the backing store, by replacing the global `AbortSignal.timeout`.
import { expect, it, onTestFinished, vi } from 'vitest';
import { ManualClock } from '@corral/kit/testing';
import {
  openRequest,
  sendRequest,
  startCheckedStore,
  startService,
  waitUntil,
} from './support/fixture.js';

const token = 'a'.repeat(32);

it("returns 503 for a hanging store before the client's 5 s timeout", async () => {
  const timeout = new AbortController();
  const store = await startCheckedStore(() => timeout.abort());
  const { url } = await startService({ etcd: store.url });
  const timeoutSpy = vi.spyOn(AbortSignal, 'timeout').mockReturnValue(timeout.signal);
  onTestFinished(() => timeoutSpy.mockRestore());

  const response = await sendRequest(url, `/${token}/_config/size`);

  expect(response.status).toBe(503);
  expect(timeoutSpy).toHaveBeenCalledOnce();
  expect(timeoutSpy.mock.calls[0]?.[0]).toBeLessThan(5_000);
  await waitUntil(() => store.sockets.size === 0);
});

it('sets no response timeout on a long poll, and leaves no timer when its client disconnects', async () => {
  const clock = new ManualClock();
  const store = await startCheckedStore((_request, response) => response.flushHeaders());
  const { url } = await startService({ etcd: store.url, clock });
  const timeoutSpy = vi.spyOn(AbortSignal, 'timeout');
  onTestFinished(() => timeoutSpy.mockRestore());

  (await openRequest(url, `/${token}?wait=true`)).destroy();

  expect(timeoutSpy).not.toHaveBeenCalled();
  await waitUntil(() => clock.pendingTimers === 0);
});
