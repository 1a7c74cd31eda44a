// Tests the rows of a project's table. In a timeline, each character is a request that takes one second.
import { ClusterError } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { Round } from '../../src/engine/schedule.js';
import { listFaultRows } from '../../src/service/fault-effects.js';
import type { Observations } from '../../src/service/fault-effects.js';
import { createWrite, toRound } from '../support/fake-service.js';
import { toProjectLayout } from '../support/project-layout.js';

type Variant = Partial<Observations> & { readonly runError?: ClusterError };

const layout = toProjectLayout(['db', 'db2', 'api*2']);

/** Two rounds start at 0 s and 10 s, and are healed 4 s later. "x" is a failure, and a digit the lag of a read. */
function summarize(writes: string, reads: string, { runError, ...others }: Variant = {}) {
  const parse = (timeline: string) =>
    Array.from(timeline, (mark, i) => ({ mark, invokedAt: i * 1e3, returnedAt: i * 1e3 + 999 }));
  const periods = [0, 10_000].map((from) => ({ from, healingAt: from + 4_000, to: from + 6_000 }));
  return listFaultRows(
    { injected: [toRound('kill db'), toRound('kill db2')], periods, runError },
    layout,
    {
      operations: parse(writes).map(({ mark, ...times }) => ({
        ...createWrite('api-1', 'key', mark === 'x' ? 'unknown' : 'ok'),
        ...times,
      })),
      samples: parse(reads).map(({ mark, ...times }) => ({
        ...times,
        currentAsOf: mark === 'x' ? undefined : times.invokedAt - (Number(mark) || 0) * 1_000,
      })),
      exits: [],
      hasRejectingNodes: false,
      ...others,
    },
  ).map(({ failedRequests, failedMs, recoveryMs, note }) => {
    const [failed, recovery] = [failedMs, recoveryMs].map((ms) => ms && Math.round(ms / 1_000));
    return `${failedRequests} ${failed} ${recovery} ${note}`.trim();
  });
}

const calm = '....................';
const late = 'writes arrived up to 3.0 s late';

it.for<[string, string, string[], Variant?]>([
  ['.xxxx...............', calm, ['writes 5 2', 'none 0 0']],
  [calm, '...........xx.......', ['none 0 0', 'reads 3 1']],
  ['.x.x.......xxxxxx...', '..xxxx..............', ['all 6 3', 'writes 7 4']],
  ['......xx............', '', ['all 3 5', 'none 0 0']],
  [calm, '..12333.............', [`none 0 4 ${late}`, 'none 0 0']],
  ['.x.x.x.xx..xxxxx.x..', '', ['all 3 6', 'all 6 3'], { hasRejectingNodes: true }],
  [
    '.x.........xxxxxxxxx',
    '',
    ['all 2 0', 'all 9 null the check ended early'],
    { runError: new ClusterError('E_FAILED', '') },
  ],
  [
    calm,
    calm,
    ['none 0 0', 'none 0 null FAIL: no recovery'],
    { runError: new ClusterError('E_TIMEOUT', '') },
  ],
])('describes the writes %s and the reads %s as %j', ([writes, reads, rows, others]) => {
  expect(summarize(writes, reads, others)).toEqual(rows);
});

it('names each exit once, in the row of its round', () => {
  const exits = [-1, 8, 9, 10].map((s) => ({ node: `n${s}`, at: s * 1e3, unit: '', status: '' }));

  expect(summarize(calm, calm, { exits: [...exits, ...exits] })).toEqual([
    'none 0 0 n8, n9 exited',
    'none 0 0 n10 exited',
  ]);
});

describe('a pause of 5 s, in which requests time out after 3 s', () => {
  const toRequest = (node: string, key: string, from: number, to: number) => ({
    ...createWrite(node, key, to - from === 3_000 ? 'unknown' : 'ok'),
    invokedAt: from,
    returnedAt: to,
  });
  const frozen = [toRequest('api-1', '/a', 0, 3_000), toRequest('api-1', '/a', 3_020, 5_000)];
  const measure = (others: Partial<Observations>, isProbed = false) =>
    listFaultRows(
      { injected: [toRound('pause api-1')], periods: [{ from: 0, healingAt: 5_000, to: 6_000 }] },
      { ...layout, isProbed },
      {
        operations: frozen,
        samples: [],
        exits: [],
        hasRejectingNodes: false,
        ...others,
      },
    )[0];

  it.for([
    ['another node', 'api-2', '/a'],
    ['another URL', 'api-1', '/b'],
  ] as const)('lasts 5 s although %s responds meanwhile', ([, node, key]) => {
    const operations = frozen.toSpliced(1, 0, toRequest(node, key, 3_000, 3_010));

    expect(measure({ operations }, true)).toMatchObject({ failedMs: 5_000 });
  });

  it.for([
    ['ends before it', -1_500, 100, 'all'],
    ['is held up until its end', 1_000, 4_990, 'all'],
    ['starts after it', 5_500, 7_000, 'all'],
    ['succeeds during it', 1_000, 2_500, 'writes'],
  ] as const)('with one read that %s', ([, invokedAt, returnedAt, failedRequests]) => {
    const samples = [{ invokedAt, returnedAt, currentAsOf: invokedAt }];

    expect(measure({ samples })).toMatchObject({ failedRequests });
  });
});

it.for<[string, Round, string, string]>([
  [
    'a cut from all other services',
    {
      ...toRound(),
      faults: [{ kind: 'partition', nodes: ['db'], peers: ['db2', 'api-1', 'api-2'], atMs: 0 }],
    },
    'db',
    'partition for 5 s',
  ],
  [
    'a cut from one service',
    { ...toRound(), faults: [{ kind: 'partition', nodes: ['db'], peers: ['db2'], atMs: 0 }] },
    'db',
    'partition from db2 for 5 s',
  ],
])('names %s', ([, round, service, fault]) => {
  const observations = {
    operations: [],
    samples: [],
    exits: [],
    hasRejectingNodes: false,
  };

  expect(
    listFaultRows({ injected: [round], periods: [{ from: 0, to: 1 }] }, layout, observations),
  ).toMatchObject([{ service, fault }]);
});
