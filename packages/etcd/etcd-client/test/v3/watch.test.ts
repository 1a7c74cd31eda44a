// Tests v3 watches against members that die, fall silent, or have compacted their history.
import { failures, writeJsonResult, writeJsonStreamFailure, rpcs } from '@corral/v3-protocol';
import type { Sparse, WatchResponse } from '@corral/v3-protocol';
import type { ServerResponse } from 'node:http';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createV3Client } from '../support/clients.js';
import { fakeMember, sendJson } from '../support/fakes.js';
import type { FakeMember } from '../support/fakes.js';

const stopResponding = (): void => undefined;

/**
 * Starts a member whose key `a` changes at every revision from 11 on. Each watch receives `count`
 * events, and is then passed to `fail`.
 */
function startMember(
  count: number,
  fail?: (response: ServerResponse) => void,
): Promise<FakeMember> {
  const isSilent = fail === stopResponding;
  return fakeMember((response, { path, body }) => {
    if (path === '/v3/kv/range') sendJson(response, 200, { header: { revision: '10' } });
    if (path === '/v3/maintenance/status' && !isSilent) sendJson(response, 200, {});
    if (path !== '/v3/watch') return;
    const [, from = '0'] = /"start_revision":"(\d+)"/.exec(body) ?? [];
    const send = (message: Sparse<WatchResponse>): unknown =>
      response.write(writeJsonResult(rpcs.watch.response, message));
    send({ created: true, header: { revision: 10 } });
    for (let i = 0; i < count; i++) {
      const modRevision = Number(from) + i;
      send({ events: [{ type: 0, kv: { key: 'a', modRevision } }] });
    }
    fail?.(response);
  });
}

async function collectRevisions(
  endpoints: readonly string[],
  count: number,
): Promise<readonly number[]> {
  const revisions: number[] = [];
  for await (const { kv } of createV3Client(endpoints).watch('a')) {
    revisions.push(kv.modRevision);
    if (revisions.length === count) break;
  }
  return revisions;
}

describe('watch failover', () => {
  it.each<readonly [string, (response: ServerResponse) => void]>([
    ['dies', (response) => void response.write(' ', () => response.socket?.destroy())],
    ['ends the stream', (response) => void response.end()],
    ['has no leader', (response) => void response.end(writeJsonStreamFailure(failures.noLeader))],
    ['falls silent', stopResponding],
  ])('resumes on another member without a gap when the first %s', async (_, fail) => {
    const [first, second] = [await startMember(2, fail), await startMember(2)];

    expect(await collectRevisions([first.url, second.url], 4)).toEqual([11, 12, 13, 14]);
    expect(first.requests.filter(({ path }) => path === '/v3/watch')).toHaveLength(1);
  });
});

it("fails a watch with the cluster's error when its revision has been compacted", async () => {
  const { url } = await fakeMember((response) => {
    response.write(writeJsonResult(rpcs.watch.response, { created: true }));
    response.write(writeJsonResult(rpcs.watch.response, { canceled: true, compactRevision: 9 }));
  });

  const first = createV3Client([url]).watch('a', { fromRevision: 3 }).next();

  await expect(first).rejects.toMatchObject({ message: failures.compacted.message });
});

it('ends a watch when its client closes', async () => {
  const { url } = await startMember(1);
  const etcd = createV3Client([url]);
  const watch = etcd.watch('a');
  await watch.next();

  const next = watch.next();
  etcd.close();

  expect(await next).toEqual({ done: true, value: undefined });
});

it('ends a watch that has not started yet when its client closes', async () => {
  const { url, requests } = await fakeMember(() => etcd.close());
  const etcd = createV3Client([url]);

  expect(await etcd.watch('a').next()).toEqual({ done: true, value: undefined });
  expect(requests).toHaveLength(1);
});

it('starts many watches on one client without a process warning', async () => {
  const warnings: string[] = [];
  const onWarning = ({ message }: Error): void => void warnings.push(message);
  process.on('warning', onWarning);
  onTestFinished(() => void process.off('warning', onWarning));
  const { url } = await startMember(1);
  const etcd = createV3Client([url]);

  await Promise.all(Array.from({ length: 12 }, () => etcd.watch('a').next()));

  expect(warnings).toEqual([]);
});
