// In which language a finding is given, and what it says there.
import { describe, expect, it } from 'vitest';
import type { RequestFault } from '@corral/witness';
import { asTest as asTestOf } from '../src/report/as-test.js';
import { runOf } from './support/runs.js';

const lost: RequestFault = { name: 'Put queue/0', count: 1, kind: 'answer-lost' };

const asTest = (failure: RequestFault, command: readonly string[], shown = runOf('')) =>
  asTestOf(failure, command, shown);

describe('a finding as a test', () => {
  it.each([
    ['Go', ['go', 'test', './...'], ['./shop.test'], ['sh', '-c', 'cd shop && go test .']],
    ['Python', ['/usr/bin/python3', 'test.py'], ['env', 'A=1', 'pytest'], ['tox']],
    ['Java', ['mvn', 'test'], ['./gradlew', 'test'], ['java', '-jar', 'tests.jar']],
    ['JavaScript', ['node', '--test', 'jobs.test.js'], ['npm', 'test'], ['npx', 'jest']],
  ])('is in %s, as the command was', (language, ...commands) => {
    for (const command of commands)
      expect(asTest(lost, command)?.where, command.join(' ')).toContain(`In a ${language} test`);
  });

  it('keeps the test library for vitest', () => {
    const command = ['npx', 'vitest', 'run'];

    expect(asTest(lost, command)).toEqual({
      where: 'In vitest',
      lines: ['await cluster.failNext("Put queue/0", \'answer-lost\')'],
    });
    expect(asTest({ ...lost, count: 2 }, command)?.lines.join('')).toContain("lost', 2)");
  });

  it('says where its count begins', () => {
    expect(asTest({ ...lost, count: 2 }, ['go', 'test'])?.where).toBe(
      'In a Go test, before your tests first send this request',
    );
  });

  it('leaves out the condition of a transaction, which a mend changes, where it still names that request', () => {
    const name = 'Txn: if jobs/0 exists: delete jobs/0';
    const lineAfter = (before: string): string | undefined => {
      const shown = runOf(`${before}\n${name} !answer-lost`);
      return asTest({ ...lost, name }, ['go', 'test'], shown)?.lines[0];
    };

    expect(lineAfter('Get jobs/0')).toContain('"Txn: *jobs/0"');
    expect(lineAfter('Txn: put jobs/0')).toContain(`"${name}"`);
  });

  it('is a line for a shell where the language is not known', () => {
    expect(asTest({ ...lost, count: 3 }, ['make', 'check'])?.lines).toEqual([
      `curl -f --json '{"name":"Put queue/0","kind":"answer-lost","count":3}' "$CORRAL_API_URL/fail-next"`,
    ]);
  });

  it.each<Partial<RequestFault>>([
    { name: '', kind: 'late-start' },
    { kind: 'killed-after' },
    { times: 2 },
  ])('has nothing for %o, which the HTTP API cannot bring about', (given) =>
    expect(asTest({ ...lost, ...given }, ['go', 'test'])).toBeUndefined(),
  );
});
