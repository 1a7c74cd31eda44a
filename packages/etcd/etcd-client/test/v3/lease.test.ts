// Tests what the holders of leases and locks observe when members fail, clients close and keys
// disappear.
import { rpcs, writeJson, writeJsonResult } from '@corral/v3-protocol';
import type { MessageOf, Sparse } from '@corral/v3-protocol';
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { createV3Client, waitUntil } from '../support/clients.js';
import { fakeMember } from '../support/fakes.js';
import type { FakeMember } from '../support/fakes.js';

type Keys = MessageOf<typeof rpcs.range.response>['kvs'];

/**
 * Starts a fake member for lock tests. It grants 60-second leases, and reports every lock key as
 * created at revision 10. Each range request returns the next element of `rangeResults`, and each
 * watch receives `watchResponse`.
 */
async function startMember(
  rangeResults: readonly Sparse<Keys[number]>[][] = [],
  watchResponse: Sparse<MessageOf<typeof rpcs.watch.response>> = { created: true },
): Promise<FakeMember & { stop(): void }> {
  const remainingResults = [...rangeResults];
  let isStopped = false;
  const fake = await fakeMember((response, { path }) => {
    if (isStopped) {
      response.socket?.destroy();
      return;
    }
    const header = { revision: 10 };
    if (path === '/v3/lease/grant') {
      response.end(writeJson(rpcs.leaseGrant.response, { id: 7n, ttl: 60 }));
    } else if (path === '/v3/lease/keepalive') {
      response.end(writeJsonResult(rpcs.leaseKeepAlive.response, { id: 7n, ttl: 60 }));
    } else if (path === '/v3/kv/txn') {
      response.end(writeJson(rpcs.txn.response, { header, succeeded: true }));
    } else if (path === '/v3/kv/range') {
      response.end(writeJson(rpcs.range.response, { header, kvs: remainingResults.shift() ?? [] }));
    } else if (path === '/v3/watch') {
      response.write(writeJsonResult(rpcs.watch.response, watchResponse));
    } else response.end('{}');
  });
  return { ...fake, stop: () => void (isStopped = true) };
}

const countRequests = ({ requests }: FakeMember, path: string): number =>
  requests.filter((request) => request.path === path).length;

const contenderKey = { key: 'job/7', createRevision: 10 };
const olderKey = { key: 'job/1', createRevision: 9 };

it('gets a lease from another member when the first one dies', async () => {
  const first = await fakeMember((response) => void response.socket?.destroy());
  const second = await startMember();

  expect((await createV3Client([first.url, second.url]).lease(60)).id).toBe(7n);
});

it('renews a lease three times per TTL, and loses it when renewals keep failing', async () => {
  const clock = new ManualClock();
  const store = await startMember();
  const etcd = createV3Client([store.url], { clock });
  const lease = await etcd.lease(60);
  for (const renewalCount of [1, 2, 3, 4]) {
    await clock.advance(20_000);
    await waitUntil(
      'a renewal',
      () => countRequests(store, '/v3/lease/keepalive') === renewalCount,
    );
    await waitUntil("the renewal's response", () => clock.pendingTimers === 1);
  }

  const wasLost = lease.lost.aborted;
  store.stop();
  await waitUntil('the lease to be lost', async () => {
    await clock.advance(20_000);
    return lease.lost.aborted;
  });

  expect(wasLost).toBe(false);
});

it('marks a lease as lost when its client is closed', async () => {
  const etcd = createV3Client([(await startMember()).url]);
  const lease = await etcd.lease(60);

  etcd.close();
  await waitUntil('the lease to be lost', () => lease.lost.aborted);

  expect(String(lease.lost.reason)).toContain('closed');
});

it('fails a pending lock when the client closes', async () => {
  const store = await startMember([[contenderKey, olderKey]]);
  const etcd = createV3Client([store.url]);
  const lock = etcd.lock('job');
  const rejection = expect(lock).rejects.toThrow('closed');
  await waitUntil('the watch on the predecessor', () => countRequests(store, '/v3/watch') === 1);

  etcd.close();

  await rejection;
});

it("fails to acquire a lock if the client's own lock key was deleted", async () => {
  const { url } = await startMember([[]]);

  await expect(createV3Client([url]).lock('job')).rejects.toThrow(/job\/7 .*deleted/);
});

it('keeps waiting for a lock when the history is compacted', async () => {
  const compacted = { created: true, canceled: true, compactRevision: 99 };
  const { url } = await startMember([[contenderKey, olderKey], [contenderKey]], compacted);

  expect((await createV3Client([url]).lock('job')).key).toBe('job/7');
});
