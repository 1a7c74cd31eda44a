// Tests that the proxy notices when it may have held one of the operator's requests along with the test's.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { KubernetesRun } from '../../src/kubernetes/injection/kubernetes-run.js';
import type { Pause } from '../../src/kubernetes/injection/test-pauser.js';
import type {
  KubernetesRequestRecord,
  Phase,
} from '../../src/kubernetes/requests/request-record.js';
import { createApiCall } from './api-call.js';

type Stack = readonly string[];

const plainHttp: Stack = ['net/http.(*Client).do', 'example.com/operator.send'];
const clientGo = (method: string): Stack => ['k8s.io/client-go/rest.(*Request).Do', method];

/**
 * Starts a run in which the operator shares the test's process and has an open watch. The test's threads are in
 * `test.stacks`, which is undefined while the process does not respond.
 */
async function startRun(pause?: Pause, agent = 'go') {
  const clock = new ManualClock();
  const test: { phase: Phase; stacks: readonly Stack[] | undefined } = {
    phase: 'body',
    stacks: [],
  };
  const look = () => Promise.resolve(test.stacks && { phase: test.phase, stacks: test.stacks });
  const run = new KubernetesRun(clock, { look, pause });
  const send = async (method: string, path = 'pods/a', isDirect = false): Promise<void> => {
    const call = { ...createApiCall(method, path), isDirect, agent };
    await run.admit(call);
    const [entry] = run.interceptRequest(call);
    if (entry !== undefined && entry.sort !== 'watch') run.onAbandoned(entry);
  };
  await send('GET', 'pods?watch=1');
  /** Lets every pause end, and describes the requests after the watch. */
  const finish = async (): Promise<readonly string[]> => {
    await clock.advance(5_000);
    return (run.requests.slice(1) as unknown as KubernetesRequestRecord[])
      .map(({ verb, sender, isSenderGuessed }) => `${verb}: ${isSenderGuessed ? '?' : sender}`)
      .toSorted();
  };
  return { run, clock, test, send, finish };
}

async function startCleanup(...stacks: readonly Stack[]) {
  const fixture = await startRun();
  Object.assign(fixture.test, { phase: 'clean-up', stacks });
  return fixture;
}

it.each([
  ['just before', 'PATCH', 'DELETE'],
  ['just after', 'DELETE', 'PATCH'],
])(
  "marks both senders as guessed if the operator's retry arrives %s the cleanup's plain HTTP request",
  async (_, first, second) => {
    const { clock, send, finish } = await startCleanup(plainHttp);

    void send(first);
    await clock.advance(10);
    void send(second);

    expect(await finish()).toEqual(['delete: ?', 'patch: ?']);
  },
);

it('marks both senders as guessed if the operator was idle before the two requests arrived', async () => {
  const { clock, send, finish } = await startCleanup(plainHttp);
  await clock.advance(1_000);

  void send('PATCH');
  await clock.advance(10);
  void send('DELETE');

  expect(await finish()).toEqual(['delete: ?', 'patch: ?']);
});

it('marks both senders as guessed if the test and the operator delete at once through client-go', async () => {
  const { send, finish } = await startCleanup(clientGo('client.Delete'));

  void Promise.all([send('DELETE'), send('DELETE', 'pods/b')]);

  expect(await finish()).toEqual(['delete: ?', 'delete: ?']);
});

it('marks the sender as guessed if the test moves on while the request is held', async () => {
  const { clock, test, send, finish } = await startCleanup(plainHttp);

  void send('PATCH');
  await clock.advance(100);
  test.stacks = [['time.Sleep']];

  expect(await finish()).toEqual(['patch: ?']);
});

it('records the reads that a pause has held, if one of them may come from the operator', async () => {
  const { test, send, finish } = await startRun({ afterWrites: 0, quietMs: 1_000 });
  test.stacks = [plainHttp];

  void Promise.all([send('GET'), send('GET', 'pods/b')]);

  expect(await finish()).toEqual(['get: ?', 'get: ?']);
});

it('never doubts that a request to the direct port comes from the test', async () => {
  const { send, finish } = await startCleanup(plainHttp);

  void Promise.all([send('DELETE', 'pods/a', true), send('PATCH')]);

  expect(await finish()).toEqual(['delete: test', 'patch: ?']);
});

it.each([
  [['DELETE'], ['delete: ?']],
  [
    ['DELETE', 'PATCH'],
    ['delete: ?', 'patch: ?'],
  ],
])(
  'marks the senders as guessed if the process stops responding while %j is held',
  async (methods, senders) => {
    const { clock, test, send, finish } = await startCleanup(plainHttp);

    for (const method of methods) void send(method);
    await clock.advance(100);
    test.stacks = undefined;

    expect(await finish()).toEqual(senders);
  },
);

it("identifies a retry that arrives while the cleanup's request is already held", async () => {
  const { clock, send, finish } = await startCleanup(plainHttp);

  void send('DELETE');
  await clock.advance(100);
  void send('PATCH');

  expect(await finish()).toEqual(['delete: test', 'patch: operator']);
});

it('identifies simultaneous requests if a test thread waits for each of them', async () => {
  const { send, finish } = await startCleanup(plainHttp, clientGo('client.Delete'));

  void Promise.all([send('PATCH'), send('DELETE')]);

  expect(await finish()).toEqual(['delete: test', 'patch: test']);
});

it('does not mark simultaneous requests that nothing holds', async () => {
  const { test, send, finish } = await startRun();
  test.stacks = [plainHttp];

  void Promise.all([send('PATCH'), send('DELETE')]);

  expect(await finish()).toEqual(['delete: test', 'patch: test']);
});

it("attributes client-go's request to the operator while the test waits for a mock", async () => {
  const { test, send, finish } = await startRun(undefined, 'a/v0 (linux/amd64) kubernetes/$Format');
  test.stacks = [plainHttp];

  void send('PATCH');

  expect(await finish()).toEqual(['patch: operator']);
});

it.each([
  ['shared', true],
  ['direct', false],
])(
  'records whether a plain HTTP write to the %s port has an unconfirmed sender',
  async (port, isUnconfirmed) => {
    const { run, send, finish } = await startCleanup(plainHttp);

    void send('DELETE', 'pods/a', port === 'direct');
    await finish();

    expect('isSenderUnconfirmed' in run.requests[1]!).toBe(isUnconfirmed);
  },
);

it("still delays the cleanup after a pause that may have held the operator's read", async () => {
  const { run, clock, test, send } = await startRun({ afterWrites: 0, quietMs: 1_000 });
  test.stacks = [plainHttp];
  void send('GET');
  await clock.advance(2_000);
  Object.assign(test, { phase: 'clean-up', stacks: [clientGo('client.Delete')] });
  await send('PATCH');

  void send('DELETE');
  await clock.advance(1_000);

  expect(run.requests.map(({ at }) => at)).toEqual([0, 2_000, 2_300]);
});
