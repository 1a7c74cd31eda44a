// Tests the rows of a project's table. In a timeline, each character is a request that takes one second.
import { expect, it } from 'vitest';
import { listFaultRows, noRecovery } from '../../src/service/fault-effects.js';
import type { Observations } from '../../src/service/fault-effects.js';
import { createWrite, toRound } from '../support/fake-service.js';
import { toProjectLayout } from '../support/project-layout.js';

const layout = toProjectLayout(['db', 'db2', 'api*2']);

/** Two rounds start at 0 s and 10 s, and are healed 4 s later. "x" is a failure, and a digit the lag of a read. */
function summarize(writes: string, reads: string, others: Partial<Observations> = {}) {
  const parse = (timeline: string) =>
    Array.from(timeline, (mark, i) => ({ mark, invokedAt: i * 1e3, returnedAt: i * 1e3 + 999 }));
  const periods = [0, 10_000].map((from) => ({ from, healingAt: from + 4_000, to: from + 6_000 }));
  return listFaultRows({ injected: [toRound('kill db'), toRound('kill db2')], periods }, layout, {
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
    failure: undefined,
    ...others,
  }).map(({ failedRequests, failedMs, recoveryMs, note }) => {
    const [failed, recovery] = [failedMs, recoveryMs].map((ms) => ms && Math.round(ms / 1_000));
    return `${failedRequests} ${failed} ${recovery} ${note}`.trim();
  });
}

const calm = '....................';
const late = 'writes arrived up to 3.0 s late';

it.for<[string, string, string[], Partial<Observations>?]>([
  ['.xxxx...............', calm, ['writes 5 2', 'none 0 0']],
  [calm, '...........xx.......', ['none 0 0', 'reads 3 1']],
  ['.x.x.......xxxxxx...', '..xxxx..............', ['all 6 3', 'writes 7 4']],
  ['......xx............', '', ['all 3 5', 'none 0 0']],
  [calm, '..12333.............', [`none 0 4 ${late}`, 'none 0 0']],
  ['.x.x.x.xx..xxxxx.x..', '', ['all 3 6', 'all 6 3'], { hasRejectingNodes: true }],
  ['.x.........xxxxxxxxx', '', ['all 2 0', 'all 9 null ended'], { failure: 'ended' }],
  [calm, calm, ['none 0 0', `none 0 null ${noRecovery}`], { failure: noRecovery }],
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
