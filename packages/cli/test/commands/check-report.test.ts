// Tests the verdict, the text, the JSON and the page of `corral check report` on hand-written
// histories. Evidence that a history lacks must never be reported as a pass.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

type Request = {
  readonly f: string;
  readonly key: string;
  readonly in: object;
  readonly out?: object;
  readonly result?: 'info';
};
type Line = { readonly kind: string; readonly [name: string]: unknown };

const version = (value: string, index: number): object => ({
  node: { value, modifiedIndex: index, createdIndex: index },
});
const set = (value: string, index = 0): Request => ({
  f: 'set',
  key: '/a',
  in: { value },
  out: version(value, index),
});
const get = (value: string, index = 0): Request => ({
  f: 'get',
  key: '/a',
  in: { quorum: true },
  out: version(value, index),
});
const add = (id: string): Request => ({ f: 'create', key: id, in: { value: id } });
const finalRead = (...ids: readonly string[]): Line => ({ kind: 'set', finalRead: ids });
const watcher = { kind: 'watcher', name: 'w', key: '/a', from: 1, until: 5 };
const change = { kind: 'change', watcher: 'w', index: 5, key: '/a', value: '1' };
const hold = {
  kind: 'hold',
  client: 3,
  lock: '/l',
  createRevision: 2,
  ttl: 1,
  renewedAt: 0,
  leftAt: 0,
  seenAt: 0,
};
const indexedWriteAndRead = [set('1', 5), get('1', 5)];

/** Each request completes before the next one starts. */
function formatHistory(entries: readonly (Request | Line)[], meta: object): string {
  const lines = entries.flatMap((entry, op): readonly object[] => {
    if ('kind' in entry) return [entry];
    const { out, result = 'ok', ...request } = entry;
    return [
      { t: op * 2e6, kind: 'invoke', op, client: op, ...request },
      { t: op * 2e6 + 1e6, kind: result, op, client: op, out },
    ];
  });
  return [{ kind: 'meta', format: 'corral-history/1', ...meta }, ...lines]
    .map((line) => JSON.stringify(line))
    .join('\n');
}

/** `v3Entries` make up the history of a second API. */
async function report(
  entries: readonly (Request | Line)[],
  meta: object = {},
  v3Entries?: readonly (Request | Line)[],
) {
  const home = createTempHome(onTestFinished);
  mkdirSync(join(home, 'h/v3'), { recursive: true });
  writeFileSync(
    join(home, 'h/history.ndjson'),
    formatHistory(entries, { ...meta, ...(v3Entries && { apis: 'v2,v3' }) }),
  );
  if (v3Entries) writeFileSync(join(home, 'h/v3/history.ndjson'), formatHistory(v3Entries, {}));
  const { code, stdout } = await runInProcess(['check', 'report', 'h', '--verbose'], { home });
  const jsonRun = await runInProcess(['check', 'report', 'h', '-o', 'json'], { home });
  const json = JSON.parse(jsonRun.stdout) as { readonly page: string };
  const [headline, ...rows] = stdout.trimEnd().split('\n');
  const page = readFileSync(join(home, json.page), 'utf8');
  const [pageHeadline, ...headings] = [...page.matchAll(/<h1>(.*?)<\/h1>/g)].map(([, html = '']) =>
    html.replace(/<.*?>/g, ''),
  );
  return {
    code,
    headline,
    rows: Object.fromEntries(rows.map((row) => [row.slice(1, 31).trim(), row.slice(31)])),
    json,
    pageHeadline,
    headings,
    hasTimeline: page.includes('Timeline of the whole run'),
  };
}

const passHeadline = 'PASS  the history is linearizable, and no acknowledged write was lost';

