// Watches over gRPC. No event is lost, duplicated or reordered, however slow the client is.
import type { WatchResponse } from '@corral/v3-protocol';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sharedMember } from '../../support/member.js';
import { V3Client } from '../../support/api/v3-client.js';

const member = sharedMember(['--enable-v3']);
let client: V3Client;

beforeAll(() => {
  client = new V3Client(member.url);
});
afterAll(() => client[Symbol.dispose]());

async function put(key: string, value = ''): Promise<number> {
  return (await client.call('put', { key, value })).header!.revision;
}

function summarize(response: WatchResponse | undefined): unknown {
  const { watchId, created, canceled, compactRevision, cancelReason, events } = response!;
  const flags = Object.entries({ created, canceled }).flatMap(([name, isSet]) =>
    isSet ? [name] : [],
  );
  const changes = events.map(({ type, kv }) => `${type === 1 ? '-' : '+'}${kv?.key}`);
  const details = [compactRevision, cancelReason].filter((value) => value !== 0 && value !== '');
  return [watchId, ...flags, ...changes, ...details];
}

describe('a watch', () => {
  it('reports changes with their previous values until it is canceled', async () => {
    const stream = client.open('watch');
    stream.send({ createRequest: { key: 'w/', rangeEnd: 'w0', prevKv: true } });
    const created = await stream.next();
    const revision = await put('w/a', '1');
    await put('other');
    await client.call('txn', {
      success: [{ requestPut: { key: 'w/b' } }, { requestDeleteRange: { key: 'w/a' } }],
    });
    const [first, second] = [await stream.next(), await stream.next()];
    stream.send({ cancelRequest: { watchId: 0 } });
    const canceled = await stream.next();
    stream.end();

    expect(created).toMatchObject({ created: true, header: { revision: revision - 1 } });
    expect([summarize(first), summarize(second)]).toEqual([
      [0, '+w/a'],
      [0, '+w/b', '-w/a'],
    ]);
    expect(first?.header?.revision).toBe(revision);
    expect(second?.events[1]?.prevKv?.value).toBe('1');
    expect(summarize(canceled)).toEqual([0, 'canceled']);
  });

  it('replays history from a start revision, and gives the reason when a request is invalid', async () => {
    const revision = await put('h', '1');
    await put('h', '2');
    await client.call('compact', { revision });
    const stream = client.open('watch');
    const responses: unknown[] = [];
    const createWatch = async (request: object, count = 1): Promise<void> => {
      stream.send({ createRequest: { key: 'h', ...request } });
      for (let i = 0; i < count; i += 1) responses.push(summarize(await stream.next()));
    };

    await createWatch({ startRevision: revision }, 2);
    await createWatch({ startRevision: revision - 1 }, 2);
    await createWatch({ watchId: 7 });
    await createWatch({ watchId: 7 });
    await createWatch({ rangeEnd: 'a' });
    await createWatch({ startRevision: -1 });
    stream.end();

    expect(responses).toEqual([
      [0, 'created'],
      [0, '+h', '+h'],
      [1, 'created'],
      [1, 'canceled', revision],
      [7, 'created'],
      [-1, 'created', 'canceled', 'mvcc: duplicate watch ID provided on the WatchStream'],
      [-1, 'created', 'canceled', 'mvcc: watcher range is empty'],
      [-1, 'created', 'canceled', 'etcdserver: mvcc: required revision has been compacted'],
    ]);
  });

  it('loses no events while the client is paused, and reports progress only after catching up', async () => {
    const stream = client.open('watch');
    stream.send({ createRequest: { key: 's/', rangeEnd: 's0' } });
    await stream.next();
    stream.raw.pause();
    const value = 'x'.repeat(100_000);
    const count = 60;
    for (let i = 0; i < count; i += 1) await put(`s/${100 + i}`, value);
    stream.send({ progressRequest: {} });
    await put('s/last');
    stream.raw.resume();

    const keys: (string | undefined)[] = [];
    while (keys.at(-1) !== 's/last') {
      const response = await stream.next();
      expect(response?.watchId).toBe(0);
      keys.push(...response!.events.map(({ kv }) => kv?.key));
    }
    stream.send({ progressRequest: {} });
    const progress = await stream.next();
    stream.end();

    expect(keys).toEqual([...Array.from({ length: count }, (_, i) => `s/${100 + i}`), 's/last']);
    expect(summarize(progress)).toEqual([-1]);
    expect(progress?.header?.revision).toBe(
      (await client.call('range', { key: 'a' })).header?.revision,
    );
  });
});
