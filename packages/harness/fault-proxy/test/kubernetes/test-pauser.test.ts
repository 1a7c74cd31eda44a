import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import type { RequestFault } from '../../src/index.js';
import type { Phase } from '../../src/kubernetes/requests/request-record.js';
import type { Pause } from '../../src/kubernetes/injection/test-pauser.js';
import { KubernetesRun } from '../../src/kubernetes/injection/kubernetes-run.js';
import { createApiCall } from './api-call.js';

const stepMs = 25;
const stacks = ['Get', 'Update', 'Delete'].map((method) => [
  'k8s.io/client-go/rest.(*Request).Do',
  `client.${method}`,
]);

/** Starts a run in which the operator shares the test's process. By default, its first request opens a watch. */
async function startRun(
  options: { pause?: Pause; failure?: RequestFault } = {},
  firstPath = 'pods?watch=1',
) {
  const clock = new ManualClock();
  const test: { phase: Phase; isSending: boolean } = { phase: 'body', isSending: false };
  const inspectTest = () =>
    Promise.resolve({
      phase: test.phase,
      stacks: test.isSending ? stacks : [],
    });
  const run = new KubernetesRun(clock, { ...options, look: inspectTest });
  /** Sends a request, and returns how long it was held. */
  const send = async (sender: 'test' | 'operator', method: string, path: string) => {
    test.isSending = sender === 'test';
    const call = createApiCall(method, path);
    const [startedAt, state] = [clock.now(), { isAdmitted: false }];
    void run.admit(call).then(() => (state.isAdmitted = true));
    await clock.advance(0);
    while (!state.isAdmitted) await clock.advance(stepMs);
    const [entry] = run.interceptRequest(call);
    if (entry?.sort === 'watch') entry.answer = 'watching';
    else if (entry !== undefined) {
      if (entry.sort === 'write' && entry.failure !== 'refused') run.onWritten(entry, entry.keys);
      run.onAbandoned(entry);
    }
    return { heldMs: clock.now() - startedAt, entry, call };
  };
  const watch = await send('operator', 'GET', firstPath);
  return { run, test, send, watch };
}

it("holds the test's first cleanup write until the operator is quiet", async () => {
  const { test, send } = await startRun({
    failure: { name: 'update pod a', count: 1, kind: 'refused' },
  });

  const testWrite = await send('test', 'PUT', 'pods/a');
  const operatorWrite = await send('operator', 'PUT', 'pods/a');
  test.phase = 'clean-up';
  const held = [await send('test', 'DELETE', 'pods/a'), await send('test', 'DELETE', 'pods/b')];

  expect([testWrite.entry?.failure, operatorWrite.entry?.failure]).toEqual([undefined, 'refused']);
  expect([testWrite, ...held].map(({ heldMs }) => heldMs)).toEqual([0, 300, 0]);
});

it("keeps a request's end time when its connection closes later", async () => {
  const { run, test, send } = await startRun();
  const { entry } = await send('operator', 'PUT', 'pods/a');
  test.phase = 'clean-up';
  await send('test', 'DELETE', 'pods/a');

  run.onAbandoned(entry!);

  expect(entry).toMatchObject({ endedAt: 0 });
});

it('does not wait for an operator that the test has stopped', async () => {
  const { run, test, send, watch } = await startRun();

  run.onAbandoned(watch.entry!);
  test.phase = 'clean-up';

  expect((await send('test', 'DELETE', 'pods/a')).heldMs).toBe(0);
});

it("holds the test's cleanup for 6.3 s if the operator does not resume an ended watch", async () => {
  const fault = {
    name: 'watch pods in default: added a',
    count: 1,
    kind: 'watch-ended',
  } as const;
  const { run, test, send, watch } = await startRun({ failure: fault });

  run.interceptEvent(watch.call, { type: 'ADDED', name: 'a', bytes: Buffer.alloc(0) });
  run.onAbandoned(watch.entry!);
  test.phase = 'clean-up';

  expect((await send('test', 'DELETE', 'pods/a')).heldMs).toBe(6_300);
});

it('pauses the test once, at its first read after `afterWrites` writes and the injected fault', async () => {
  const fault = { name: 'update pod b', count: 1, kind: 'refused' } as const;
  const { send } = await startRun({ failure: fault, pause: { afterWrites: 2, quietMs: 1_000 } });
  const read = async (): Promise<number> => (await send('test', 'GET', 'pods/a')).heldMs;

  await send('test', 'PUT', 'pods/a');
  const held = [await read()];
  await send('test', 'PUT', 'pods/a');
  held.push(await read());
  await send('operator', 'PUT', 'pods/b');
  held.push(await read(), await read());

  expect(held).toEqual([0, 0, 1_000, 0]);
});

describe('a pause of 1 s after one write', () => {
  const pause = { afterWrites: 1, quietMs: 1_000 };

  it('starts at neither an earlier read, a write nor a background request, and ends all waiting', async () => {
    const { test, send } = await startRun({ pause });
    const held = [
      await send('test', 'GET', 'pods/a'),
      await send('test', 'PUT', 'pods/a'),
      await send('test', 'PUT', 'pods/a'),
      await send('test', 'GET', 'events/a'),
      await send('test', 'GET', 'pods/b'),
    ];

    await send('operator', 'PUT', 'pods/a');
    held.push(await send('test', 'GET', 'pods/c'));
    test.phase = 'clean-up';
    held.push(await send('test', 'DELETE', 'pods/a'));

    expect(held.map(({ heldMs }) => heldMs)).toEqual([0, 0, 0, 0, 1_000, 0, 0]);
  });

  it("starts at the cleanup's first write at the latest", async () => {
    const { test, send } = await startRun({ pause });

    test.phase = 'clean-up';
    const held = [await send('test', 'GET', 'pods/a'), await send('test', 'DELETE', 'pods/a')];

    expect(held.map(({ heldMs }) => heldMs)).toEqual([0, 1_000]);
  });

  it('does not start before the operator has opened a watch', async () => {
    const { send } = await startRun({ pause }, 'pods');
    await send('test', 'PUT', 'pods/a');

    const held = [await send('test', 'GET', 'pods/a')];
    await send('operator', 'GET', 'pods?watch=1');
    held.push(await send('test', 'GET', 'pods/a'));

    expect(held.map(({ heldMs }) => heldMs)).toEqual([0, 1_000]);
  });
});

it('does not hold the cleanup if no operator has opened a watch', async () => {
  const { test, send } = await startRun({}, 'pods');

  test.phase = 'clean-up';

  expect((await send('test', 'DELETE', 'pods/a')).heldMs).toBe(0);
});

it.each([
  [undefined, 1_800],
  [{ afterWrites: 0, quietMs: 1_000 }, 7_000],
])('with the pause %j, stops waiting for a busy operator after %i ms', async (pause, heldMs) => {
  const { run, test, send } = await startRun(pause && { pause });
  // This request never gets a response.
  run.interceptRequest(createApiCall('PUT', 'pods/a'));

  test.phase = 'clean-up';

  expect((await send('test', 'DELETE', 'pods/a')).heldMs).toBe(heldMs);
});

it('repeats the direct call of Reconcile that the pause names, as long as it writes', async () => {
  const { run, send } = await startRun({ pause: { afterWrites: 0, quietMs: 0, reconcileCall: 1 } });
  using call = run.directCalls.start('foreground');

  await send('operator', 'PUT', 'pods/a');

  expect(call.finishAttempt('done').retryAfterMs).toBeDefined();
});