describe('a register history', () => {
  it.each<[string, readonly Request[]]>([
    ['with indexes', [set('1', 5), set('2', 6), get('2', 6)]],
    ['whose indexes are 0', [set('1'), set('2'), get('2')]],
    ['whose read has no index', [set('1', 5), set('2', 6), get('2')]],
    ['whose last write has no index', [set('1', 5), set('2'), get('2', 6)]],
    [
      'that omits the indexes and the responses to writes',
      [
        { ...set('1'), out: {} },
        { ...set('2'), out: { node: null } },
        { ...get('2'), out: { node: { value: '2' } } },
      ],
    ],
  ])('passes %s', async (_name, requests) => {
    expect(await report(requests)).toMatchObject({
      code: 0,
      headline: passHeadline,
      rows: { 'acknowledged writes lost': '0 of 2', linearizable: 'yes' },
      json: { verdict: 'pass', reason: null, linearizable: true, lost: 0, skippedChecks: [] },
      pageHeadline: '✓ The history is linearizable, and no acknowledged write was lost',
      headings: ['✓ Linearizable'],
      hasTimeline: true,
    });
  });

  it('fails for a lost write, even without indexes', async () => {
    expect(await report([set('1'), set('2'), get('1')])).toMatchObject({
      code: 9,
      headline: 'FAIL  /a: client 2 read and got "1", but the key was "2" at that point',
      rows: { 'acknowledged writes lost': '1 of 2', linearizable: 'no' },
      json: { verdict: 'fail', linearizable: false, lost: 1, acknowledged: 2 },
      headings: ['✗ An acknowledged write was lost: /a = 2', '✗ Not linearizable: /a'],
    });
  });

  it('prints only the rows that its history has evidence for', async () => {
    const { rows, json } = await report(indexedWriteAndRead);

    expect(rows).toEqual({
      'acknowledged writes lost': '0 of 1',
      linearizable: 'yes',
      'longest time without a write': '1 ms',
      'indeterminate writes': '0; requests that failed with no effect: 0',
      report: 'h/timeline.html',
    });
    expect(json).toMatchObject({ notTaken: 0, longestGap: { ms: 1, during: null } });
  });

  it('names the fault during the longest time without a write', async () => {
    const fault = { t: 0, kind: 'mark', mark: 'fault', text: 'kill n1' };

    expect(await report([...indexedWriteAndRead, fault], { faults: 'kill 1' })).toMatchObject({
      rows: { 'longest time without a write': '1 ms, during kill n1', faults: 'kill 1' },
      json: { longestGap: { during: 'kill n1' } },
    });
  });

  it('is undecided for a history without any request', async () => {
    expect(await report([])).toMatchObject({
      code: 1,
      json: { verdict: 'undecided', longestGap: null },
    });
  });

  it('shows why the test that saved it failed', async () => {
    const { rows } = await report(indexedWriteAndRead, { testFailure: 'timed out' });

    expect(rows['its test failed with']).toBe('timed out');
  });

  it('counts the unread writes beside the lost ones', async () => {
    const { rows } = await report([set('1'), set('2'), get('1'), set('3')]);

    expect(rows['acknowledged writes lost']).toBe('1 of 3; 1 could not be verified');
  });

  it('is undecided without a final read', async () => {
    const reason = '1 acknowledged write could not be verified: its key was not read afterwards';

    expect(await report([set('1'), get('1'), set('2')])).toMatchObject({
      code: 1,
      headline: `UNDECIDED  ${reason}`,
      rows: { 'acknowledged writes lost': 'not checked', linearizable: 'yes' },
      json: {
        verdict: 'undecided',
        reason,
        unread: 1,
        skippedChecks: [{ check: 'durability', reason }],
      },
      pageHeadline: `? ${reason}`,
      headings: ['✓ Linearizable'],
    });
  });

  it('is undecided without an acknowledged write', async () => {
    expect(await report([{ ...set('1'), result: 'info' }])).toMatchObject({
      code: 1,
      headline: 'UNDECIDED  no write was acknowledged, so the history proves nothing',
      rows: {
        'acknowledged writes lost': 'not checked',
        linearizable: 'not checked',
        'indeterminate writes': '1; requests that failed with no effect: 0',
      },
      json: { linearizable: null, unknown: 1 },
      pageHeadline: '? No write was acknowledged, so the history proves nothing',
      headings: ['? Undecided'],
    });
  });

  it('does not let the metadata replace the verdict in the JSON', async () => {
    const { json } = await report([set('1'), set('2'), get('1')], {
      verdict: 'pass',
      lost: 0,
      seed: 7,
    });

    expect(json).toMatchObject({ verdict: 'fail', lost: 1, seed: 7 });
  });
});

