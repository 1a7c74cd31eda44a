// Tests `corral try` on commands that start their test runner themselves, such as `make test`.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

const home = createTempHome(afterAll);
const PATH = `${join(import.meta.dirname, '../../bin')}:${process.env['PATH'] ?? ''}`;
const selectFault = (kind: string) => [
  '--test',
  'a.test.mjs > a',
  '--only',
  `PUT /v2/keys/a#1=${kind}`,
];
/** The tests survive this fault, which saves the runs that confirm a finding. */
const oneFault = selectFault('no-leader');
const writeReport = '--test-reporter tap --test-reporter-destination';
const completeSearch = ['--jobs', '1', '-o', 'json'];
const listRunsWithoutFaults = (stderr: string): readonly string[] =>
  stderr.match(/(?<=once without faults.*: ).*/g) ?? [];
const put = (key: string): string => `curl -sSf -XPUT "$CORRAL_URL/v2/keys/${key}" -dvalue=1`;

type Report = { readonly coverage: object };

/**
 * Creates a project with this `test.sh`. Each test logs its name to `log`, and writes the key of that name.
 * It avoids `fetch`, which would double the CPU time of a run.
 */
function createProject(script: string, testPrelude = '', testEpilogue = '') {
  const cwd = mkdtempSync(join(home, "it's a project-"));
  const log = join(cwd, 'log');
  const createTest = (name: string): string => `
    import assert from 'node:assert';
    import { once } from 'node:events';
    import { appendFileSync, writeFileSync } from 'node:fs';
    import { request } from 'node:http';
    import { test } from 'node:test';
    test('${name}', async () => {
      ${testPrelude}
      appendFileSync(${JSON.stringify(log)}, '${name}\\n');
      const url = process.env.SHOP_URL ?? process.env.CORRAL_URL;
      const put = request(url + '/v2/keys/${name}?value=1', { method: 'PUT', agent: false });
      const [response] = await once(put.end(), 'response');
      assert.ok(response.resume().statusCode < 300);
      ${testEpilogue}
    });`;
  const files = {
    'test.sh': script,
    'a.test.mjs': createTest('a'),
    'sub/b.test.mjs': createTest('b'),
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text);
  }
  return {
    cwd,
    /** Returns the lines of `log`, without repetitions. */
    readLog: () =>
      readFileSync(log, 'utf8')
        .trim()
        .split('\n')
        .filter((line, i, lines) => line !== lines[i - 1]),
    search: (options: readonly string[], extra: Partial<Parameters<typeof runInProcess>[1]> = {}) =>
      runInProcess(['try', '--central', '1', ...options, '--', 'sh', 'test.sh'], {
        home,
        cwd,
        environment: { PATH, REMOVED: '1' },
        ...extra,
      }),
  };
}

/** Returns options that press Ctrl-C as soon as the progress output matches. */
function interruptAt(pattern: RegExp) {
  const interruption = new AbortController();
  const onStderr = (text: string): void => {
    if (pattern.test(text)) interruption.abort();
  };
  return { signal: interruption.signal, onStderr };
}

describe('a wrapper with a setup, two test commands and a teardown', () => {
  const { cwd, search, readLog } = createProject(
    `set -e
    node -e 'console.log("setup")' >>log
    unset REMOVED
    export COLOR='dark red' SHOP_URL=$CORRAL_URL NODE_OPTIONS=--expose-gc
    export ETCDCTL_API=2 ETCD_ENDPOINTS=unused
    node --test ${writeReport} report.tap a.test.mjs
    echo between >>log
    (cd sub && node --test --test-reporter tap b.test.mjs) | grep '^ok' >>log
    echo teardown >>log`,
    `const { env } = process;
    assert.deepEqual([env.COLOR, env.REMOVED, env.ETCDCTL_API], ['dark red', undefined, '2']);
    assert.notEqual(env.ETCD_ENDPOINTS, 'unused');
    assert.ok(globalThis.gc);`,
  );
  let result: RunResult;
  beforeAll(async () => {
    writeFileSync(join(cwd, 'report.tap'), 'old');
    result = await search(['--jobs', '2', '-o', 'json']);
  }, 300_000);

  it("has each command searched in its directory and with its variables, except for etcd's address", () => {
    expect(result.code, result.stderr).toBe(0);
    expect((JSON.parse(result.stdout) as Report).coverage).toMatchObject({ tests: 2, faulted: 2 });
    expect(result.stderr).toContain('running 2 jobs in parallel');
  });

  it('runs its steps once and in order, and its pipe gets the output of a run without faults', () => {
    expect(readLog()).toEqual(['setup', 'a', 'between', 'b', 'ok 1 - b', 'teardown']);
  });

  it('does not run its tests again for a report that no step reads', () => {
    expect(listRunsWithoutFaults(result.stderr)).toEqual([expect.stringContaining('b.test.mjs')]);
    expect(readFileSync(join(cwd, 'report.tap'), 'utf8')).toBe('old');
  });
});

