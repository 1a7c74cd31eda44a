// Tests the routes for keys, logs, units, locks and discovery, with a real store behind a fake cluster.
import { poll, randomPrng, systemClock } from '@corral/kit';
import { rawFetch, connectionRefusedUrl } from '@corral/kit/testing';
import { RebootLock } from '@corral/locksmith';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startDashboard } from '../../src/index.js';
import type { RunningDashboard } from '../../src/index.js';
import { FakeSource } from '../support/fake-source.js';
import { addStore } from '../support/fake-store.js';
import { nextEvent, readEvents } from '../support/read-events.js';

const source = new FakeSource();
const formHeaders = { 'content-type': 'application/x-www-form-urlencoded' };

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

const apiUrl = (path: string) => `${server.url}api/v1/${path}`;
const getJson = async (path: string): Promise<unknown> =>
  JSON.parse((await rawFetch(apiUrl(path))).body);

describe('keys proxy', () => {
  it("forwards reads and writes with the member's status and headers", async () => {
    const put = await rawFetch(apiUrl('keys/a%20b/c?prevExist=false'), {
      method: 'PUT',
      headers: formHeaders,
      body: 'value=one%26two&ttl=100',
    });
    const read = await rawFetch(apiUrl('keys/a%20b/c'));
    const missing = await rawFetch(apiUrl('keys/none'));

    expect(put.status).toBe(201);
    expect(JSON.parse(read.body)).toMatchObject({ node: { key: '/a b/c', value: 'one&two' } });
    expect(Number(read.headers['x-etcd-index'])).toBeGreaterThan(0);
    expect(read.headers['x-content-type-options']).toBe('nosniff');
    expect(missing.status).toBe(404);
    expect(JSON.parse(missing.body)).toMatchObject({ errorCode: 100, cause: '/none' });
  });

  it('sends the X-Etcd-Index header of a watch before the first event', async () => {
    const controller = new AbortController();
    const watchResponse = await fetch(apiUrl('keys/watched?wait=true'), {
      signal: controller.signal,
    });
    expect(watchResponse.headers.get('x-etcd-index')).toMatch(/^\d+$/);

    await rawFetch(apiUrl('keys/watched'), {
      method: 'PUT',
      headers: formHeaders,
      body: 'value=seen',
    });

    expect(await watchResponse.json()).toMatchObject({ action: 'set', node: { value: 'seen' } });
  });

  it("cancels the member's watch when the client disconnects", async () => {
    const readWatcherCount = async (): Promise<string | undefined> =>
      /^etcd_store_watchers\{node="n1"\} (\d+)$/m.exec(
        (await rawFetch(`${server.url}metrics`)).body,
      )?.[1];
    const waitForWatchers = (count: string) =>
      poll(async () => ((await readWatcherCount()) === count ? true : undefined), {
        clock: systemClock,
        what: `${count} watchers`,
        timeoutMs: 10_000,
      });
    const controller = new AbortController();
    // Node cancels a response that is garbage collected, so keep a reference to this one and read
    // it below.
    const watchResponse = await fetch(apiUrl('keys/never?wait=true'), {
      signal: controller.signal,
    });
    await waitForWatchers('1');
    controller.abort();

    await expect(watchResponse.text()).rejects.toThrow('aborted');
    await waitForWatchers('0');
  });

  it('rejects a path that escapes from the keys API', async () => {
    const path = '/secret/api/v1/keys/%2e./../v2/members';
    const { status } = await rawFetch(apiUrl('keys'), { path });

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
    const journalLine = { ...line('n1', 3), cursor: 's=1' };
    source.logLines.push(line('n1', 2), line('n2', 1), journalLine);
    const received: unknown[] = [];
    for await (const { data } of readEvents(apiUrl('logs?since=2026-01-01T12:00:02Z'))) {
      received.push(data);
    }

    expect(received).toEqual([line('n1', 2), line('n1', 3)]);
  });

  it('follows the log of one node', async () => {
    const events = readEvents(apiUrl('logs?node=n2&follow=1'));
    expect(await nextEvent(events)).toMatchObject({ data: line('n2', 1) });
    source.logLines.push(line('n1', 4), line('n2', 5));

    expect(await nextEvent(events)).toMatchObject({ data: line('n2', 5) });
    await events.return();
  });

  it('delivers a log that is larger than the send queue', async () => {
    const verboseSource = new FakeSource();
    verboseSource.logLines.push(...Array.from({ length: 50_000 }, () => line('n3', 6)));
    const otherServer = await startDashboard({ source: verboseSource, token: 'secret' });
    const countByType: Record<string, number> = {};
    for await (const { type } of readEvents(`${otherServer.url}api/v1/logs`))
      countByType[type] = (countByType[type] ?? 0) + 1;
    await otherServer.close();

    expect(countByType).toEqual({ message: 50_000 });
  });

  it.each([
    ['node=n9', 404, 'E_UNKNOWN_NODE'],
    ['since=yesterday', 400, 'E_USAGE'],
    ['tail=few', 400, 'E_USAGE'],
    ['unit=a&unit=b', 400, 'E_USAGE'],
    ['unit=../n2/etcd2', 400, 'E_USAGE'],
  ])('rejects the query %s', async (query, status, id) => {
    const response = await rawFetch(apiUrl(`logs?${query}`));

    expect(response.status).toBe(status);
    expect(JSON.parse(response.body)).toMatchObject({ id });
  });
});

it('returns the fleet units, or null if fleet is not running', async () => {
  expect(await getJson('fleet')).toBeNull();

  source.fleetStatus = {
    nodes: ['w1'],
    units: [{ name: 'web.service', wanted: 'launched', places: [] }],
  };
  expect(await getJson('fleet')).toEqual(source.fleetStatus);
});

it("lists each group's reboot lock with the nodes that hold it", async () => {
  const etcd = await source.client();
  const createLock = (group: string) =>
    new RebootLock({ etcd, group, clock: systemClock, prng: randomPrng() });
  const machineId = source.plan.nodes[1]!.machineId;
  await createLock('').lock(machineId, 'an update');
  await createLock('rack 1').setMax(2);
  await createLock('rack 1').lock('somebody', 'by hand');
  await etcd.keys.set('/coreos.com/updateengine/rebootlock/groups/broken/semaphore', 'no JSON');
  etcd.close();

  const since = expect.any(String) as unknown;
  expect(await getJson('locks')).toEqual([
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
  expect(await getJson('discovery')).toMatchObject({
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
  const unreachableSource = new FakeSource();
  unreachableSource.useStore(await connectionRefusedUrl());
  const otherServer = await startDashboard({ source: unreachableSource, token: 'secret' });
  const responses = await Promise.all(
    ['keys/a', 'locks'].map((path) => rawFetch(`${otherServer.url}api/v1/${path}`)),
  );
  await otherServer.close();

  for (const { status, body } of responses) {
    expect(status).toBe(503);
    expect(JSON.parse(body)).toMatchObject({ id: 'E_NO_QUORUM' });
  }
});
