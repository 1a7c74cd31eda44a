// Tests the headline and the rows that only a check of a service has.
import { evaluateProbes } from '@corral/check/check';
import type { ServiceRun } from '@corral/check/service';
import { evaluateHistory } from '@corral/cluster/check';
import type { CheckResult } from '@corral/cluster/check';
import { describe, expect, it } from 'vitest';
import { describeMissingEvidence } from '../../src/commands/check/missing-evidence.js';
import { toServiceMetadata } from '../../src/commands/check/service-results.js';
import type { Context } from '../../src/context/context.js';
import { renderVerdict, toVerdictJson } from '../../src/render/verdict.js';
import type { CheckMetadata } from '../../src/render/verdict.js';
import { nonInteractiveTerminal } from '../run-cli.js';

const operations = ['w1', 'w2', 'w2', 'w3'].map(
  (node, i) =>
    ({
      client: 0,
      node,
      key: String(i),
      action: { kind: 'create', value: String(i) },
      invokedAt: i,
      returnedAt: i,
      outcome: { kind: 'ok', node: undefined, previous: undefined },
    }) as const,
);
const evaluate = (ids?: string): CheckResult =>
  evaluateHistory({
    operations,
    marks: [],
    set: ids === undefined ? {} : { finalRead: ids.split(' ') },
  });
const passed = evaluate('0 1 2 3');

function report(result: CheckResult, details: CheckMetadata, isVerbose = false) {
  const metadata = { recovered: 'yes', ...details };
  const context = { terminal: nonInteractiveTerminal } as Context;
  const [headline, ...rows] = renderVerdict(
    result,
    metadata,
    'out/page',
    context,
    'out',
    isVerbose,
  ).split('\n');
  return {
    headline,
    rows: Object.fromEntries(rows.map((row) => [row.slice(1, 31).trim(), row.slice(31)])),
    json: toVerdictJson(result, metadata, 'out/page'),
  };
}

it.for([
  [
    '0 3',
    { failedRound: 'round 1' },
    '2 of 4 acknowledged writes were lost in round 1; written via w2',
  ],
  [
    '3',
    { suspectedRounds: 'round 2' },
    '3 of 4 acknowledged writes were lost, probably in round 2; written via w2 (2), w1 (1)',
  ],
  ['1 2 3 3', {}, '1 of 4 acknowledged writes was lost; written via w1; some IDs were duplicated'],
] as const)(
  'headlines the final read "%s" with %j, and keeps the IDs in the details',
  ([ids, metadata, headline]) => {
    const result = evaluate(ids);

    expect(report(result, metadata, true)).toMatchObject({
      headline: `FAIL  ${headline}`,
      rows: { details: result.set?.reason },
      json: { headline, reason: result.set?.reason },
    });
  },
);

describe('a FAIL without --verbose', () => {
  const metadata = {
    tested: 'db.service',
    faults: 'kill 1',
    situations: 'kill-during-writes',
    copies: 'w1 matches',
    smallest: 'kill w1',
    notCovered: 'pause (not requested)',
    corral: '1.0.0',
  };
  const listRows = (result: CheckResult, others: CheckMetadata = {}) =>
    Object.keys(report(result, { ...metadata, ...others }).rows).filter((name) => name !== '');

  it('has only the faults, the gaps and the next steps', () => {
    expect(listRows(evaluate('3'))).toEqual([
      'smallest schedule',
      'faults',
      'not covered',
      'all details',
      'report',
      'reproduce',
    ]);
  });

  it('keeps the failures that its headline does not name', () => {
    const others = { recovered: 'no', trouble: 'w2 is down', copies: 'w1 differs' };

    expect(listRows(evaluate('3'), others)).toEqual(
      expect.arrayContaining(['service recovered', "each node's copy"]),
    );
  });
});

