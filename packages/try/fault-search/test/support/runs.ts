// Test helpers that build runs and findings from a compact text notation, and render reports.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { applyVocabulary } from '@corral/fault-proxy';
import type {
  KeyVocabulary,
  RecordedRequest,
  RequestFaultKind,
  RequestType,
} from '@corral/fault-proxy';
import type {
  Category,
  Classification,
  ClassifiedOutcome,
  Outcome,
} from '../../src/classifier/outcome.js';
import { collectFindings } from '../../src/findings/findings.js';
import type { Findings } from '../../src/findings/findings.js';
import { writeJunit } from '../../src/report/junit.js';
import { writeFindingsPage } from '../../src/report/page/page.js';
import type { TestRun } from '../../src/runs/test-run.js';

const requestTypes: Readonly<Record<string, RequestType>> = {
  Get: 'read',
  Watch: 'watch',
  Event: 'event',
};

/**
 * Builds a run from text with one request per line, in the form `CLIENT: REQUEST -> RESPONSE
 * !FAULT`. Only REQUEST is required. The requests are 1 ms apart.
 */
export function parseRun(
  text: string,
  overrides: Partial<TestRun> = {},
  vocabulary?: KeyVocabulary,
): TestRun {
  const counts = new Map<string, number>();
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  const requests = lines.map((line, at): RecordedRequest => {
    const [, client, name = '', answer, fault] =
      /^\s*(?:(\w): )?(.+?)(?: -> (.+?))?(?: !([\w-]+))?$/.exec(line) ?? [];
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    const [verb = '', key = ''] = name.split(' ');
    const keys = [{ from: key, to: `${key}\0` }];
    const type = requestTypes[verb] ?? 'write';
    return {
      at,
      text: name,
      name,
      count,
      answer,
      sort: type,
      parts: key === '' ? [name] : [`${verb} `, key, name.slice(verb.length + 1 + key.length)],
      keys,
      ...(client !== undefined && { client }),
      ...(fault !== undefined && { failure: fault as RequestFaultKind }),
      ...(type === 'write' && fault !== 'refused' && { wrote: keys }),
    };
  });
  return {
    protocol: 'etcd',
    failure: undefined,
    from: 0,
    code: 0,
    isHung: false,
    lengthMs: lines.length,
    output: [],
    seen: vocabulary ? applyVocabulary(vocabulary, requests) : requests,
    ...overrides,
  };
}

const failingCategories: readonly Category[] = ['finding', 'to-review', 'passed-up', 'expected'];

/**
 * Builds the outcome of the fault in `run`. By default, the outcome is a confirmed finding. If no
 * request has a fault, the fault is `late-start` (etcd starts late).
 */
export function createOutcome(
  run: TestRun,
  classification: Partial<Classification> = {},
  overrides: Partial<Outcome> = {},
): ClassifiedOutcome {
  const request = run.seen.find(({ failure }) => failure !== undefined);
  const { name = '', count = 1, failure: kind = 'late-start' } = request ?? {};
  const fault = { name, count, kind };
  const { rank = 'finding' } = classification;
  return {
    failure: fault,
    verdict: 'broken',
    failed: 3,
    tries: 3,
    plainFailed: 0,
    plainTries: 4,
    shown: { ...run, failure: fault, code: Number(failingCategories.includes(rank)) },
    classification: { rank, evidence: 'test-failed', said: '', ...classification },
    ...overrides,
  };
}

export function createFindings(
  outcomes: readonly ClassifiedOutcome[],
  details?: Parameters<typeof collectFindings>[2],
): Findings {
  return collectFindings(outcomes, new Set(), details);
}

/** Builds a search result whose only finding is a run with these requests. */
export function createFinding(requests: string, overrides: Partial<TestRun> = {}): Findings {
  return createFindings([createOutcome(parseRun(requests, overrides))]);
}

export function renderPage(result: Findings, command: readonly string[] = ['go', 'test']): string {
  return captureFile((path) => writeFindingsPage(path, result, command));
}

export function renderJunit(result: Findings, options: readonly string[] = []): string {
  return captureFile((path) => writeJunit(path, result, ['go', 'test'], options));
}

/** Loads a saved result of running `corral try` on examples/jobs/node. */
export function loadRecordedSearch(): { command: readonly string[]; result: Findings } {
  const path = join(import.meta.dirname, '../report/page/jobs.json');
  const { command, found: recorded } = JSON.parse(readFileSync(path, 'utf8')) as {
    command: readonly string[];
    found: Findings;
  };
  const outcomes = [
    ...recorded.findings.map(({ outcome }) => createOutcome(outcome.shown, {}, outcome)),
    ...recorded.survived.map((outcome) =>
      createOutcome(outcome.shown, { rank: 'survived' }, outcome),
    ),
  ];
  return { command, result: createFindings(outcomes, { plain: recorded.plain! }) };
}

function captureFile(write: (path: string) => void): string {
  const directory = mkdtempSync(join(tmpdir(), 'corral-try-'));
  try {
    const path = join(directory, 'report');
    write(path);
    return readFileSync(path, 'utf8');
  } finally {
    rmSync(directory, { recursive: true });
  }
}
