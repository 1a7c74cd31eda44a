// Tests how a run's operator is identified, and which of its requests are selected for faults.
import { describe, expect, it } from 'vitest';
import { learnVocabulary } from '../../src/index.js';
import { selectFaults, isTestRequest, inferRoles } from '../../src/kubernetes/index.js';
import type { KubernetesRequestRecord } from '../../src/kubernetes/index.js';
import {
  getObjectKeys,
  labelRequest,
  parseRequest,
  getRequestType,
} from '../../src/kubernetes/requests/api-request.js';

/**
 * Builds the recorded requests of a run. Each line is `PROGRAM/AGENT METHOD PATH`. Programs whose
 * name ends in `.test` are test runners.
 */
function recordRun(text: string): readonly KubernetesRequestRecord[] {
  const lines = text.trim().split('\n');
  return lines.map((line, index) => {
    const [name = '', method = '', path = ''] = line.trim().split(' ');
    const [program = '', agent = ''] = name.split(/\/(.*)/);
    const apiRequest = parseRequest(method, `/api/v1/namespaces/default/${path}`)!;
    const { verb, resource, subresource = '' } = apiRequest;
    const [{ parts }, sort, keys] = [
      labelRequest(apiRequest),
      getRequestType(apiRequest),
      getObjectKeys(apiRequest),
    ];
    return {
      at: index,
      text: parts.join(''),
      name: parts.join(''),
      count: 1,
      parts,
      sort,
      keys,
      answer: 'taken',
      wrote: sort === 'write' ? keys : [],
      client: name,
      caller: { name, program, agent, isTest: program.endsWith('.test') },
      verb,
      resource,
      class: `${verb} ${resource}/${subresource}`,
      isOfOne: apiRequest.name !== undefined,
      isConditional: verb === 'update',
    };
  });
}

function selectFaultIds(...runs: readonly (readonly KubernetesRequestRecord[])[]) {
  const { cases, similar, shared } = selectFaults(
    runs,
    learnVocabulary(runs),
    inferRoles(runs.flat(), { usesDirect: false }),
  );
  const toIds = (faults: typeof cases): readonly string[] =>
    faults.map(({ name, count, kind }) => `${name}#${count}=${kind}`);
  return { cases: toIds(cases), similar: toIds(similar), shared: [...shared] };
}

describe('inferRoles', () => {
  const operatorInTestProcess = 'a.test/manager GET pods?watch=1\na.test/manager PUT pods/a';

  it.each<[string, string, Partial<Parameters<typeof inferRoles>[1]>, string[], string[]]>([
    [
      'treats all clients of a watching process as the operator',
      'op/cache GET pods?watch=1\nop/writer PUT pods/a\na.test/go PUT pods/a',
      {},
      ['op/cache', 'op/writer'],
      [],
    ],
    [
      'does not mistake `kubectl wait` for the operator',
      'sh/kubectl GET pods?watch=1\nop/go GET pods?watch=1',
      {},
      ['op/go'],
      [],
    ],
    [
      'distinguishes operator and test by user agent when they share a process',
      `${operatorInTestProcess}\na.test/own POST pods`,
      {},
      ['a.test/manager'],
      [],
    ],
    [
      "treats a client with client-go's default user agent as shared by the test and the operator",
      'a.test/kubernetes/$Format GET pods?watch=1\na.test/own POST pods',
      {},
      ['a.test/kubernetes/$Format'],
      ['a.test/kubernetes/$Format'],
    ],
    [
      'treats a test without a client of its own as sharing the operator client',
      `${operatorInTestProcess}\na.test/election PUT events/a`,
      {},
      ['a.test/manager'],
      ['a.test/manager'],
    ],
    [
      'does not treat a test that uses the direct port as sharing the operator client',
      operatorInTestProcess,
      { usesDirect: true },
      ['a.test/manager'],
      [],
    ],
    ['finds no operator in tests that call Reconcile directly', 'a.test/go PUT pods/a', {}, [], []],
    [
      'uses the operator name that the user specifies',
      'op/go GET pods?watch=1\ncron/go PUT pods/a',
      { word: 'cron' },
      ['cron/go'],
      [],
    ],
  ])('%s', (_, text, hints, operators, shared) => {
    expect(inferRoles(recordRun(text), { usesDirect: false, ...hints })).toMatchObject({
      operators,
      shared,
    });
  });
});

