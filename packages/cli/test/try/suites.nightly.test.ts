// Tests `corral try` on test suites that were not written for it, using their real test runners.
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { findFreePort } from '@corral/fault-proxy';
import { afterAll, expect, it } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';

const home = createTempHome(afterAll);
const corral = join(import.meta.dirname, '../../bin/corral');
const PATH = `${dirname(corral)}:${process.env['PATH'] ?? ''}`;

type Run = { readonly id: string; readonly test: string };
type Report = {
  readonly verdict: string;
  readonly findings: readonly (Run & { readonly again: string })[];
  readonly toReview: readonly Run[];
  readonly passedUp: readonly Run[];
  readonly survived: readonly Run[];
  readonly coverage: { readonly setAside: readonly { test: string; reason: string }[] };
};

function copyShopProject(): string {
  const dir = mkdtempSync(join(home, 'shop-'));
  cpSync(join(import.meta.dirname, 'shop'), dir, { recursive: true });
  writeFileSync(join(dir, 'package.json'), '{"scripts":{"test":"node --test suite.mjs"}}');
  return dir;
}

it('reports a bug in the library under test, but not errors that it only propagates to the tests', async () => {
  const [projectDir, port] = [copyShopProject(), String(await findFreePort())];
  const environment = { PATH, SHOP_PORT: port };
  const args = ['try', '--central', '1', '--port', port, '-o', 'json', '--', 'npm', 'test'];

  const { code, stdout, stderr } = await runInProcess(args, { home, cwd: projectDir, environment });

  expect(code, stderr).toBe(9);
  const { findings, toReview, passedUp, survived, coverage } = JSON.parse(stdout) as Report;
  expect(findings).toMatchObject([
    {
      id: 'Txn: if till does not exist: put till#1=answer-lost',
      test: 'suite.mjs > takes a free lock',
      evidence: 'own-write',
      assertion: {
        message: expect.stringContaining('the lock was free') as string,
        file: 'suite.mjs',
        line: 14,
      },
    },
  ]);
  expect(toReview).toEqual([]);
  expect(passedUp).toContainEqual(expect.objectContaining({ id: 'Put tea#1=refused' }));
  const cleanupRuns = [...passedUp, ...survived].filter(
    ({ id }) => id === 'Delete all keys#1=refused',
  );
  expect(cleanupRuns).toHaveLength(1);
  expect(coverage.setAside).toMatchObject([
    { test: 'suite.mjs > is red', reason: 'fails-alone' },
    { test: 'suite.mjs > is flaky', reason: 'flaky' },
  ]);

  const env = { ...environment, CORRAL_HOME: home };
  const reproduced = spawnSync('sh', ['-c', findings[0]!.again], {
    cwd: projectDir,
    env,
    encoding: 'utf8',
  });
  expect([reproduced.status, reproduced.stdout]).toEqual([
    9,
    expect.stringContaining('at suite.mjs:14'),
  ]);
}, 300_000);

const loopbackScript = 'ip link set lo up && exec "$@"';
const canIsolate =
  spawnSync('unshare', ['-n', 'sh', '-c', loopbackScript, '-', 'true']).status === 0;
if (!canIsolate)
  reportNotTested('corral try on port 2379 is not tested here: it needs a network namespace');

it.runIf(canIsolate)(
  'listens on port 2379 automatically, for tests that hard-code it',
  () => {
    const args = ['try', '--central', '1', '--test', 'suite.mjs > stores tea', '--', 'npm', 'test'];
    const options = {
      cwd: copyShopProject(),
      env: { PATH, CORRAL_HOME: home },
      encoding: 'utf8',
    } as const;

    const { status, stdout, stderr } = spawnSync(
      'unshare',
      ['-n', 'sh', '-c', loopbackScript, '-', corral, ...args],
      options,
    );

    expect(stderr).toContain('now also listens on localhost:2379');
    expect(stdout).toMatch(/^No findings with .* propagated to the tests\n.*--strict/s);
    expect(status).toBe(0);
  },
  300_000,
);

it('runs the tests that the --list command prints, one at a time', async () => {
  const script = 'curl -sSf -XPUT "$CORRAL_URL/v2/keys/"{test} -dvalue=1';
  const options = ['--central', '1', '--list', 'echo a; echo b', '--test', 'b', '-o', 'json'];
  const args = ['try', ...options, '--only', 'PUT /v2/keys/b#1=refused', '--', 'sh', '-c', script];

  const { code, stdout } = await runInProcess(args, { home, environment: { PATH } });

  expect((JSON.parse(stdout) as Report).findings).toMatchObject([
    { test: 'b', again: expect.stringContaining("--list 'echo a; echo b'") as string },
  ]);
  expect(code).toBe(9);
});

const hasTooz = ['tooz', 'etcd3', 'testtools', 'fixtures'].every((name) =>
  existsSync(`/usr/lib/python3/dist-packages/${name}`),
);
if (!hasTooz) {
  reportNotTested(
    'corral try with tooz is not tested here: apt-get install python3-tooz python3-etcd3 python3-testtools python3-fixtures',
  );
}

it.runIf(hasTooz)(
  'reports no findings for the tooz library, which propagates errors to its tests',
  async () => {
    const addressArgs = ['--env', 'TOOZ_TEST_URL=etcd3://{host}:{port}'];
    const filters = [
      '*.test_create_group',
      '*.test_get_lock_context_fails',
      '*.test_heartbeat',
    ].flatMap((pattern) => ['-k', pattern]);
    const command = [
      '/usr/bin/python3',
      '-m',
      'unittest',
      ...filters,
      'tooz.tests.test_coordination',
    ];
    const args = ['try', '--central', '1', ...addressArgs, '-o', 'json', '--', ...command];

    const { stdout, stderr } = await runInProcess(args, { home, environment: { PATH } });

    const report = JSON.parse(stdout) as Report;
    expect(report.coverage, stderr).toMatchObject({ runner: 'unittest', tests: 3, faulted: 2 });
    expect(report.passedUp.length).toBeGreaterThan(3 * report.toReview.length);
    expect(report.findings).toEqual([]);
  },
  400_000,
);