const hasMake = spawnSync('make', ['--version']).status === 0;
if (!hasMake) reportNotTested('corral try with make is not tested here: apt-get install make');

it.runIf(hasMake)(
  'finds the --test in any recipe of make, and reproduces it through make',
  async () => {
    const { cwd, readLog } = createProject('');
    const recipes = [
      'cd sub && node --test',
      `${put('x')} -XDELETE || true`,
      'node --test a.test.mjs',
    ];
    writeFileSync(join(cwd, 'Makefile'), `test:\n\t${recipes.join('\n\t').replace('$', '$$$$')}\n`);
    const args = ['try', '--central', '1', ...selectFault('refused'), '--', 'make', 'test'];

    const { code, stdout, stderr } = await runInProcess(args, { home, cwd, environment: { PATH } });

    expect(code, stderr).toBe(9);
    expect(stdout).toMatch(/Reproduce: +corral try --test 'a.test.mjs > a' .* -- make test\n/);
    expect(stdout).toContain('In a JavaScript test');
    expect(readLog()).toEqual(['a']);
  },
);

it('rejects a --test that no test command has', async () => {
  const { code, stderr } = await createProject('cd sub && node --test').search(oneFault);

  expect([code, stderr]).toEqual([2, expect.stringContaining('the command has no such test')]);
});

it('shows the output of a wrapper that fails before its runner', async () => {
  const { search } = createProject('echo no compiler; exit 3; node --test');

  const { stderr } = await search(oneFault);

  expect(stderr).toMatch(/sh exited with 3 before it started a supported .*\n +no compiler/);
});

it('provides the report for a step whose failure a teardown hides, and searches the next command', async () => {
  const { cwd, search } = createProject(
    `report=report.$$; node --test ${writeReport} $report a.test.mjs && grep '^ok 1 - a' $report && node --test sub/b.test.mjs; echo teardown`,
  );

  const { code, stdout, stderr } = await search(completeSearch);

  expect(code, stderr).toBe(0);
  expect((JSON.parse(stdout) as Report).coverage).toMatchObject({ tests: 2, faulted: 2 });
  expect(readdirSync(cwd).filter((name) => name.startsWith('report.'))).toHaveLength(1);
}, 300_000);

it('exits with 6 if a step fails even with the output of the tests', async () => {
  const { search } = createProject(
    'node --test a.test.mjs && cat missing && node --test sub/b.test.mjs',
  );

  const { code, stderr } = await search(['--jobs', '1', '--quiet']);

  expect(code, stderr).toBe(6);
  expect(stderr).toMatch(/E_INCOMPLETE.*sh exited with 1, so a later test .*\n.*cat: missing/s);
}, 300_000);

it('exits with 6 if a command without a passing test makes the wrapper skip another', async () => {
  const { search } = createProject(
    'node --test a.test.mjs; BROKEN=1 node --test sub/b.test.mjs && node --test; echo teardown',
    'assert.ok(!process.env.BROKEN);',
  );

  const { code, stderr } = await search(['--jobs', '1']);

  expect(code, stderr).toBe(6);
  expect(stderr).toContain('no test of "node --test sub/b.test.mjs" passed without a fault');
}, 300_000);

it('also runs the whole command if a later step uses the store, and exits with 6 if that fails', async () => {
  const { search } = createProject(`node --test a.test.mjs; ${put('late')}; false && node --test`);

  const { code, stderr } = await search(['--jobs', '1']);

  expect(stderr).toContain('sh also uses the store after its last supported test runner');
  expect([code, stderr]).toEqual([6, expect.stringContaining('sh fails as a whole')]);
}, 300_000);

it('finds the --test behind steps that stop the wrapper without coverage data and a report', async () => {
  const { search } = createProject(
    `set -e
    (cd sub && node --test ${writeReport} ../report.$$)
    test -s "$COVERAGE_FILE"
    grep '^ok 1 - b' report.$$
    node --test a.test.mjs`,
    `appendFileSync(process.env.COVERAGE_FILE, 'data');`,
  );

  const { code, stderr } = await search(oneFault);

  expect([code, listRunsWithoutFaults(stderr).length], stderr).toEqual([0, 1]);
});

it('restores the file of a redirection, and names one that it cannot restore', async () => {
  const { cwd, search } = createProject('node --test a.test.mjs >known 2>"$(echo computed)"');
  for (const name of ['known', 'computed']) writeFileSync(join(cwd, name), 'old');

  const { stderr } = await search([...oneFault, '--quiet']);

  expect(readFileSync(join(cwd, 'known'), 'utf8')).toBe('old');
  expect(stderr).toContain('files that Corral cannot restore: computed. ');
});

