// Tests that listing tests and running a failing one leaves the user's reports, profiles and snapshots alone.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { detectRunner } from '../../src/execution/detect-runner.js';
import type { RunnerContext } from '../../src/runners/runner.js';
import { createProject } from './javascript-project.js';
import { hasModules, pytestEnv, python } from './python.js';
import { createRunnerContext, runAlone } from './runner-context.js';

const hasGo = spawnSync('go', ['version']).status === 0;
if (!hasGo) reportNotTested('go is not installed: the protection of its profiles is not tested');

/** Returns the text of each file in the project, except for installed packages and transformed code. */
function readFiles(dir: string): Record<string, unknown> {
  const names = readdirSync(dir).filter(
    (name) => !/^(node_modules|__pycache__|haste-map-|jest-transform-)/.test(name),
  );
  return Object.fromEntries(
    names.map((name) => {
      const path = join(dir, name);
      return [name, statSync(path).isDirectory() ? readFiles(path) : readFileSync(path, 'utf8')];
    }),
  );
}

/** Runs each test of the command, checks that no file has changed, and returns the statuses. */
async function runWithoutChanges(line: string, context: RunnerContext): Promise<string[]> {
  const [command, before] = [line.split(' '), readFiles(context.cwd)];
  const statuses: string[] = [];
  for (const test of await detectRunner(command, context)!.list(command, context))
    statuses.push((await runAlone(test, context)).result.status);
  expect(readFiles(context.cwd)).toEqual(before);
  return statuses;
}

it.runIf(hasGo).each([
  ['go test -coverprofile cover.out -cpuprofile=cpu.out . -update', ''],
  ['go test .', '-coverprofile=CWD/cover.out -memprofile=mem.out'],
  [
    'gotestsum --junitfile junit.xml -f dots --rerun-fails --packages . -- -coverprofile=cover.out',
    '',
  ],
])('writes no files for `%s` with GOFLAGS=%s', async (line, flags) => {
  const project = createRunnerContext({
    'go.mod': 'module example.com/m\n\ngo 1.19\n',
    'cover.out': 'mode: set\nexample.com/m/a.go:1.1,2.2 1 1\n',
    'a_test.go': `package m
      import ("flag"; "os"; "testing")
      var update = flag.Bool("update", false, "")
      func TestA(t *testing.T) { if *update { os.WriteFile("a.golden", nil, 0o644) }; t.Fail() }`,
  });
  const env = { GOFLAGS: flags.replace('CWD', project.cwd) };
  const context: RunnerContext = {
    ...project,
    env: { ...project.env, ...env },
    compile: (step) => project.compile({ ...step, env: { ...env, ...step.env } }),
  };

  expect(await runWithoutChanges(line, context)).toEqual(['failed']);
});

it.runIf(hasModules(['pytest'], "The protection of pytest's reports"))(
  'writes no reports or logs for pytest, and keeps its cache',
  async () => {
    const context = createRunnerContext(
      {
        'pytest.ini': '[pytest]\nlog_file = pytest.log',
        '.pytest_cache/v/cache/lastfailed': '{"test_a.py::test_removed": true}',
        '.pytest_cache/v/cache/stepwise': '"test_a.py::test_removed"',
        'test_a.py': 'def test_a(): assert False',
      },
      { ...pytestEnv, PYTEST_ADDOPTS: '--junitxml=junit.xml' },
    );

    expect(await runWithoutChanges(`${python} -m pytest --cache-clear`, context)).toEqual([
      'failed',
    ]);
  },
);

const snapshotTests = `
  it('is outdated', () => expect(2).toMatchInlineSnapshot('1'));
  it('is new', () => expect(2).toMatchSnapshot());`;

it('writes no snapshots or reports for jest, and keeps its cache', async () => {
  const writeReport = `require('fs').writeFileSync('report.xml', '')`;
  const config = {
    reporters: ['./reporter.js'],
    testResultsProcessor: './processor.js',
    cacheDirectory: 'cache',
  };
  const context = createProject({
    'jest.config.json': JSON.stringify(config),
    'cache/empty': '',
    'reporter.js': `module.exports = class { onRunComplete() { ${writeReport}; } }`,
    'processor.js': `module.exports = (results) => (${writeReport}, results)`,
    'a.test.js': snapshotTests,
  });
  const line =
    'node_modules/.bin/jest --reporters default ./reporter.js -u --json --outputFile out.json';
  // The listing creates an empty cache of results.
  const command = line.split(' ');
  await detectRunner(command, context)!.list(command, context);

  expect(await runWithoutChanges(line, context)).toEqual(['failed', 'failed']);
  expect(existsSync(join(context.cwd, 'report.xml'))).toBe(false);
});

it('writes no snapshots or reports for vitest', async () => {
  const context = createProject({
    'vitest.config.mjs': `export default { cacheDir: 'cache', test: { globals: true, update: true } }`,
    'a.test.js': snapshotTests,
  });
  const line = 'node_modules/.bin/vitest -u --reporter junit --outputFile=junit.xml';

  expect(await runWithoutChanges(line, context)).toEqual(['failed', 'passed']);
});

it('writes no reports for mocha', async () => {
  const context = createProject({
    '.mocharc.json': '{ "reporter": "xunit", "reporter-option": ["output=junit.xml"] }',
    'test/a.js': `it('fails', () => { throw new Error(); });`,
  });

  expect(await runWithoutChanges('node_modules/.bin/mocha', context)).toEqual(['failed']);
});

const reporterFlags = '--test-reporter junit --test-reporter-destination=junit.xml';

it.each([
  [`node --test ${reporterFlags}`, ''],
  ['node --test --test-update-snapshots', reporterFlags],
])('writes no files for `%s` with NODE_OPTIONS=%s', async (line, NODE_OPTIONS) => {
  const source = `require('node:test')('fails', (t) => { t.assert.snapshot(1); throw new Error(); });`;

  const context = createProject({ 'a.test.js': source }, { NODE_OPTIONS });

  expect(await runWithoutChanges(line, context)).toEqual(['failed']);
});
