// Runs failover tests that must fail in a vitest of their own, and checks what that reports.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { runStoryBeforeAll } from './run-story.js';

const { dir, findResult } = runStoryBeforeAll('failures.story.ts');

describe('failoverTest', () => {
  it('fails a test in which a member crashed, unless the test allowed that', () => {
    expect(findResult('crash').message).toContain(
      'etcd on n1 crashed (code=killed, status=9/KILL)',
    );
    expect(findResult('allowed crash').status).toBe('passed');
  });

  it('fails a test that lost a write, although its own assertions held', () => {
    expect(findResult('lost write').message).toMatch(/v2 client: [^]*via n1, key color: set "red"/);
  });

  it('adds the last requests, a timeline, the logs and a command to a failed assertion', () => {
    const { message } = findResult('wrong value');

    expect(message).toMatch(/expected 'red' to be 'blue'[^]*via n1, key color: read and got "red"/);
    expect(message).toMatch(
      /reproduce {2}CORRAL_STORE=corral CORRAL_API=v2 CORRAL_SEED=\d+ npx vitest/,
    );
    const paths = [...message.matchAll(/^ {2}(?:timeline|logs) +(.*)$/gm)].map(
      ([, path = '']) => path,
    );
    expect(paths.map((path) => existsSync(join(dir, path)))).toEqual([true, true]);
  });

  it.each(['wrong value', 'lost write'])('saves the logs of all units after a %s', (title) => {
    const [, path = ''] = /unit logs {2}(.*)/.exec(findResult(title).message) ?? [];

    expect(existsSync(join(dir, path, 'nodes/n1/etcd2.service.log'))).toBe(true);
  });

  it.each(['wrong value', 'lost write'])('saves the Raft trace after a %s', (title) => {
    const [, path = ''] = /raft trace (.*)/.exec(findResult(title).message) ?? [];

    expect(readFileSync(join(dir, path), 'utf8')).toContain('<td>n1</td><td>leader</td>');
  });

  it('reuses a cluster in another variant of the test function', () => {
    expect(findResult('second variant')).toEqual({ status: 'passed', message: '' });
  });

  it('stops waiting for a member that does not become ready', () => {
    expect(findResult('member without a quorum').message).toMatch(
      /cannot heal: a node did not serve clients within 0.2 s \(n1 is [^,]+, n2 is killed/,
    );
  });

  it('checks the invariants after a retry too', () => {
    expect(findResult('lost write in a retry').status).toBe('failed');
  });

  it('skips a test whose fault the host cannot inject', () => {
    expect(findResult('unavailable fault').status).toBe('skipped');
  });

  it('skips a test that needs another store or API than the selected one', () => {
    expect(['needs etcd', 'needs v3'].map((title) => findResult(title).status)).toEqual([
      'skipped',
      'skipped',
    ]);
  });
});
