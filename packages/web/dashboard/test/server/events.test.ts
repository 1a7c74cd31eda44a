// Tests the event stream: its messages, resuming after a reconnection, and slow clients.
import type { ClusterUpdate } from '@corral/cluster';
import { poll, systemClock } from '@corral/kit';
import { ManualClock, rawFetch } from '@corral/kit/testing';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { startDashboard } from '../../src/index.js';
import type { RunningDashboard } from '../../src/index.js';
import { FakeSource } from '../support/fake-source.js';
import { nextEvent, readEvents } from '../support/read-events.js';

const source = new FakeSource();
const clock = new ManualClock();

let server: RunningDashboard;
let url: string;
beforeAll(async () => {
  server = await startDashboard({ source, token: 'secret', clock });
  url = `${server.url}api/v1/events`;
});
afterAll(() => server.close());

const waitForWatchers = (watchers: number) =>
  poll(() => (source.watcherCount === watchers ? true : undefined), {
    clock: systemClock,
    what: `${watchers} watchers`,
    timeoutMs: 5_000,
  });

it('sends the current status first, then events and status changes', async () => {
  const events = readEvents(url);

  expect(await nextEvent(events)).toMatchObject({
    id: undefined,
    type: 'message',
    data: { kind: 'status', status: { leader: 'n1' }, faults: [] },
  });

  await source.inject({ kind: 'kill', node: 'n1' });
  const received = [await nextEvent(events), await nextEvent(events), await nextEvent(events)];
  expect(received).toMatchObject([
    { id: '1', data: { kind: 'event', event: { id: 1, kind: 'fault', fault: 1 } } },
    { id: undefined, data: { kind: 'status', status: { leader: 'n2' } } },
    { id: '2', data: { kind: 'event', event: { kind: 'election', leader: 'n2', before: 'n1' } } },
  ]);

  await events.return();
  await waitForWatchers(0);
});

it.each([
  ['the query string', '?after=1', {}],
  ['Last-Event-ID, which overrides the query string', '?after=0', { 'last-event-id': '1' }],
])('resumes after the event ID in %s', async (_label, query, headers) => {
  const events = readEvents(`${url}${query}`, headers);
  await nextEvent(events);

  expect(await nextEvent(events)).toMatchObject({ id: '2' });
  await events.return();
});

it('rejects an event ID that is not a number', async () => {
  const { status, body } = await rawFetch(`${url}?after=first`);

  expect(status).toBe(400);
  expect(JSON.parse(body)).toMatchObject({ id: 'E_USAGE' });
});

it('sends a keep-alive comment every 15 seconds', async () => {
  const events = readEvents(url);
  await nextEvent(events);
  await clock.advance(15_000);

  expect(await nextEvent(events)).toMatchObject({ type: 'comment' });
  await events.return();
});

it('sends the error as the last message when the daemon exits', async () => {
  const events = readEvents(url);
  await nextEvent(events);
  source.stopDaemon();

  expect(await nextEvent(events)).toMatchObject({ type: 'refusal', data: { id: 'E_KEEPER_GONE' } });
  expect(await events.next()).toMatchObject({ done: true });
});

it('limits how long the daemon may be silent', async () => {
  const watch = vi.spyOn(source, 'watch');
  const events = readEvents(url);
  await nextEvent(events);
  await events.return();

  expect(watch.mock.lastCall).toMatchObject([{ silenceMsMax: 10_000 }]);
  await waitForWatchers(0);
});

it('coalesces status updates for a slow client but delivers every event', async () => {
  const largeSource = new FakeSource({ workers: 57 });
  const largeServer = await startDashboard({ source: largeSource, token: 'secret', clock });
  onTestFinished(() => largeServer.close());
  const events = readEvents(`${largeServer.url}api/v1/events`);
  await nextEvent(events);
  const rounds = 2_000;
  for (let round = 1; round <= rounds; round += 1) {
    largeSource.updateStatus({ timings: { total: round, steps: [] } });
    if (round % 100 === 0) largeSource.emit({ kind: 'rollout', text: `round ${round}` });
    // Yield to the event loop, so that the server can write.
    await new Promise(setImmediate);
  }

  const updates: ClusterUpdate[] = [];
  const isLast = (update: ClusterUpdate | undefined) =>
    update?.kind === 'event' && update.event.id === rounds / 100;
  while (!isLast(updates.at(-1))) updates.push((await nextEvent(events)).data as ClusterUpdate);
  await events.return();

  expect(updates.filter(({ kind }) => kind === 'status').length).toBeLessThan(rounds / 2);
  expect(updates.flatMap((update) => (update.kind === 'event' ? [update.event.id] : []))).toEqual(
    Array.from({ length: rounds / 100 }, (_, index) => index + 1),
  );
});
