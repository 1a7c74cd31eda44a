// Tests the timeout of requests to the backing store, by replacing the global `AbortSignal.timeout`.
import { expect, it, onTestFinished, vi } from 'vitest';
import { sendRequest, startCheckedStore, startService, waitUntil } from './support/fixture.js';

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