describe('watches and locks', () => {
  it('pass if a watcher saw an event and a client acquired a lock', async () => {
    expect(
      await report([...indexedWriteAndRead, watcher, change, { ...hold, heldFrom: 3 }]),
    ).toMatchObject({
      headline: passHeadline,
      rows: {
        'watchers saw each event once': 'yes: 1 event, 1 watcher',
        'locks and leases correct': 'yes: 1 acquisition',
      },
      json: { watch: true, locks: true },
    });
  });

  it('are not checked if no watcher saw an event and no client acquired a lock', async () => {
    expect(await report([...indexedWriteAndRead, { ...watcher, key: '/b' }, hold])).toMatchObject({
      code: 0,
      headline: `${passHeadline}; watches were not checked; locks were not checked`,
      rows: {
        'watchers saw each event once': 'not checked: no watcher saw an event',
        'locks and leases correct': 'not checked: no client acquired a lock',
      },
      json: { watch: null, locks: null },
      pageHeadline: expect.stringMatching(
        /watches were not checked; locks were not checked$/,
      ) as string,
    });
  });

  it('cannot show that a watcher missed nothing if the writes have no indexes', async () => {
    const { rows } = await report([set('1'), set('2'), get('2'), watcher, change]);

    expect(rows['watchers saw each event once']).toBe(
      'not checked: writes to watched keys have no index',
    );
  });

  it('fail for a missed event and for a write without the lock', async () => {
    expect(
      await report([...indexedWriteAndRead, watcher, { ...hold, lastWrite: 9, goneFrom: 4 }]),
    ).toMatchObject({
      code: 9,
      headline: 'FAIL  watcher w missed "1" for /a (index 5)',
      rows: {
        'watchers saw each event once': 'no: watcher w, at revision 5',
        'locks and leases correct': 'no: client 3',
      },
      json: { watch: false, locks: false },
    });
  });
});

describe('an add and read history', () => {
  const adds = [add('1'), add('2'), { ...add('3'), result: 'info' } as const];

  it('passes if the final read has every acknowledged ID, but is not called linearizable', async () => {
    expect(await report([...adds, finalRead('1', '2')])).toMatchObject({
      code: 0,
      headline: 'PASS  the final read returned every acknowledged write',
      rows: {
        'acknowledged writes lost': '0 of 2',
        'final read matches the adds': 'yes',
        linearizable: 'not checked: a workload with add and read only reads at the end',
      },
      json: { verdict: 'pass', set: true, linearizable: null },
      headings: ['✓ No lost writes'],
      hasTimeline: true,
    });
  });

  it.each([
    ['a lost ID', ['1'], '1 of 2', '✗ Lost writes'],
    ['an empty final read', [], '2 of 2', '✗ Lost writes'],
    ['a duplicated indeterminate add', ['1', '2', '3', '3'], '0 of 2', '✗ Unexpected IDs'],
  ])('fails for %s', async (_name, ids, lost, heading) => {
    expect(await report([...adds, finalRead(...ids)])).toMatchObject({
      code: 9,
      rows: { 'acknowledged writes lost': lost, 'final read matches the adds': 'no' },
      json: { verdict: 'fail', set: false },
      headings: [heading],
    });
  });

  it.each([
    ['without a final read', { kind: 'set' }],
    ['if the final read has only foreign IDs', finalRead('x')],
  ])('is undecided %s', async (_name, lastLine) => {
    expect(await report([...adds, lastLine])).toMatchObject({
      code: 1,
      rows: {
        'acknowledged writes lost': 'not checked',
        'final read matches the adds': 'not checked',
      },
      json: { verdict: 'undecided', set: null, unread: 2 },
      headings: ['? Undecided'],
    });
  });
});

