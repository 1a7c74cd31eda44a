// Harm that no test asserts: the objects of a run that has passed, beside those of its baseline runs.
import { describe, expect, it } from 'vitest';
import { toReportObject, renderFindings, getVerdict } from '../../src/index.js';
import { pageOf } from '../support/runs.js';
import { ranksOf, searchOperator } from './played.js';
import type { Play } from './played.js';

const only = [{ name: 'create claim a', count: 1, kind: 'refused' }] as const;

/** The test always passes. `after` is what the operator does after its first write, which the fault hits. */
function searchWith(after: (play: Play, isHit: boolean) => void) {
  const script = (play: Play): void => {
    play.watch();
    play.write('test', 'create', 'Order tea');
    const isHit = !play.write('operator', 'create', 'Claim a');
    if (isHit) play.write('operator', 'create', 'Claim a');
    after(play, isHit);
    play.read();
    play.cleanUp('Order tea');
  };
  return searchOperator(script, { only });
}

function withStatus(usual: object, faulted: object) {
  return searchWith((play, isHit) => {
    play.write('operator', 'update', 'Order tea', { status: isHit ? faulted : usual });
  });
}

function invoice(play: Play, verb: 'create' | 'delete', number: number): boolean {
  const metadata = { generateName: 'invoice-' };
  return play.write('operator', verb, `Invoice invoice-x${play.number}z${number}`, { metadata });
}

it('shows a field that ends differently as a diff, in every form, after repeating it', async () => {
  const { found, runs } = await withStatus(
    { phase: 'Done' },
    { phase: 'Done', lastError: '<503>' },
  );

  expect(ranksOf(found)).toEqual({ findings: ['changed-state'], toReview: [] });
  expect(runs.filter((one) => one.startsWith('create'))).toHaveLength(3);
  expect(runs).toEqual(
    expect.arrayContaining(['baseline, 6000 ms', 'create claim a#1=refused, 6000 ms']),
  );
  const report = renderFindings(found, ['./a.test']);
  expect(report).toContain('Your test passed, but the objects ended up in a different state');
  expect(report).toContain(
    'Order tea\n    - status.lastError: (not set)\n    + status.lastError: "<503>"',
  );
  expect(report).toContain('Seen in 3 of 3 runs with this fault, and in 0 of 4 without it.');
  expect(pageOf(found)).toContain('<b>+ status.lastError: &#34;&#60;503&#62;&#34;</b>');
  const difference = {
    object: 'Order tea',
    what: 'status.lastError',
    expected: '(not set)',
    actual: '"<503>"',
  };
  expect(toReportObject(found, [])).toMatchObject({
    verdict: 'broken',
    findings: [{ differences: [difference] }],
  });
});

const ready = (status: string, more = {}): object => ({ type: 'Ready', status, ...more });

it.each([
  ['a condition', { conditions: [ready('True')] }, { conditions: [ready('False')] }],
  [
    'a new condition that holds',
    { conditions: [ready('True')] },
    { conditions: [ready('True'), { type: 'Degraded', status: 'True' }] },
  ],
  ['a number that is too small', { pods: 2 }, {}],
])('is a finding: %s', async (_, usual, faulted) => {
  expect(ranksOf((await withStatus(usual, faulted)).found)).toEqual({
    findings: ['changed-state'],
    toReview: [],
  });
});

it.each([
  ['a counter in a string', { attempts: '1' }, { attempts: '2' }],
  ['a duration', { took: '0s' }, { took: '1.5s' }],
  ['a history', { history: [{ was: 'Ok' }] }, { history: [{ was: 'Failed' }, { was: 'Ok' }] }],
  ['a counter', { attempts: 1 }, { attempts: 2 }],
  ['a time of the last error', {}, { failedAt: '2026-12-26T10:00:00Z' }],
  [
    'a reason',
    { conditions: [ready('True', { reason: 'Created' })] },
    { conditions: [ready('True', { reason: 'Found' })] },
  ],
  [
    'a new condition that does not hold',
    {},
    { conditions: [{ type: 'Degraded', status: 'False' }] },
  ],
])('is to review: %s', async (_, usual, faulted) => {
  expect(ranksOf((await withStatus(usual, faulted)).found)).toEqual({
    findings: [],
    toReview: ['minor-change'],
  });
});