it("selects the operator's first and last request of each class", () => {
  const { cases, similar } = selectFaultIds(
    recordRun(`
      a.test/go PUT pods/a
      op/go GET pods?watch=1
      op/go PUT pods/a
      op/go PUT pods/a
      op/go POST events
      op/go PUT pods/a
      a.test/go DELETE pods/a`),
  );

  expect(cases).toEqual([
    'update pod a#1=answer-lost',
    'update pod a#3=answer-lost',
    'update pod a#1=conflict',
    'update pod a#3=conflict',
    'update pod a#1=stale-cache',
    'update pod a#3=stale-cache',
    'watch pods in default#1=refused',
    'update pod a#1=refused',
    'update pod a#3=refused',
    'watch pods in default#1=throttled',
    'update pod a#3=throttled',
    'update pod a#3=restarted',
    'update pod a#3=overtaken',
  ]);
  expect(similar).toContain('update pod a#2=conflict');
});

it('selects only requests that occur in every run, ignoring generated names', () => {
  const recordRunWithPod = (name: string, extraLines = ''): readonly KubernetesRequestRecord[] =>
    recordRun(`op/go GET secrets?watch=1\nop/go PUT pods/web-${name}${extraLines}`);

  const { cases } = selectFaultIds(
    recordRunWithPod('x7k2'),
    recordRunWithPod('bq9z', '\nop/go PUT pods/web-bq9z'),
  );

  expect(cases.filter((id) => id.endsWith('answer-lost'))).toEqual([
    'update pod web-*#1=answer-lost',
  ]);
});

it("selects no setup request, `get` request or `restarted` fault if the test shares the operator's client", () => {
  const { cases, shared } = selectFaultIds(
    recordRun(`
      a.test/go POST secrets
      a.test/go GET pods?watch=1
      a.test/go GET pods/a
      a.test/go POST pods`),
  );

  expect(cases.join()).not.toMatch(/secret|get pod|restarted/);
  expect(shared).toContain('create pod in default');
});

it("skips setup requests that envtest sends through the operator's client", () => {
  const { cases, shared } = selectFaultIds(
    recordRun(`
      a.test/go POST secrets
      a.test/go GET secrets/a
      a.test/go GET pods?watch=1
      a.test/own POST pods
      a.test/go PUT pods/a`),
  );

  expect(cases.join()).not.toMatch(/secret/);
  expect([cases.includes('update pod a#1=conflict'), shared]).toEqual([true, []]);
});

it.each([undefined, 'op/'])(
  'recognizes an operator whose user agent varies between runs (name hint: %s)',
  (nameFragment) => {
    const roles = inferRoles(recordRun('op/1 GET pods?watch=1\nsh/kubectl POST pods'), {
      usesDirect: false,
      word: nameFragment,
    });

    expect(
      recordRun('op/2 PUT pods/a\nsh/kubectl POST pods').map((request) =>
        isTestRequest(roles, request),
      ),
    ).toEqual([false, true]);
  },
);

it('selects faults by the recorded sender, and ranks cleanup writes last', () => {
  const origins = [
    { sender: 'operator' },
    { sender: 'test' },
    { sender: 'operator' },
    { sender: 'operator', phase: 'clean-up' },
  ] as const;
  const requests = recordRun(`
    a.test/go GET pods?watch=1
    a.test/go PUT pods/a
    a.test/go GET pods/a
    a.test/go PUT pods/b`).map((request, i) => ({ ...request, ...origins[i] }));

  const { cases, similar, shared } = selectFaultIds(requests);

  expect(cases).toContain('get pod a#1=refused');
  expect(cases.join()).not.toContain('update');
  expect(similar).toContain('update pod b#1=conflict');
  expect(shared).toEqual([]);
});
