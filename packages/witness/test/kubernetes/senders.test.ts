// Tests how a request's sender is identified from the test's stack traces while the request is held.
import { systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { readRequest } from '../../src/kubernetes/names/requests.js';
import { Senders } from '../../src/kubernetes/run/senders.js';

const pod = (method: string) => readRequest(method, '/api/v1/namespaces/default/pods/a')!;

/** Returns the stack of a goroutine that waits for a response in this client method. */
function waitingIn(method: string): readonly string[] {
  return [
    'net/http.(*Client).do',
    'k8s.io/client-go/rest.(*Request).request',
    'k8s.io/client-go/rest.(*Request).Do',
    method,
    'example.com/operator.init.func1',
  ];
}

const typed = (name: string): readonly string[] =>
  waitingIn(`sigs.k8s.io/controller-runtime/pkg/client.(*typedClient).${name}`);

/** Each inspection returns the next of `stacks`. The last one is repeated. */
function sendersWith(...stacks: readonly (readonly string[])[]) {
  const looks = { count: 0 };
  const senders = new Senders(systemClock, () => {
    const stack = stacks[Math.min(looks.count, stacks.length - 1)] ?? [];
    looks.count += 1;
    return Promise.resolve({ phase: 'body', stacks: [stack] });
  });
  return { senders, looks };
}

it.each([
  ['waits for an update', 'PUT', typed('Update'), 'test'],
  ['waits for a status update', 'PUT', typed('UpdateSubResource'), 'test'],
  [
    'applies through a clientset',
    'PATCH',
    waitingIn('k8s.io/client-go/gentype.(*alsoApplier[...]).Apply'),
    'test',
  ],
  ['waits in its own method', 'PUT', waitingIn('example.com/operator.send'), 'test'],
  ['waits in net/http', 'PUT', ['net/http.(*Client).do', 'example.com/operator.send'], 'test'],
  ['sleeps', 'PUT', ['time.Sleep'], 'operator'],
  ['polls', 'PUT', typed('Get'), 'operator'],
  [
    'queries discovery',
    'GET',
    waitingIn('k8s.io/client-go/discovery.(*DiscoveryClient).downloadAPIs'),
    'operator',
  ],
])('identifies the sender while the test %s (%s)', async (_, method, stack, sender) => {
  expect(await sendersWith(stack).senders.originOf(pod(method))).toEqual({ sender, phase: 'body' });
});

it("returns no sender if the test's process does not respond", async () => {
  expect(
    await new Senders(systemClock, () => Promise.resolve(undefined)).originOf(pod('PUT')),
  ).toEqual({});
});

it('inspects again if the test may still be waiting for its previous request', async () => {
  const { senders } = sendersWith(typed('Update'), typed('Update'), ['time.Sleep']);

  const origins = [await senders.originOf(pod('PUT')), await senders.originOf(pod('PUT'))];

  expect(origins.map(({ sender }) => sender)).toEqual(['test', 'operator']);
});

it("inspects again if the test's stack shows no verb", async () => {
  const { senders } = sendersWith(['net/http.(*Client).do'], ['time.Sleep']);

  expect(await senders.originOf(pod('PUT'))).toMatchObject({ sender: 'operator' });
});

it("attributes a request to the operator while the test's identical one is held", async () => {
  const { senders } = sendersWith(typed('Get'));
  for (let i = 0; i < 5; i += 1) await senders.originOf(pod('GET'));

  void senders.whileHeld('get', new Promise(() => undefined));

  expect(await senders.originOf(pod('GET'))).toMatchObject({ sender: 'operator' });
});

it('inspects a polling test less often, unless the operator reads the same object', async () => {
  const looksFor = async (...stacks: readonly (readonly string[])[]): Promise<number> => {
    const { senders, looks } = sendersWith(...stacks);
    for (let i = 0; i < 50; i += 1) await senders.originOf(pod('GET'));
    return looks.count;
  };

  expect(await looksFor(typed('Get'))).toBeLessThan(25);
  expect(await looksFor(['time.Sleep'], typed('Get'))).toBeGreaterThanOrEqual(50);
});
