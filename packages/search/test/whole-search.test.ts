// Whole searches with played commands: the verdict promises no more than the runs have shown.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RequestFault } from '@corral/witness';
import { describe, expect, it, onTestFinished } from 'vitest';
import { withAccepted } from '../src/findings/accepted.js';
import {
  etcdProtocol,
  toReportObject,
  renderFindings,
  runSearch,
  getVerdict,
} from '../src/index.js';
import { writeJunit } from '../src/index.js';
import type { Findings, Protocol, RunOptions } from '../src/index.js';
import type { SearchOptions } from '../src/whole-search.js';
import { runOf } from './support/runs.js';

const refused = (key: string): RequestFault => ({ name: `Put ${key}`, count: 1, kind: 'refused' });
const [a, b, c] = [refused('a'), refused('b'), refused('c')];

/** Gives the exit code of a run; `cut` calls the search off within it. */
type Command = (options: RunOptions, run: number) => number | 'cut';

async function searchWith(
  command: Command,
  choice: Partial<ReturnType<Protocol['choose']>>,
  wishes: Partial<SearchOptions> = {},
): Promise<Findings> {
  const off = new AbortController();
  let runs = 0;
  const run = (options: RunOptions) => {
    const { failure } = options;
    const code = command(options, (runs += 1));
    if (code === 'cut') off.abort();
    const trace = failure === undefined ? 'Put a' : `${failure.name} !${failure.kind}\nGet z`;
    return Promise.resolve(runOf(trace, { failure, code: code === 'cut' ? 143 : code }));
  };
  const chosen = { cases: [], similar: [], races: [], ...choice };
  return runSearch({
    protocol: { ...etcdProtocol({ canLoseLeader: true }), choose: () => chosen },
    open: () => Promise.resolve({ run }),
    jobs: 1,
    only: [],
    isStrict: true,
    timeMs: Infinity,
    limitMs: undefined,
    kill: undefined,
    accepted: new Set(),
    signal: off.signal,
    say: () => undefined,
    ...wishes,
  });
}

/** What each form says: the verdict, the first line, and the counts of JUnit. */
function formsOf(found: Findings): readonly unknown[] {
  const folder = mkdtempSync(join(tmpdir(), 'corral-try-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeJunit(join(folder, 'junit.xml'), found, ['true']);
  expect(toReportObject(found, ['true'])).toMatchObject({ verdict: getVerdict(found) });
  return [
    getVerdict(found),
    renderFindings(found, ['true']).split('\n')[0],
    /tests=.*errors="\d+"/.exec(readFileSync(join(folder, 'junit.xml'), 'utf8'))?.[0],
  ];
}

describe('a search that is called off', () => {
  it('keeps its findings, though the run that it cuts is one without a failure', async () => {
    // Three plain runs, three and one for a, three for b.
    const command: Command = ({ failure }, run) => (run === 11 ? 'cut' : failure ? 1 : 0);

    const { findings } = await searchWith(command, { cases: [a, b] });

    expect(findings.map(({ outcome }) => outcome.failure)).toEqual([a]);
  });

  it('is no success when the tests have failed with the failure that it was examining', async () => {
    const command: Command = ({ failure }, run) => (run === 7 ? 'cut' : failure === c ? 1 : 0);

    const found = await searchWith(command, { cases: [a, b, c] });

    expect(formsOf(found)).toEqual([
      'untested',
      'No findings, but 1 run to review',
      'tests="3" failures="0" skipped="0" errors="1"',
    ]);
    expect(renderFindings(found, ['true'])).toContain(
      'the cause; failed in 1 of 1 runs with the fault, and in 0 of 3 without it\n',
    );
    expect(renderFindings(found, ['true'])).toContain(
      "  Reproduce:  corral try --only 'Put c#1=refused' -- true",
    );
  });
});

it('finds a failure that breaks the tests in each second run', async () => {
  let tries = 0;
  const command: Command = ({ failure }) => (failure === a ? (tries += 1) % 2 : 0);

  expect(getVerdict(await searchWith(command, { cases: [a, b, c] }))).toBe('broken');
});

it('examines a finding again when the tests fail by themselves once, later in the search', async () => {
  const command: Command = ({ failure }, run) => (failure !== undefined || run === 11 ? 1 : 0);

  const { findings, unclear } = await searchWith(command, { cases: [a, b] });

  expect(findings.flatMap(({ outcome, alike }) => [outcome, ...alike])).toHaveLength(2);
  expect(unclear).toEqual([]);
});

describe('similar requests', () => {
  it('get the time that is left', async () => {
    const command: Command = ({ failure }) => (failure === c ? 1 : 0);

    const { findings } = await searchWith(command, { cases: [a], similar: [b, c] });

    expect(findings.map(({ outcome }) => outcome.failure)).toEqual([c]);
  });

  it('wait until the findings are mended, and the report says so', async () => {
    const command: Command = ({ failure }) => (failure === a ? 1 : 0);

    const found = await searchWith(command, { cases: [a], similar: [b, c] });

    expect(renderFindings(found, ['true'])).toContain(
      '- 2 faults on similar requests not tried (Corral tries these once the findings are fixed or accepted)\n',
    );
  });

  it('are counted and named where no time is left', async () => {
    const command: Command = ({ failure }) => (failure === b ? 'cut' : 0);

    const found = await searchWith(command, { cases: [a], similar: [b, c] });

    expect(formsOf(found)).toEqual([
      'survived',
      'Your application survived the 1 fault that was tried (out of 3)',
      'tests="3" failures="0" skipped="2" errors="0"',
    ]);
    expect(toReportObject(found, ['true'])).toMatchObject({
      similar: ['Put b#1=refused', 'Put c#1=refused'],
    });
  });
});

it('says in all forms that accepted findings are known', async () => {
  const found = await searchWith(({ failure }) => (failure ? 1 : 0), { cases: [a] });

  expect(formsOf(withAccepted(found))).toEqual([
    'survived',
    'No new findings: the tests fail with 1 accepted fault',
    'tests="1" failures="0" skipped="1" errors="0"',
  ]);
});

it('is no success in any form when a cluster has broken down', async () => {
  const command: Command = ({ failure }) => {
    if (failure === c) throw new Error('no leader within 60 s');
    return 0;
  };

  expect(formsOf(await searchWith(command, { cases: [a, b, c] }))).toEqual([
    'untested',
    'No result: the search was aborted: no leader within 60 s',
    'tests="4" failures="0" skipped="1" errors="1"',
  ]);
});

describe('a command that fails by itself', () => {
  const race: RequestFault = { name: 'Put a', count: 1, kind: 'overtaken' };

  it('gets the order that makes it fail always, also when its first runs fail', async () => {
    const command: Command = ({ failure }, run) => (failure !== undefined || run < 4 ? 1 : 0);

    const found = await searchWith(command, { cases: [a], races: [race] });

    expect(found.findings.map(({ outcome }) => outcome.failure)).toEqual([race]);
    expect(getVerdict(withAccepted(found))).toBe('survived');
  });

  it.each([
    [[], 'twice'],
    [[race], '5 times'],
  ])('in each run is refused; races: %j', async (races, often) => {
    await expect(searchWith(() => 1, { races })).rejects.toThrow(`${often} in a row`);
  });
});

it('gives each run the limit that was asked for, but the first one, which may compile', async () => {
  const limits: unknown[] = [];
  const command: Command = ({ limitMs }) => {
    limits.push(limitMs);
    return 0;
  };

  await searchWith(command, { cases: [a] }, { limitMs: 45_000 });

  expect(limits).toEqual([Infinity, 45_000, 45_000, 45_000]);
});
