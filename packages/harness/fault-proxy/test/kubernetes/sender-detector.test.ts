// Tests how a request's sender is identified from the test's stack traces while the request is held.
import { systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { parseRequest } from '../../src/kubernetes/requests/api-request.js';
import type { ApiRequest } from '../../src/kubernetes/requests/api-request.js';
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

/** Creates a detector whose inspections return `stacks` in order, repeating the last one. Undefined is a failed one. */
function createDetector(...stacks: readonly (readonly string[] | undefined)[]) {
  const inspections = { count: 0 };
  const detector = new SenderDetector(systemClock, () => {
    const stack = stacks[Math.min(inspections.count, stacks.length - 1)];
    inspections.count += 1;
    return Promise.resolve(stack && { phase: 'body', stacks: [stack] });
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

const plainHttp = ['net/http.(*Client).do', 'example.com/operator.send'];
const clientGoTransport = [
  'k8s.io/client-go/transport.(*userAgentRoundTripper).RoundTrip',
  ...plainHttp,
];
const clientGoAgent = 'a.test/v0.0.0 (linux/amd64) kubernetes/$Format';

it.each([
  [clientGoAgent, 'plain net/http', [plainHttp], { sender: 'operator' }],
  [clientGoAgent, "client-go's transport", [clientGoTransport], { sender: 'test' }],
  [
    'custom',
    'plain net/http',
    [['time.Sleep'], plainHttp],
    { sender: 'test', isSenderUnconfirmed: true },
  ],
  ['custom', "client-go's transport", [['time.Sleep'], clientGoTransport], { sender: 'test' }],
  ['custom', 'both clients', [plainHttp, typedClientStack('Get')], { sender: 'test' }],
])('attributes a request from %s while the test waits in %s', async (agent, _, stacks, origin) => {
  const detector = new SenderDetector(systemClock, () =>
    Promise.resolve({ phase: 'body', stacks }),
  );

  // The last of these reads count as polling, and are not inspected.
  for (let i = 0; i < 5; i += 1) {
    const { phase: _phase, ...actual } = await detector.detectOrigin(podRequest('GET'), agent);
    expect(actual).toEqual(origin);
  }
});

it.each([
  ['test', 'plain HTTP'],
  ['operator', 'client-go'],
])(
  "attributes client-go's request to the %s while a %s request is held",
  async (sender, client) => {
    const stacks = [plainHttp, typedClientStack('Get')];
    const detector = new SenderDetector(systemClock, () =>
      Promise.resolve({ phase: 'body', stacks }),
    );

    void detector.trackHeld('get', new Promise(() => undefined), client === 'plain HTTP');

    expect(await detector.detectOrigin(podRequest('GET'), clientGoAgent)).toMatchObject({ sender });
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

/** Sends the requests one after the other, and returns how many inspections each one took. */
async function listInspectionCounts(
  { detector, inspections }: ReturnType<typeof createDetector>,
  requests: readonly ApiRequest[],
): Promise<readonly number[]> {
  const counts = [];
  for (const request of requests) {
    const countBefore = inspections.count;
    await detector.detectOrigin(request);
    counts.push(inspections.count - countBefore);
  }
  return counts;
}

it.each([
  ['Get', podRequest('GET'), [1, 2, 2, 0, 0, 0, 0, 0, 2, 0]],
  ['List', parseRequest('GET', '/api/v1/pods')!, [1, 2, 2, 0, 0, 0, 0, 0, 2, 0]],
  ['Update', podRequest('PUT'), [1, 2, 2, 2, 2, 2, 2, 2, 2, 2]],
])(
  'skips most inspections only for a repeated read, when the test repeats %s',
  async (method, request, expected) => {
    const requests = expected.map(() => request);

    expect(await listInspectionCounts(createDetector(typedClientStack(method)), requests)).toEqual(
      expected,
    );
  },
);

it("needs one inspection for the test's request after the operator's request with the same verb", async () => {
  const fixture = createDetector(['time.Sleep'], typedClientStack('Update'));

  expect(await listInspectionCounts(fixture, [podRequest('PUT'), podRequest('PUT')])).toEqual([
    1, 1,
  ]);
});

it('still recognizes polling after an inspection has failed', async () => {
  const fixture = createDetector(undefined, typedClientStack('Get'));
  const requests = Array<ApiRequest>(5).fill(podRequest('GET'));

  expect(await listInspectionCounts(fixture, requests)).toEqual([1, 1, 2, 2, 0]);
});

it('inspects the stack again if another request with the same verb has arrived meanwhile', async () => {
  const update = typedClientStack('Update');
  const { detector } = createDetector(['time.Sleep'], update, update, ['time.Sleep']);
  await detector.detectOrigin(podRequest('PUT'));

  const origins = await Promise.all([1, 2].map(() => detector.detectOrigin(podRequest('PUT'))));

  expect(origins.map(({ sender }) => sender)).toEqual(['operator', 'test']);
});

it('attributes a watch to the operator while the test waits for an unknown request', async () => {
  const { detector } = createDetector(['k8s.io/client-go/rest.(*Request).Do']);

  const origin = await detector.detectOrigin(parseRequest('GET', '/api/v1/pods?watch=1')!);

  expect(origin.sender).toBe('operator');
});

it('confirms a held request with a second inspection if the first one fails', async () => {
  const { detector } = createDetector(undefined, typedClientStack('Delete'));
  const verified = Promise.resolve().then(() => detector.verifyHeld());

  expect(await detector.trackHeld('delete', verified)).toBe(false);
});
