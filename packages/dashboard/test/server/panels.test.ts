// Tests the routes for keys, logs, units, locks and discovery, with a real store behind a fake cluster.
import { poll, randomPrng, systemClock } from '@corral/kit';
import { rawFetch, connectionRefusedUrl } from '@corral/kit/testing';
import { RebootLock } from '@corral/locksmith';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startDashboard } from '../../src/index.js';
import type { RunningDashboard } from '../../src/index.js';
import { FakeSource } from '../support/fake-source.js';
import { addStore } from '../support/fake-store.js';
import { nextOf, readEvents } from '../support/read-events.js';

const source = new FakeSource();
const form = { 'content-type': 'application/x-www-form-urlencoded' };

let store: { close(): Promise<void> };
let server: RunningDashboard;
beforeAll(async () => {
  store = await addStore(source);
  server = await startDashboard({ source, token: 'secret' });
});
afterAll(async () => {
  await server.close();
  await store.close();
});

const api = (path: string) => `${server.url}api/v1/${path}`;
const jsonOf = async (path: string): Promise<unknown> =>
  JSON.parse((await rawFetch(api(path))).body);

describe('keys proxy', () => {
  it("forwards reads and writes with the member's status and headers", async () => {
    const put = await rawFetch(api('keys/a%20b/c?prevExist=false'), {
      method: 'PUT',
      headers: form,
      body: 'value=one%26two&ttl=100',
    });
    const got = await rawFetch(api('keys/a%20b/c'));
    const missing = await rawFetch(api('keys/none'));

    expect(put.status).toBe(201);
    expect(JSON.parse(got.body)).toMatchObject({ node: { key: '/a b/c', value: 'one&two' } });
    expect(Number(got.headers['x-etcd-index'])).toBeGreaterThan(0);
    expect(got.headers['x-content-type-options']).toBe('nosniff');
    expect(missing.status).toBe(404);
    expect(JSON.parse(missing.body)).toMatchObject({ errorCode: 100, cause: '/none' });
  });

  it("sends a watch's index header before the first event", async () => {
    const gone = new AbortController();
    const watched = await fetch(api('keys/watched?wait=true'), { signal: gone.signal });
    expect(watched.headers.get('x-etcd-index')).toMatch(/^\d+$/);

    await rawFetch(api('keys/watched'), { method: 'PUT', headers: form, body: 'value=seen' });

    expect(await watched.json()).toMatchObject({ action: 'set', node: { value: 'seen' } });
  });

  it("cancels the member's watch when the client disconnects", async () => {
    const watchers = async (): Promise<string | undefined> =>
      /^etcd_store_watchers\{node="n1"\} (\d+)$/m.exec(
        (await rawFetch(`${server.url}metrics`)).body,
      )?.[1];
    const until = (count: string) =>
      poll(async () => ((await watchers()) === count ? true : undefined), {
        clock: systemClock,
        what: `${count} watchers`,
        timeoutMs: 10_000,
      });
    const gone = new AbortController();
    // Keep a reference to the response and read it below. Node cancels a response that is garbage
    // collected.
    const watched = await fetch(api('keys/never?wait=true'), { signal: gone.signal });
    await until('1');
    gone.abort();

    await expect(watched.text()).rejects.toThrow('aborted');
    await until('0');
  });

  it('rejects a path that escapes from the keys API', async () => {
    const path = '/secret/api/v1/keys/%2e./../v2/members';
    const { status } = await rawFetch(api('keys'), { path });

    expect(status).toBe(404);
  });
});