it('restores what the wrapper has emptied or removed, but not the reports of its other branches', async () => {
  const { cwd, search } = createProject(
    [
      'if false; then go test -coverprofile=cover.out -cpuprofile=cpu.out >unit.txt; fi',
      'rm report.tap',
      `node --test ${writeReport} report.tap a.test.mjs | wc -l >piped.txt`,
    ].join('\n'),
    // The test stands in for a user who works in another terminal.
    `for (const name of ['cover.out', 'cpu.out', 'unit.txt']) writeFileSync(name, 'user');`,
  );
  const names = ['cover.out', 'unit.txt', 'report.tap', 'piped.txt'];
  for (const name of names) writeFileSync(join(cwd, name), 'old');

  const { stderr } = await search([...oneFault, '--quiet']);

  const texts = [...names, 'cpu.out'].map((name) => readFileSync(join(cwd, name), 'utf8'));
  expect(texts).toEqual(['user', 'user', 'old', 'old', 'user']);
  expect(stderr.match(/restored: \S+/g)).toEqual(['restored: piped.txt', 'restored: report.tap']);
});

it("prefers --env to the wrapper's variables", async () => {
  const { search, readLog } = createProject(
    'ETCDCTL_API=2 PYTHONUNBUFFERED=0 node --test a.test.mjs',
    `assert.deepEqual([process.env.ETCDCTL_API, process.env.PYTHONUNBUFFERED], ['3', 'x']);`,
  );
  const variables = ['--env', 'ETCDCTL_API=3', '--env', 'PYTHONUNBUFFERED=x'];

  const { code, stderr } = await search([...oneFault, ...variables]);

  expect(code, stderr).toBe(0);
  expect(readLog()).toEqual(['a']);
});

it('searches the test commands of parallel jobs one after another', async () => {
  const { search, readLog } = createProject(
    'node --test a.test.mjs & node --test sub/b.test.mjs & wait; echo teardown >>log',
  );

  const { code, stderr } = await search(completeSearch);

  expect([code, readLog().sort()], stderr).toEqual([0, ['a', 'b', 'teardown']]);
}, 300_000);

it('lets the wrapper run its teardown after Ctrl-C in a run without faults', async () => {
  const { search, readLog } = createProject(
    '(cd sub && node --test); code=$?; echo "exit $code" >>log; test $code = 130',
  );

  const { code } = await search(oneFault, interruptAt(/once without faults/));

  expect([code, readLog().at(-1)]).toEqual([130, 'exit 130']);
});

it.each([
  ['writes keys in its setup', `${put('seed')}; node --test a.test.mjs`, 'uses the store before'],
  ['bypasses the shims', `'${process.execPath}' --test a.test.mjs`, 'did not start one from PATH'],
])('runs a wrapper as a whole if it %s', async (_, script, reason) => {
  const { search } = createProject(script);

  const { stderr } = await search([], interruptAt(/#1=/));

  expect(stderr).toMatch(new RegExp(`each run executes the whole command.*${reason}[^]*#1=`));
});

it('fails if the time runs out before a later test command, and ends a loop that repeats it', async () => {
  const { search, readLog } = createProject(
    'node --test a.test.mjs; while node --test sub/b.test.mjs; do :; done; echo ended >>log',
    '',
    'await new Promise(() => setInterval(() => {}, 1000));',
  );

  const { code, stderr } = await search(['--time', '15s']);

  expect(stderr).toContain('--time ran out before "node --test sub/b.test.mjs" was searched');
  expect([code, readLog().at(-1)]).toEqual([6, 'ended']);
});

it('lets the wrapper run its teardown after Ctrl-C', async () => {
  const { search, readLog } = createProject('node --test a.test.mjs; echo "exit $?" >>log');

  const { code } = await search([], interruptAt(/1 test found/));

  expect([code, readLog().at(-1)]).toEqual([130, 'exit 130']);
});

it('stops if the waiting test command is killed', async () => {
  const { search } = createProject(
    'GROUP=$$ node --test a.test.mjs',
    `process.kill(-process.env.GROUP, 'SIGKILL');`,
  );

  const { code, stderr } = await search(oneFault);

  expect([code, stderr]).toEqual([1, expect.stringContaining('was killed while it waited')]);
});

it('does not tell a wrapper that its tests have passed if they fail without a fault', async () => {
  const { search, readLog } = createProject(
    'node --test a.test.mjs && echo released >>log; echo teardown >>log',
    'assert.fail();',
  );

  const { code, stderr } = await search([]);

  expect(code, stderr).toBe(1);
  expect(readLog()).toEqual(['teardown']);
}, 300_000);