describe('objects', () => {
  it.each<[string, (play: Play, isHit: boolean) => void, object]>([
    [
      'left over',
      (play, isHit) => isHit && invoice(play, 'create', 1),
      { findings: ['changed-state'] },
    ],
    [
      'missing',
      (play, isHit) => isHit || invoice(play, 'create', 1),
      { findings: ['changed-state'] },
    ],
    [
      'two at once, of which one is deleted again',
      (play, isHit) => {
        invoice(play, 'create', 1);
        if (isHit) for (const verb of ['create', 'delete'] as const) invoice(play, verb, 2);
      },
      { findings: ['duplicate'] },
    ],
    [
      'deleted, and created again',
      (play, isHit) => {
        invoice(play, 'create', 1);
        if (!isHit) return;
        invoice(play, 'delete', 1);
        invoice(play, 'create', 2);
      },
      { toReview: ['minor-change'] },
    ],
  ])('%s', async (_, after, ranks) => {
    expect(ranksOf((await searchWith(after)).found)).toEqual({
      findings: [],
      toReview: [],
      ...ranks,
    });
  });

  it('never shows the data of a secret', async () => {
    const { found } = await searchWith((play, isHit) => {
      play.write('operator', 'create', 'Secret db', {
        data: { password: isHit ? 'b3RoZXI=' : 'c2VjcmV0' },
      });
    });

    expect(JSON.stringify(toReportObject(found, [])) + renderFindings(found, [])).not.toMatch(
      /b3RoZXI|c2VjcmV0/,
    );
    expect(renderFindings(found, [])).toContain('+ data.password: (another secret)');
  });
});

it.each<[string, (play: Play, isHit: boolean) => void]>([
  [
    'generated names, also where other objects refer to them',
    (play) => {
      invoice(play, 'create', 1);
      play.write('operator', 'update', 'Order tea', {
        status: { invoice: `invoice-x${play.number}z1` },
      });
    },
  ],
  ['random names', (play) => void play.write('operator', 'create', `Job run-r${play.number}`)],
  [
    'random values',
    (play) =>
      void play.write('operator', 'update', 'Order tea', { status: { token: `t${play.number}` } }),
  ],
  [
    'times, and the order of conditions',
    (play, isHit) => {
      const conditions = [
        ready('True', { at: `2026-12-26T10:00:0${Number(isHit)}Z` }),
        { type: 'Paid', status: 'True' },
      ];
      play.write('operator', 'update', 'Order tea', {
        status: { conditions: isHit ? conditions.toReversed() : conditions },
      });
    },
  ],
  ['events', (play, isHit) => isHit && play.write('operator', 'create', 'Event failed')],
  [
    'a surplus object that a later baseline run has, too',
    (play, isHit) => {
      invoice(play, 'create', 1);
      if (isHit || play.number === 7) invoice(play, 'create', 2);
    },
  ],
  [
    'a difference that does not come again',
    (play, isHit) => isHit && play.number === 4 && invoice(play, 'create', 1),
  ],
  [
    'what the operator repairs when it gets the time',
    (play, isHit) => {
      const isLate = isHit && play.options.pause?.quietMs !== 6_000;
      play.write('operator', 'update', 'Order tea', {
        status: { phase: isLate ? 'Pending' : 'Done' },
      });
    },
  ],
  [
    'what the operator also does without the fault, only later',
    (play, isHit) => (isHit || play.options.pause !== undefined) && invoice(play, 'create', 1),
  ],
])('is survived: %s', async (_, after) => {
  const { found } = await searchWith(after);

  expect([getVerdict(found), found.survived.length]).toEqual(['survived', 1]);
});

const phase = (play: Play, name: string): void =>
  void play.write('operator', 'update', 'Order tea', { status: { phase: name } });

