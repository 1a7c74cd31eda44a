// Tests how a request's sender is identified from the test's stack traces while the request is held.
import { systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { parseRequest } from '../../src/kubernetes/requests/api-request.js';
import { SenderDetector } from '../../src/kubernetes/injection/sender-detector.js';

const podRequest = (method: string) => parseRequest(method, '/api/v1/namespaces/default/pods/a')!;

/** Returns the stack trace of a goroutine that is waiting for a response inside `method`. */
function stackWaitingIn(method: string): readonly string[] {
  return [
    'net/http.(*Client).do',
    'k8s.io/client-go/rest.(*Request).request',
    'k8s.io/client-go/rest.(*Request).Do',
    method,
    'example.com/operator.init.func1',
  ];
}

const typedClientStack = (name: string): readonly string[] =>
  stackWaitingIn(`sigs.k8s.io/controller-runtime/pkg/client.(*typedClient).${name}`);

/** Creates a detector whose inspections return `stacks` in order, repeating the last one. */
function createDetector(...stacks: readonly (readonly string[])[]) {
  const inspections = { count: 0 };
  const detector = new SenderDetector(systemClock, () => {
    const stack = stacks[Math.min(inspections.count, stacks.length - 1)] ?? [];
    inspections.count += 1;
    return Promise.resolve({ phase: 'body', stacks: [stack] });
  });
  return { detector, inspections };
}

it.each([
  ['waits for an update', 'PUT', typedClientStack('Update'), 'test'],
  ['waits for a status update', 'PUT', typedClientStack('UpdateSubResource'), 'test'],
  [
    'applies through a clientset',
    'PATCH',
    stackWaitingIn('k8s.io/client-go/gentype.(*alsoApplier[...]).Apply'),
    'test',
  ],
  ['waits in its own method', 'PUT', stackWaitingIn('example.com/operator.send'), 'test'],
  ['waits in net/http', 'PUT', ['net/http.(*Client).do', 'example.com/operator.send'], 'test'],
  ['sleeps', 'PUT', ['time.Sleep'], 'operator'],
  ['polls', 'PUT', typedClientStack('Get'), 'operator'],
  [
    'queries discovery',
    'GET',
    stackWaitingIn('k8s.io/client-go/discovery.(*DiscoveryClient).downloadAPIs'),
    'operator',
  ],
])(
  'identifies who sent a request while the test %s (method %s)',
  async (_, method, stack, sender) => {
    expect(await createDetector(stack).detector.detectOrigin(podRequest(method))).toEqual({
      sender,
      phase: 'body',
    });
  },
);

it('reports no origin if the test process does not return its stack traces', async () => {
  expect(
    await new SenderDetector(systemClock, () => Promise.resolve(undefined)).detectOrigin(
      podRequest('PUT'),
    ),
  ).toEqual({});
});

it('inspects the stack again if the test may still be waiting for its previous request', async () => {
  const { detector } = createDetector(typedClientStack('Update'), typedClientStack('Update'), [
    'time.Sleep',
  ]);

  const origins = [
    await detector.detectOrigin(podRequest('PUT')),
    await detector.detectOrigin(podRequest('PUT')),
  ];

  expect(origins.map(({ sender }) => sender)).toEqual(['test', 'operator']);
});

it("inspects the test's stack again if it shows no API verb", async () => {
  const { detector } = createDetector(['net/http.(*Client).do'], ['time.Sleep']);

  expect(await detector.detectOrigin(podRequest('PUT'))).toMatchObject({ sender: 'operator' });
});

it('attributes a request to the operator if the test is blocked on an earlier one', async () => {
  const { detector } = createDetector(typedClientStack('Get'));
  for (let i = 0; i < 5; i += 1) await detector.detectOrigin(podRequest('GET'));

  void detector.trackHeld('get', new Promise(() => undefined));

  expect(await detector.detectOrigin(podRequest('GET'))).toMatchObject({ sender: 'operator' });
});

it("inspects a polling test's stack less often, unless the operator reads the same object", async () => {
  const countInspections = async (...stacks: readonly (readonly string[])[]): Promise<number> => {
    const { detector, inspections } = createDetector(...stacks);
    for (let i = 0; i < 50; i += 1) await detector.detectOrigin(podRequest('GET'));
    return inspections.count;
  };

  expect(await countInspections(typedClientStack('Get'))).toBeLessThan(25);
  expect(await countInspections(['time.Sleep'], typedClientStack('Get'))).toBeGreaterThanOrEqual(
    50,
  );
});