describe('results with the flat metadata of earlier releases', () => {
  const run = { tested: 'etcd', faults: 'kill 2', tookMs: 1_500, equalAfterMs: 0 };
  const etcdHeadline = 'PASS  etcd is linearizable in this run, and lost no acknowledged write';

  it('say that only etcd was tested', async () => {
    expect(await report(indexedWriteAndRead, run)).toMatchObject({
      headline: etcdHeadline,
      rows: { tested: 'only etcd', faults: 'kill 2, in 1.5 s', 'members converged': 'after 0 ms' },
      json: { tested: 'etcd' },
    });
  });

  it('say in the headline that the run was too short for some faults', async () => {
    const meta = { ...run, notCovered: 'pause (the run was too short)' };

    expect((await report(indexedWriteAndRead, meta)).headline).toBe(
      `${etcdHeadline}; some faults need a longer --time`,
    );
  });

  it('say in the headline that no fault was injected, and that services were not tested', async () => {
    const meta = { ...run, faults: 'none', notTested: 'app.service', advice: 'test it' };

    expect(await report(indexedWriteAndRead, meta)).toMatchObject({
      headline: `${etcdHeadline}; no fault was injected; your services were not tested`,
      rows: { 'not tested': expect.stringMatching(/^app.service; .*--client/) as string },
      json: { notTested: 'app.service', advice: 'test it' },
    });
  });

  it.each([
    ['a crash', { violation: 'n1 crashed' }, 9, 'FAIL  n1 crashed', 'not checked', '✗ N1 crashed'],
    [
      'a failed recovery',
      { trouble: 'no leader', troubleId: 'E_TIMEOUT' },
      6,
      'FAIL  no leader',
      'no',
      '✗ No leader',
    ],
    [
      'a crash and another error',
      { violation: 'n1 crashed', trouble: 'no log', troubleId: 'E_FAILED' },
      9,
      'FAIL  n1 crashed',
      'not checked',
      '✗ N1 crashed',
    ],
  ])(
    'fail after %s, although the history is correct',
    async (_name, meta, code, headline, converged, heading) => {
      const result = await report(indexedWriteAndRead, {
        tested: 'etcd',
        ...meta,
      });

      expect(result).toMatchObject({
        code,
        headline,
        rows: { 'members converged': converged },
        pageHeadline: heading,
      });
    },
  );

  it('put a lost write before a failed recovery', async () => {
    const { code, headline } = await report([set('1'), set('2'), get('1')], {
      trouble: 'no leader',
      troubleId: 'E_TIMEOUT',
    });

    expect(code).toBe(9);
    expect(headline).toMatch(/^FAIL {2}\/a: /);
  });

  it('are undecided after an error without a known code', async () => {
    expect(await report(indexedWriteAndRead, { trouble: 'no log' })).toMatchObject({
      code: 1,
      headline: 'UNDECIDED  no log',
    });
  });

  it('are undecided if one of two APIs acknowledged no write', async () => {
    expect(await report(indexedWriteAndRead, run, [])).toMatchObject({
      code: 1,
      headline: 'UNDECIDED  no write was acknowledged, so the history proves nothing',
      json: { page: 'h/v3/timeline.html' },
    });
  });

  it('fail if only the second API lost a write, and link to its page', async () => {
    expect(await report(indexedWriteAndRead, run, [set('1'), set('2'), get('1')])).toMatchObject({
      code: 9,
      rows: { 'acknowledged writes lost': '1 of 3', linearizable: 'no' },
      json: { page: 'h/v3/timeline.html' },
    });
  });
});

describe('a saved report', () => {
  const facts = { target: 'etcd', findings: [], gaps: [], rounds: [], notes: [], table: [] };

  it('is undecided after a missed fault, on the page too', async () => {
    const gaps = [{ kind: 'missed', subject: 'kill n1', reason: 'no process' }];

    expect(await report(indexedWriteAndRead, { report: { ...facts, gaps } })).toMatchObject({
      code: 1,
      pageHeadline: '? Planned faults missed their targets: kill n1 (no process)',
    });
  });

  it('is rejected if it has been damaged', async () => {
    const home = createTempHome(onTestFinished);
    const meta = { report: { ...facts, gaps: [{ kind: 'other' }] } };
    writeFileSync(join(home, 'history.ndjson'), formatHistory(indexedWriteAndRead, meta));

    const { code, stderr } = await runInProcess(['check', 'report', '.'], { home });

    expect(stderr).toContain('line 1: invalid field report.gaps.0.kind');
    expect(code).toBe(8);
  });
});