it.each<[string, (play: Play, isHit: boolean) => void, object]>([
  [
    'a spec that has grown twice',
    (play, isHit) =>
      void play.write('operator', 'update', 'Order tea', { spec: { replicas: isHit ? 4 : 3 } }),
    { findings: ['changed-state'] },
  ],
  [
    'a wrong field that the baseline changes when it is made to wait',
    (play, isHit) => phase(play, isHit ? 'Failed' : play.options.pause ? 'Done' : 'Running'),
    { findings: ['changed-state'] },
  ],
  [
    'a duplicate that fails to come once',
    (play, isHit) => {
      invoice(play, 'create', 1);
      if (isHit && play.number !== 5) invoice(play, 'create', 2);
    },
    { findings: ['duplicate'] },
  ],
  [
    'a wrong field in a test that cannot be made to wait',
    (play, isHit) => {
      Object.assign(play, { read: () => undefined, cleanUp: () => undefined });
      phase(play, isHit ? 'Failed' : 'Done');
    },
    { toReview: ['short-wait'] },
  ],
  [
    'a duplicate that comes only once',
    (play) => {
      invoice(play, 'create', 1);
      if (play.number === 4) invoice(play, 'create', 2);
    },
    { toReview: ['unexplained'] },
  ],
  [
    'a repeat that fails',
    (play, isHit) => {
      if (isHit && play.number > 4) play.fail('no order');
      if (isHit) invoice(play, 'create', 2);
      invoice(play, 'create', 1);
    },
    { toReview: ['unexplained'] },
  ],
])('is not survived: %s', async (_, after, ranks) => {
  const { found } = await searchWith(after);

  expect(ranksOf(found)).toEqual({ findings: [], toReview: [], ...ranks });
});

it('does not add a late operator to the finding of a stuck one', async () => {
  const { found } = await searchOperator((play) => {
    play.watch();
    play.write('test', 'create', 'Order tea');
    const [failed] = ['Claim a', 'Volume a'].filter(
      (one) => !play.write('operator', 'create', one),
    );
    if (failed !== undefined) play.write('operator', 'create', failed);
    const isLate = failed === 'Volume a' && play.options.pause?.quietMs !== 6_000;
    play.write('operator', 'create', 'Status a', {
      phase: failed === 'Claim a' ? 'Failed' : isLate ? 'Pending' : 'Done',
    });
    play.read();
    play.cleanUp('Order tea');
  });

  expect(found.findings.map(({ alike }) => alike)).not.toContainEqual([expect.anything()]);
  expect(found.survived.map(({ failure }) => failure.name)).toContain('create volume a');
});

it('takes no time for quiet in which the test may have stopped its manager', async () => {
  const script = (play: Play): void => {
    play.watch();
    play.write('test', 'create', 'Order tea');
    const isHit = !play.write('operator', 'create', 'Claim a');
    // The restart has ended the watch, and the clean-up waits in vain for the next one.
    if (isHit) play.changes.pop();
    play.seen[0] = { ...play.seen[0]!, endedAt: play.now };
    play.cleanUp('Order tea', isHit ? 6_300 : 0);
  };

  const { found } = await searchOperator(script, { only: [{ ...only[0], kind: 'restarted' }] });

  expect(ranksOf(found)).toEqual({ findings: [], toReview: [] });
});

it('proves the same difference once, whichever fault causes it', async () => {
  const { found, runs } = await searchOperator((play) => {
    play.watch();
    play.write('test', 'create', 'Order tea');
    const hasFailed = ['Claim a', 'Volume a'].filter(
      (one) => !play.write('operator', 'create', one),
    );
    for (const one of hasFailed) play.write('operator', 'create', one);
    play.write('operator', 'update', 'Order tea', {
      status: { lastError: hasFailed.map((one) => `the server has refused ${one}`).join() },
    });
    play.read();
    play.cleanUp('Order tea');
  });

  const stale = found.findings.filter(
    ({ outcome }) => outcome.differences?.[0]?.what === 'status.lastError',
  );
  expect(stale.map(({ alike }) => alike.length)).toEqual([1]);
  expect(runs.filter((one) => one.startsWith('create volume'))).toHaveLength(1);
});
