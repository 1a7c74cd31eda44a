// Tests that the text, the JSON and the exit code of a check present the same report.
import { checkProperties, createReport, noFacts } from '@corral/check/check';
import type { Gap, Note, RunFacts } from '@corral/check/check';
import { describe, expect, it } from 'vitest';
import { createColors } from '../../src/context/context.js';
import type { Context } from '../../src/context/context.js';
import { toVerdictJson } from '../../src/render/verdict-json.js';
import { renderVerdict, verdictExitCode } from '../../src/render/verdict.js';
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
const allIds = '0 1 2 3';
const passHeadline = 'PASS  the final read returned every acknowledged write';
const down = { kind: 'not-recovered', text: 'w2 is down' } as const;
const gap = (kind: Gap['kind'], subject: string, reason: string): Gap => ({
  kind,
  subject,
  reason,
});

/** `ids` is the final read of a client that has added `allIds`. */
function present(
  ids: string | undefined,
  facts: Partial<RunFacts> = {},
  { isVerbose = false, terminal = nonInteractiveTerminal } = {},
) {
  const set = ids === undefined ? {} : { finalRead: ids.split(' ') };
  const result = checkProperties({ operations, marks: [], set });
  const report = createReport(result, { ...noFacts, target: 'client', ...facts });
  const view = { dir: 'out', pagePath: 'out/page', isVerbose };
  const text = renderVerdict(report, view, { terminal } as Context);
  const [headline, ...rows] = text.trimEnd().split('\n');
  return {
    code: verdictExitCode(report),
    text,
    headline,
    rows: Object.fromEntries(rows.map((row) => [row.slice(1, 31).trim(), row.slice(31)])),
    json: toVerdictJson(report, 'out/page'),
  };
}

describe('the verdict', () => {
  it.for<[Gap['kind'], number, string, string]>([
    ['left-out', 0, 'pass', passHeadline],
    ['limit', 0, 'pass', passHeadline],
    ['out-of-time', 0, 'pass', `${passHeadline}; some faults need a longer --time`],
    [
      'missed',
      1,
      'undecided',
      'UNDECIDED  planned faults missed their targets: kill db (why); fix it',
    ],
    ['unproven', 1, 'undecided', 'UNDECIDED  why; fix it'],
  ])('of a correct history with a gap of the kind %s', ([kind, code, verdict, headline]) => {
    const gaps = [{ ...gap(kind, 'kill db', 'why'), remedy: 'fix it' }];

    expect(present(allIds, { gaps })).toMatchObject({ code, headline, json: { verdict, gaps } });
  });

  it.for([
    'not-recovered',
    'lasting-errors',
    'changed-response',
    'unhealthy',
    'container-down',
  ] as const)(
    'is a FAIL with the exit code 6 after %s, although the history is correct',
    (kind) => {
      const findings = [{ kind, text: 'worse' }];

      expect(present(allIds, { findings })).toMatchObject({
        code: 6,
        headline: 'FAIL  worse',
        json: { verdict: 'fail', reason: 'worse', anomalies: kind, findings },
      });
    },
  );

  it('ranks a lost write above a failed recovery and a missed fault, and still shows both', () => {
    const facts = { findings: [down], gaps: [gap('missed', 'kill db', 'no process')] };

    expect(present('3', facts)).toMatchObject({
      code: 9,
      rows: { 'also found': 'w2 is down', 'not covered': 'kill db (no process)' },
      json: { verdict: 'fail', anomalies: 'lost,not-recovered' },
    });
  });

  it('gives the reason for an early end, and not the final read that is missing because of it', () => {
    const gaps = [gap('unproven', 'the run', 'the client keeps crashing')];

    expect(present(undefined, { gaps }).headline).toBe('UNDECIDED  the client keeps crashing');
  });

  it.each([
    ['PASS', 'green', allIds],
    ['FAIL', 'red', '3'],
  ] as const)('%s is printed in %s', (label, color, ids) => {
    const terminal = { ...nonInteractiveTerminal, colour: { stdout: true, stderr: false } };
    const coloredLabel = createColors({ terminal } as Context, 'stdout')[color](label);

    expect(present(ids, {}, { terminal }).text).toContain(coloredLabel);
  });
});

