// Runs of a command from a few words, and pages of them.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { applyVocabulary } from '@corral/witness';
import type {
  RequestFault,
  RequestFaultKind,
  RecordedRequest,
  RequestType,
  KeyVocabulary,
} from '@corral/witness';
import type { Findings } from '../../src/findings/findings.js';
import { findingsOf } from '../../src/findings/findings.js';
import { writeFindingsPage } from '../../src/report/page/page.js';
import type { TestRun } from '../../src/runs/test-run.js';
import type { Outcome } from '../../src/runs/examine.js';

const sorts: Readonly<Record<string, RequestType>> = {
  Get: 'read',
  Watch: 'watch',
  Event: 'event',
};

/** Each line is a request: `A: Put stock -> taken !answer-lost`. A millisecond lies between two of them. */
export function runOf(
  text: string,
  given: Partial<TestRun> = {},
  vocabulary?: KeyVocabulary,
): TestRun {
  const counts = new Map<string, number>();
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  const seen = lines.map((line, at): RecordedRequest & { readonly client?: string } => {
    const [, client, name = '', answer, failure] =
      /^\s*(?:(\w): )?(.+?)(?: -> (.+?))?(?: !([\w-]+))?$/.exec(line) ?? [];
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    const [word = '', key = ''] = name.split(' ');
    const keys = [{ from: key, to: `${key}\0` }];
    const sort = sorts[word] ?? 'write';
    return {
      at,
      text: name,
      name,
      count,
      answer,
      sort,
      parts: key === '' ? [name] : [`${word} `, key, name.slice(word.length + 1 + key.length)],
      keys,
      ...(client === undefined ? {} : { client }),
      ...(failure === undefined ? {} : { failure: failure as RequestFaultKind }),
      ...(sort === 'write' && failure !== 'refused' && { wrote: keys }),
    };
  });
  const ended = {
    protocol: 'etcd' as const,
    from: 0,
    code: 0,
    isHung: false,
    lengthMs: lines.length,
    output: [],
  };
  return {
    failure: undefined,
    ...ended,
    seen: vocabulary ? applyVocabulary(vocabulary, seen) : seen,
    ...given,
  };
}

/** The run fails by the failure in it. */
export function brokenBy(shown: TestRun): Outcome {
  const hit = shown.seen.find((one) => one.failure !== undefined);
  const { name = '', count = 1, failure: kind = 'late-start' } = hit ?? {};
  const failure: RequestFault = { name, count, kind };
  const counts = { failed: 3, tries: 3, plainFailed: 0, plainTries: 4 };
  return { failure, verdict: 'broken', ...counts, shown: { ...shown, failure, code: 1 } };
}

export function findingsIn(runs: readonly TestRun[], plain?: TestRun): Findings {
  return findingsOf(runs.map(brokenBy), [], new Set(), plain === undefined ? {} : { plain });
}

export function pageOf(found: Findings, command: readonly string[] = ['go', 'test']): string {
  const folder = mkdtempSync(join(tmpdir(), 'corral-try-'));
  try {
    const file = join(folder, 'page.html');
    writeFindingsPage(file, found, command);
    return readFileSync(file, 'utf8');
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** What `corral try` found in examples/jobs/node. */
export function recorded(): { readonly command: readonly string[]; readonly found: Findings } {
  const file = join(import.meta.dirname, '../page/jobs.json');
  const { command, found } = JSON.parse(readFileSync(file, 'utf8')) as ReturnType<typeof recorded>;
  const outcomes = [...found.findings.map(({ outcome }) => outcome), ...found.survived];
  return { command, found: findingsOf(outcomes, [], new Set(), { plain: found.plain! }) };
}
