// Runs failover tests that must fail in a vitest of their own, and checks what that reports.
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

type Result = {
  readonly title: string;
  readonly status: string;
  readonly failureMessages: readonly string[];
};

const root = join(import.meta.dirname, '../../../../..');
const dir = mkdtempSync(join(tmpdir(), 'corral-failover-test-'));
let results: readonly Result[] = [];

function findResult(title: string): {
  readonly status: string | undefined;
  readonly message: string;
} {
  const result = results.find((candidate) => candidate.title === title);
  return { status: result?.status, message: result?.failureMessages.join('\n') ?? '' };
}

beforeAll(async () => {
  const config = join(import.meta.dirname, 'stories/vitest.config.js');
  const report = join(dir, 'report.json');
  const args = [
    join(root, 'node_modules/vitest/vitest.mjs'),
    'run',
    '--config',
    config,
    '--reporter=json',
    `--outputFile=${report}`,
  ];
  const env = { ...process.env, CORRAL_RUNTIME: '', CORRAL_STORE: 'corral', CORRAL_API: 'v2' };
  await new Promise((resolve) => execFile(process.execPath, args, { cwd: dir, env }, resolve));
  const { testResults } = JSON.parse(readFileSync(report, 'utf8')) as {
    testResults: { assertionResults: Result[] }[];
  };
  results = testResults.flatMap(({ assertionResults }) => assertionResults);
});

afterAll(() => rmSync(dir, { recursive: true, force: true }));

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