describe('the headline of a PASS', () => {
  it.for<[Note, string]>([
    [
      { kind: 'operator-start', names: ['db'] },
      'an operator had to start db, which has no restart policy',
    ],
    [{ kind: 'completed', names: ['a', 'b'] }, 'a, b exited with 0 after a fault and stayed down'],
    [{ kind: 'untouched', names: ['db', 'web'] }, 'no fault hit db or web'],
    [{ kind: 'silent', names: ['w1'] }, 'the service was not seen to work on w1 at the end'],
    [{ kind: 'existing-cluster' }, '--fresh tests more'],
    [{ kind: 'shallow-probe' }, 'the probes depend on no service behind the probed one'],
  ])('says %j', ([note, text]) => {
    expect(present(allIds, { notes: [note] }).headline).toBe(`${passHeadline}; ${text}`);
  });

  it('mentions unexpected exits and manual recoveries once, and has rows for them', () => {
    const notes: readonly Note[] = [
      { kind: 'unexpected-exit', text: 'db on w1' },
      { kind: 'unexpected-exit', text: 'db on w2' },
      { kind: 'manual-recovery', text: 'after round 2' },
      { kind: 'warning', text: 'a port differs' },
    ];

    expect(present(allIds, { notes })).toMatchObject({
      headline: `${passHeadline}; the service exited unexpectedly; the service needed the recovery command`,
      rows: {
        'unexpected exits': 'db on w1; db on w2; see out/logs',
        'manual recoveries': 'after round 2',
        warning: 'a port differs',
      },
      json: { unexpectedExits: 'db on w1; db on w2', manualRecoveries: 'after round 2' },
    });
  });

  it('says that probes check no data, and has no rows about writes', () => {
    const { headline, rows } = present(undefined, { target: 'probes' });

    expect(headline).toMatch(/^PASS .*no data was checked: that needs --client$/);
    expect(Object.keys(rows).join()).not.toMatch(/write|linearizable/);
  });
});