it('is undecided without evidence, unless an anomaly was proved', () => {
  const metadata = { missingEvidence: 'no traffic' };

  expect(report(passed, metadata).headline).toBe('UNDECIDED  no traffic');
  expect(report(evaluate('3'), metadata)).toMatchObject({
    rows: { 'missing evidence': 'no traffic' },
    json: { verdict: 'fail' },
  });
});

it('reports a bypass even after a failure, but little traffic only without one', () => {
  const trafficGaps = [{ kind: 'few-writes', subject: 'load', reason: 'few writes' }] as const;
  const run = { bypass: undefined, trafficGaps, anomalies: [], runError: undefined };

  expect(describeMissingEvidence(run)).toBe('few writes; increase --rate or --clients');
  expect(describeMissingEvidence({ ...run, anomalies: ['lost'] })).toBeUndefined();
  expect(describeMissingEvidence({ ...run, anomalies: ['lost'], bypass: 'bypassed' })).toMatch(
    /^bypassed; .*--keep-ports/,
  );
});

it('qualifies a pass with unexpected exits and manual recoveries', () => {
  const metadata = { unexpectedExits: 'db on w1', manualRecoveries: 'after round 2' };

  expect(report(passed, metadata)).toMatchObject({
    headline:
      'PASS  the final read returned every acknowledged write; the service exited unexpectedly; the service needed the recovery command',
    rows: { 'unexpected exits': 'db on w1; see out/logs', 'manual recoveries': 'after round 2' },
    json: metadata,
  });
});

it.for<[string | undefined, CheckMetadata, boolean]>([
  [undefined, { recovered: 'no' }, true],
  [undefined, { recovered: 'unknown' }, false],
  [undefined, { recovered: 'no', manualRecoveries: 'after round 1' }, false],
  [undefined, { recovered: 'no', repeat: 'corral check run --recovery-command x' }, false],
  ['0 1 2 3', { recovered: 'no' }, false],
])(
  'with the final read %j and %j, advises a recovery command: %s',
  ([ids, metadata, isAdvised]) => {
    expect(
      JSON.stringify(report(evaluate(ids), metadata).rows).includes('--recovery-command COMMAND'),
    ).toBe(isAdvised);
  },
);

it('summarizes what was not covered, starting with the unusual entries', () => {
  const notCovered =
    'stale-node-first, crash-after-catch-up (the run ended early); stop, slow (not requested); kill-unit w1 (no process (a, b); none)';

  expect(report(passed, { notCovered })).toMatchObject({
    rows: {
      'not covered':
        'kill-unit w1, stale-node-first, crash-after-catch-up, stop and 1 more; --verbose has the details',
    },
    json: { notCovered },
  });
  expect(report(passed, { notCovered }, true).rows['not covered']).toBe(notCovered);
});

it('names each subject once in the summary of a released run', () => {
  const notCovered = ['a', 'b']
    .map((name) => `part of a power-loss (the fault misses the files of container ${name} on w1)`)
    .join('; ');

  expect(report(passed, { notCovered }).rows['not covered']).toBe(
    'part of a power-loss; --verbose has the details',
  );
});