describe('logs route', () => {
  const line = (node: string, second: number) => ({
    node,
    time: `2026-01-01T12:00:0${second}.000Z`,
    text: `line ${second}`,
  });

  it('streams the lines of all nodes since a given time, then ends', async () => {
    const ofJournal = { ...line('n1', 3), cursor: 's=1' };
    source.logLines.push(line('n1', 2), line('n2', 1), ofJournal);
    const texts: unknown[] = [];
    for await (const { data } of readEvents(api('logs?since=2026-01-01T12:00:02Z'))) {
      texts.push(data);
    }

    expect(texts).toEqual([line('n1', 2), line('n1', 3)]);
  });

  it('follows the log of one node', async () => {
    const events = readEvents(api('logs?node=n2&follow=1'));
    expect(await nextOf(events)).toMatchObject({ data: line('n2', 1) });
    source.logLines.push(line('n1', 4), line('n2', 5));

    expect(await nextOf(events)).toMatchObject({ data: line('n2', 5) });
    await events.return();
  });

  it('delivers a log that is larger than the send queue', async () => {
    const long = new FakeSource();
    long.logLines.push(...Array.from({ length: 50_000 }, () => line('n3', 6)));
    const other = await startDashboard({ source: long, token: 'secret' });
    let count = 0;
    for await (const { type } of readEvents(`${other.url}api/v1/logs`)) {
      expect(type).toBe('message');
      count += 1;
    }
    await other.close();

    expect(count).toBe(50_000);
  });

  it.each([
    ['node=n9', 404, 'E_UNKNOWN_NODE'],
    ['since=yesterday', 400, 'E_USAGE'],
    ['tail=few', 400, 'E_USAGE'],
    ['unit=a&unit=b', 400, 'E_USAGE'],
    ['unit=../n2/etcd2', 400, 'E_USAGE'],
  ])('rejects the query %s', async (query, status, id) => {
    const answer = await rawFetch(api(`logs?${query}`));

    expect(answer.status).toBe(status);
    expect(JSON.parse(answer.body)).toMatchObject({ id });
  });
});

it('returns the fleet units, or null if fleet is not running', async () => {
  expect(await jsonOf('fleet')).toBeNull();

  source.fleetStatus = {
    nodes: ['w1'],
    units: [{ name: 'web.service', wanted: 'launched', places: [] }],
  };
  expect(await jsonOf('fleet')).toEqual(source.fleetStatus);
});

it("lists each group's reboot lock with the nodes that hold it", async () => {
  const etcd = await source.client();
  const lockOf = (group: string) =>
    new RebootLock({ etcd, group, clock: systemClock, prng: randomPrng() });
  const machineId = source.plan.nodes[1]!.machineId;
  await lockOf('').lock(machineId, 'an update');
  await lockOf('rack 1').setMax(2);
  await lockOf('rack 1').lock('somebody', 'by hand');
  await etcd.keys.set('/coreos.com/updateengine/rebootlock/groups/broken/semaphore', 'no JSON');
  etcd.close();

  const since = expect.any(String) as unknown;
  expect(await jsonOf('locks')).toEqual([
    {
      group: '',
      max: 1,
      problem: null,
      holders: [{ id: machineId, node: 'n2', since, reason: 'an update' }],
    },
    {
      group: 'broken',
      max: 0,
      holders: [],
      problem: expect.stringContaining('not a semaphore') as unknown,
    },
    {
      group: 'rack 1',
      max: 2,
      problem: null,
      holders: [{ id: 'somebody', node: null, since, reason: 'by hand' }],
    },
  ]);
});

it("lists the discovery token's members in registration order", async () => {
  expect(await jsonOf('discovery')).toMatchObject({
    token: 'a1b2',
    size: 3,
    seats: [
      { name: 'n1', url: 'http://10.77.1.11:2380' },
      { name: 'n2', url: 'http://10.77.1.12:2380' },
      { name: 'n3', url: 'http://10.77.1.13:2380' },
    ],
  });
});

it('responds 503 for keys and locks when no member is reachable', async () => {
  const none = new FakeSource();
  none.useStore(await connectionRefusedUrl());
  const other = await startDashboard({ source: none, token: 'secret' });
  const answers = await Promise.all(
    ['keys/a', 'locks'].map((path) => rawFetch(`${other.url}api/v1/${path}`)),
  );
  await other.close();

  for (const { status, body } of answers) {
    expect(status).toBe(503);
    expect(JSON.parse(body)).toMatchObject({ id: 'E_NO_QUORUM' });
  }
});