describe('a FAIL', () => {
  const failed = { text: 'round 1', hasFailed: true };
  const suspected = { text: 'round 2', isSuspected: true };

  it.for([
    ['0 3', [failed], '2 of 4 acknowledged writes were lost in round 1; written via w2'],
    [
      '3',
      [suspected],
      '3 of 4 acknowledged writes were lost, probably in round 2; written via w2 (2), w1 (1)',
    ],
    [
      '1 2 3 3',
      [],
      '1 of 4 acknowledged writes was lost; written via w1; some IDs were duplicated',
    ],
  ] as const)(
    'headlines the final read "%s" with %j, and keeps the IDs in the details',
    ([ids, rounds, headline]) => {
      const reason = expect.stringMatching(/lost, written with no fault .* \(\d/) as string;

      expect(present(ids, { rounds }, { isVerbose: true })).toMatchObject({
        headline: `FAIL  ${headline}`,
        rows: { details: reason },
        json: { headline, reason },
      });
    },
  );

  it('names the round of a violation of etcd', () => {
    const findings = [{ kind: 'violation', text: 'n1 crashed' } as const];

    expect(present(allIds, { target: 'etcd', findings, rounds: [failed] })).toMatchObject({
      headline: 'FAIL  n1 crashed; found in round 1',
      json: { failedRound: 'round 1' },
    });
  });

  it('that only a new address caused says how to reproduce it, and how to leave it out', () => {
    const notes = [
      {
        kind: 'new-address',
        command: 'docker compose stop api',
        otherFaults: ['kill', 'pause'],
      } as const,
    ];

    expect(present(allIds, { findings: [down], notes }).headline).toMatch(
      /^FAIL {2}w2 is down; only .*ip-change.*docker compose .* api.*--faults kill,pause$/,
    );
  });

  it('has only the faults, the gaps and the next steps without --verbose', () => {
    const details = {
      tested: 'db',
      faults: 'kill 1',
      situations: 'a',
      copies: 'w1 matches',
      smallest: 'kill w1',
      corral: '1.0.0',
    };
    const gaps = [gap('left-out', 'pause', 'not requested')];

    expect(Object.keys(present('3', { details, gaps }).rows)).toEqual([
      'smallest schedule',
      'faults',
      'not covered',
      'all details',
      'report',
      'reproduce',
    ]);
  });

  it.for([
    [undefined, true, true],
    [undefined, false, false],
    [allIds, true, false],
  ] as const)(
    'with the final read %j and no recovery command (%s) advises one: %s',
    ([ids, lacksCommand, isAdvised]) => {
      const notes = lacksCommand ? [{ kind: 'no-recovery-command' } as const] : [];

      expect(present(ids, { findings: [down], notes }).text.includes('--recovery-command')).toBe(
        isAdvised,
      );
    },
  );

  it('explains a duplicate', () => {
    expect(present('0 1 2 3 3').rows['likely cause']).toContain('not idempotent');
    expect(present('0').rows).not.toHaveProperty('likely cause');
  });

  it('says how long it has waited for the lost writes, and that the writes have stalled', () => {
    const { headline, rows } = present('0', {
      details: { waitedMs: 60_000 },
      notes: [
        { kind: 'stalled-writes' },
        { kind: 'may-redeliver' },
        { kind: 'clue', text: 'web is unhealthy' },
      ],
    });

    expect(headline).toContain('writes are still acknowledged, but none becomes readable any more');
    expect(rows).toMatchObject({
      'waited for the lost writes':
        '60 s; a queue that redelivers later needs a longer --recovery-time',
      clue: 'web is unhealthy',
    });
  });

  it('does not advise a longer time that would not extend the wait for lost writes', () => {
    expect(present('0', { details: { waitedMs: 3_000 } }).rows['waited for the lost writes']).toBe(
      '3 s',
    );
  });
});

it('summarizes what was not covered, starting with the unusual gaps', () => {
  const gaps = [
    ...['stale-node-first', 'crash-after-catch-up'].map((name) =>
      gap('out-of-time', name, 'too short'),
    ),
    ...['stop', 'slow'].map((name) => gap('left-out', name, 'not requested')),
    gap('limit', 'cas (a, b)', 'the client has none'),
  ];
  const notCovered =
    'stale-node-first, crash-after-catch-up (too short); stop, slow (not requested); cas (a, b) (the client has none)';

  expect(present(allIds, { gaps })).toMatchObject({
    rows: {
      'not covered':
        'cas (a, b), stale-node-first, crash-after-catch-up, stop and 1 more; --verbose has the details',
    },
    json: { notCovered },
  });
  expect(present(allIds, { gaps }, { isVerbose: true }).rows['not covered']).toBe(notCovered);
});

it('prints the table after the headline, without control characters', () => {
  const row = {
    round: 1,
    service: 'db',
    fault: 'crash',
    failedMs: 2_000,
    recoveryMs: null,
    note: '',
  };
  const table = [
    { ...row, failedRequests: 'none', recoveryMs: 0 },
    { ...row, round: 2, failedRequests: 'reads', note: 'late\u001b' },
    { ...row, round: null, failedRequests: null, note: 'not tested' },
  ] as const;

  const { text, json } = present(allIds, { table });

  expect(text.replaceAll(/ {2,}/g, '|').split('\n').slice(1, 6)).toEqual([
    '',
    ' ROUND|SERVICE|FAULT|REQUESTS FAILED|RECOVERY|NOTE',
    ' 1|db|crash|none|0.0 s',
    expect.stringMatching(/^ 2\|db\|crash\|for 2.0 s, only reads\|not seen\|late/),
    ' -|db|crash|-|-|not tested',
  ]);
  expect(text).not.toContain('\u001b');
  expect(json['faultTable']).toEqual(table);
});
