// Tests the code snippet that a report suggests for injecting a fault from the user's own test.
import { describe, expect, it } from 'vitest';
import type { RequestFault } from '@corral/fault-proxy';
import { createTestSnippet } from '../../src/report/test-snippet.js';
import { parseRun } from '../support/runs.js';

const lostResponse: RequestFault = { name: 'Put queue/0', count: 1, kind: 'answer-lost' };

const createSnippet = (fault: RequestFault, command: readonly string[], run = parseRun('')) =>
  createTestSnippet(fault, command, run);

describe('the suggested code snippet that injects a fault', () => {
  it.each([
    ['Go', ['go', 'test', './...'], ['./shop.test'], ['sh', '-c', 'cd shop && go test .']],
    ['Python', ['/usr/bin/python3', 'test.py'], ['env', 'A=1', 'pytest'], ['tox']],
    ['Java', ['mvn', 'test'], ['./gradlew', 'test'], ['java', '-jar', 'tests.jar']],
    ['JavaScript', ['node', '--test', 'jobs.test.js'], ['npm', 'test'], ['npx', 'jest']],
  ])('is written in %s when the test command belongs to that language', (language, ...commands) => {
    for (const command of commands)
      expect(createSnippet(lostResponse, command)?.heading, command.join(' ')).toContain(
        `In a ${language} test`,
      );
  });

  it("calls Corral's test library when the tests use vitest", () => {
    const command = ['npx', 'vitest', 'run'];

    expect(createSnippet(lostResponse, command)).toEqual({
      heading: 'In vitest',
      lines: ['await cluster.failNext("Put queue/0", \'answer-lost\')'],
    });
    expect(createSnippet({ ...lostResponse, count: 2 }, command)?.lines.join('')).toContain(
      "lost', 2)",
    );
  });

  it('says where to insert the code when the fault targets the second occurrence of a request', () => {
    expect(createSnippet({ ...lostResponse, count: 2 }, ['go', 'test'])?.heading).toBe(
      'In a Go test, before your tests first send this request',
    );
  });

  it('shortens the name of a transaction with a wildcard, unless that would make the name ambiguous', () => {
    const name = 'Txn: if jobs/0 exists: delete jobs/0';
    const lineAfter = (before: string): string | undefined => {
      const run = parseRun(`${before}\n${name} !answer-lost`);
      return createSnippet({ ...lostResponse, name }, ['go', 'test'], run)?.lines[0];
    };

    expect(lineAfter('Get jobs/0')).toContain('"Txn: *jobs/0"');
    expect(lineAfter('Txn: put jobs/0')).toContain(`"${name}"`);
  });

  it('is a curl command when the language is unknown', () => {
    expect(createSnippet({ ...lostResponse, count: 3 }, ['make', 'check'])?.lines).toEqual([
      `curl -f --json '{"name":"Put queue/0","kind":"answer-lost","count":3}' "$CORRAL_API_URL/fail-next"`,
    ]);
  });

  it.each<Partial<RequestFault>>([
    { name: '', kind: 'late-start' },
    { kind: 'killed-after' },
    { times: 2 },
  ])('is omitted for the fault %o, which the HTTP API cannot inject', (overrides) =>
    expect(createSnippet({ ...lostResponse, ...overrides }, ['go', 'test'])).toBeUndefined(),
  );
});