describe('the report of an application', () => {
  const row = {
    round: 1,
    service: 'db\u001b',
    fault: 'crash',
    failedMs: 1_940,
    failedRequests: 'reads',
    recoveryMs: null,
    note: 'late',
  };
  const faultTable = JSON.stringify([row, { service: 7 }, null]);

  it('has the table after its headline and in JSON, without rows that are invalid', () => {
    const context = { terminal: nonInteractiveTerminal } as Context;

    const text = renderVerdict(passed, { recovered: 'yes', faultTable }, 'out/page', context);

    expect(text).toMatch(
      /^PASS .*\n\n ROUND +SERVICE +FAULT +REQUESTS FAILED +RECOVERY +NOTE\n 1 +db\S+ +crash +for 1.9 s, only reads +not seen +late\n\n/,
    );
    expect(text).not.toContain('\u001b');
    expect(report(passed, { faultTable }).json['faultTable']).toEqual([row]);
  });

  it('names the services that got no fault in the headline of a PASS', () => {
    expect(report(passed, { untouchedServices: 'db web' }).headline).toContain(
      '; no fault hit db or web',
    );
  });

  it('names a container that it has taken for a job in the headline of a PASS', () => {
    expect(report(passed, { lateJobs: 'mailer' }).headline).toContain('; mailer exited with 0');
  });

  it('explains a duplicate', () => {
    expect(report(evaluate('0 1 2 3 3'), { faultTable }).rows['likely cause']).toContain(
      'not idempotent',
    );
    expect(report(evaluate('0'), { faultTable }).rows).not.toHaveProperty('likely cause');
  });

  it('says how long it has waited for the lost writes, and that the writes have stalled', () => {
    const { headline, rows } = report(evaluate('0'), {
      faultTable,
      waitedMs: 60_000,
      stalledWrites: 3,
      clues: 'web is unhealthy',
    });

    expect(headline).toContain('writes are still acknowledged, but none becomes readable any more');
    expect(rows).toMatchObject({
      'waited for the lost writes':
        '60 s; a queue that redelivers later needs a longer --recovery-time',
      clue: 'web is unhealthy',
    });
  });

  it('says nothing about writes after a check with probes, except that no data was checked', () => {
    const result = evaluateProbes({ operations: [], marks: [] });

    const { headline, rows } = report(result, { probes: 'http://web/', isProbeShallow: true });

    expect(headline).toMatch(
      /^PASS .*no data was checked: that needs --client; the probes depend on no service behind/,
    );
    expect(Object.keys(rows).join()).not.toMatch(/write|linearizable/);
  });
});

it('reports everything that limits the PASS of a run', () => {
  const rounds = { injected: [], periods: [], situations: [], schedule: { rounds: [] } };
  const findings = { anomalies: [], damage: [], silentNodes: [], manualRecoveries: [] };
  const run = {
    ...rounds,
    ...findings,
    result: passed,
    history: { operations, marks: [] },
    faults: { kill: 1 },
    tookMs: 1,
    notCovered: [],
    trafficGaps: [],
    unexpectedExits: [],
    untouchedServices: ['a', 'b'],
    sharingServices: ['c', 'd'],
    warnings: ['first', 'second'],
    project: { table: [], clues: [], lateJobs: ['e', 'f'], reducedRate: 6, isProbeShallow: true },
  } as unknown as ServiceRun;
  const metadata = toServiceMetadata(run, { unit: 'a', workload: 'set', seed: 1, probes: ['url'] });

  const { headline, rows } = report(passed, metadata);

  expect(headline).toMatch(
    /no data was checked.*depend on no service.*; e, f exited with 0.*; no fault hit a or b; .*shared volumes of c, d/,
  );
  expect(rows).toMatchObject({ warning: 'second', probes: 'url' });
  expect(rows['write rate']).toContain('6 per second');
});

it('fails a check with probes that did not recover, and shows a row for each round', () => {
  const row = { round: 1, service: 'db', fault: 'crash', failedMs: 2_000, recoveryMs: 0, note: '' };
  const faultTable = JSON.stringify([
    { ...row, failedRequests: 'none' },
    { ...row, round: 2, failedRequests: 'all', recoveryMs: null },
    { ...row, round: null, recoveryMs: null, note: 'not tested' },
  ]);
  const metadata = {
    probes: 'url',
    recovered: 'no',
    trouble: 'db is down',
    troubleId: 'E_TIMEOUT',
    faultTable,
  };
  const context = { terminal: nonInteractiveTerminal } as Context;

  const text = renderVerdict(evaluateProbes({ operations, marks: [] }), metadata, 'page', context);

  expect(text.replaceAll(/ {2,}/g, '|').split('\n').slice(0, 6)).toEqual([
    'FAIL|db is down',
    '',
    expect.stringContaining('ROUND'),
    expect.stringMatching(/^ 1\|db\|crash\|none\|0/),
    ' 2|db|crash|for 2.0 s|not seen',
    ' -|db|crash|-|-|not tested',
  ]);
});
