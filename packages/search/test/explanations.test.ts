// The parts of a report that explain its own notation and counts.
import { describe, expect, it } from 'vitest';
import { withAccepted } from '../src/findings/accepted.js';
import { findingsOf } from '../src/findings/findings.js';
import { toReportObject, renderFindings } from '../src/index.js';
import type { Findings } from '../src/index.js';
import type { Runner } from '../src/runners/runner.js';
import { robust, searchPlayed } from './support/played.js';
import { brokenBy, findingsIn, pageOf, runOf } from './support/runs.js';

const reportOf = (found: Findings): string => renderFindings(found, ['true']);
const traceOf = (requests: string): string => reportOf(findingsIn([runOf(requests)]));

describe('a trace', () => {
  it('shows a successful write as OK, while the JSON keeps the released value', () => {
    const found = findingsIn([runOf('Put a -> taken\nPut b !refused')]);

    expect(reportOf(found)).toContain('Put a   OK\n');
    expect(toReportObject(found, [])).toMatchObject({
      findings: [{ requests: [{ answer: 'taken' }, {}] }],
    });
  });

  it.each([
    ['Put a -> taken !answer-lost', true],
    ['Put a -> refused: requested lease not found !lease-expired', true],
    ['Put a -> taken !lease-expired', false],
    ['Put a -> taken !no-leader', false],
  ])('marks the same request after "%s" as a retry: %s', (first, isRetry) => {
    const found = findingsIn([runOf(`${first}\nPut a -> taken`)]);

    expect(reportOf(found).includes('<- retry')).toBe(isRetry);
    expect(pageOf(found).includes('<mark>retry</mark>')).toBe(isRetry);
  });

  it('explains client letters and value comparisons only where they occur', () => {
    expect(traceOf('A: Put a !refused\nB: Put a')).toContain('Each letter stands for one client');
    expect(traceOf('A: Put a !refused\nA: Put a')).not.toContain('Each letter');
    expect(traceOf('Txn: if a has the same value: put a !refused')).toContain(
      "the key's value equals the one that the request expects",
    );
  });
});

describe('the summary', () => {
  it('names the accepted faults, and explains the ID of a late start', () => {
    const found = withAccepted(findingsIn([runOf('Put a !refused'), runOf('')]));

    expect(reportOf(found)).toContain(
      '- accepted in corral-try.json:\n    Put a#1=refused\n    #1=late-start (etcd starts 2 s late)\n',
    );
  });

  it('says that its list of sent requests is incomplete', () => {
    const outcome = brokenBy(runOf('Put x !refused'));
    const shown = runOf('Put a\nPut b\nPut c\nPut d');
    const found = findingsOf([{ ...outcome, verdict: 'missed', shown }], [], new Set());

    expect(reportOf(found)).toContain('The 3 closest matches among the 4 different requests');
  });

  it('explains why the progress lines counted more faults', async () => {
    const only = ['Put a', 'Put gone'].map((name) => ({
      name,
      count: 1,
      kind: 'refused' as const,
    }));
    const { found, said } = await searchPlayed({ a: robust('Put a') }, { only });

    expect(said).toContain('Put gone#1=refused, not injected   (faults: 2 tried, 0 left)');
    expect(reportOf(found)).toContain(
      'Of the 2 faults in the progress lines, 1 produced a result.',
    );
  });
});

it('reports a failed build, and not how to connect the tests', async () => {
  const runner: Runner = {
    name: 'compiled',
    recognizes: () => true,
    async list(_, bench) {
      await bench.compile({ words: ['cc'] });
      return [
        {
          id: 'a',
          group: '',
          start: () => ({ invocation: { words: ['a'] }, read: () => ({ status: 'failed' }) }),
        },
      ];
    },
  };
  const output = [{ at: 0, text: 'a.go:3: syntax error' }];
  const run = () => Promise.resolve(runOf('', { code: 2, output }));

  const searched = searchPlayed(
    {},
    { open: () => Promise.resolve({ run }), suite: { command: ['a'], cwd: '/', env: {}, runner } },
  );

  await expect(searched).rejects.toMatchObject({
    message: 'the tests failed to build, so no fault was injected',
    remedies: ['correct the build errors, and run corral try again'],
    details: { log: ['a.go:3: syntax error'] },
  });
});
