import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createPackageScriptRunner } from '../../src/runners/javascript/package-scripts.js';
import { javascriptRunners } from '../../src/runners/javascript/runners.js';
import { TestListingError } from '../../src/runners/runner.js';
import type { RunnerContext } from '../../src/runners/runner.js';
import { listIds, readLog, createNpmProject } from './javascript-project.js';
import { runAlone } from './runner-context.js';

const runner = createPackageScriptRunner(javascriptRunners);
const spec = `it('reports variables', () => {
  const { A, B, npm_package_name, npm_lifecycle_event } = process.env;
  throw new Error([A, B, npm_package_name, npm_lifecycle_event, global.preloaded].join());
});
it('is another', () => {});`;

function createPackage(scripts: Record<string, string>, overrides: object = {}): RunnerContext {
  return createNpmProject({
    'package.json': JSON.stringify({ name: 'shop', scripts, ...overrides }),
    'src/a.js': spec,
    'preload.js': 'global.preloaded = true',
  });
}

describe('the runner for test commands that go through npm, yarn or pnpm', () => {
  it.each([
    ['npm test', true],
    ['npm t', true],
    ['npm -s run unit -- -g x', true],
    ['yarn unit', true],
    ['pnpm run test', true],
    ['npx mocha', true],
    ['npm exec -- mocha', true],
    ['yarn mocha', true],
    ['npx c8 -r lcov node --test', true],
    ['npm run serve', false],
    ['npm run missing', false],
    ['npm install mocha', false],
    ['npx eslint', false],
    ['mocha', false],
  ])('decides whether `%s` leads to a supported test runner (expected: %s)', (line, expected) => {
    const project = createPackage({
      test: 'npm run unit',
      unit: 'mocha',
      serve: 'node a.js | tee log',
    });

    expect(runner.recognizes(line.split(' '), project)).toBe(expected);
  });

  it('runs the build steps of a script once, and then starts the test runner directly without npm', async () => {
    const project = createPackage({
      pretest: 'echo pre >> calls.log',
      test: 'mkdir dist && cp src/a.js dist && A="a b" npm run unit --',
      unit: `cross-env B='c' mocha dist/*.js`,
      posttest: 'echo post >> calls.log',
    });

    const tests = await runner.list(['npm', 'test', '--', '-g', 'reports var'], project);
    expect(listIds(tests)).toEqual(['dist/a.js > reports variables']);

    expect(tests[0]!.start().invocation.words.slice(0, 2)).toEqual(['mocha', 'dist/a.js']);
    expect((await runAlone(tests[0]!, project)).result.failure?.message).toBe('a b,c,shop,unit,');
    expect(readLog(project)).toEqual(['pre']);
  });

  it('expands shell variables separately for each run, and preloads the modules configured for nyc', async () => {
    const test = 'A=${ETCD_ENDPOINTS%%,*} nyc --reporter text mocha src';
    const project = createPackage({ test }, { nyc: { require: ['./preload.js'] } });
    const subdirContext = { ...project, cwd: join(project.cwd, 'src') };

    const run = (await runner.list(['npm', 'test'], subdirContext))[0]!.start();
    const env = { ...run.invocation.env, ETCD_ENDPOINTS: 'one,two' };
    const { failure } = run.read(await project.exec({ ...run.invocation, env }));

    expect(failure).toMatchObject({ message: 'one,,shop,test,true', file: 'a.js', line: 3 });
  });

  it("obeys the project's and the user's .npmrc", async () => {
    const project = createNpmProject(
      {
        'package.json': JSON.stringify({
          name: 'shop',
          scripts: { pretest: 'echo pre >> calls.log', test: 'A=$npm_config_tag mocha src' },
        }),
        'src/a.js': spec,
        'preload.js': 'global.preloaded = true',
        '.npmrc': 'ignore-scripts=true\nnode-options=--require ./preload.js',
        'user.npmrc': 'ignore-scripts=false\ntag=mine',
      },
      { npm_config_userconfig: 'user.npmrc' },
    );

    const [test] = await runner.list(['npm', 'test'], project);

    expect((await runAlone(test!, project)).result.failure?.message).toBe('mine,,shop,test,true');
    expect(readLog(project)).toEqual([]);
  });

  it('does not list the tests if .npmrc selects workspaces', async () => {
    const project = createNpmProject({
      'package.json': JSON.stringify({ workspaces: ['a'], scripts: { test: 'mocha' } }),
      'a/package.json': '{ "name": "a" }',
      '.npmrc': 'workspaces=true',
    });

    await expect(runner.list(['npm', 'test'], project)).rejects.toThrow('in other directories');
  });

  it('uses the locally installed test runner when the command starts with npx', async () => {
    const tests = await runner.list(['npx', 'mocha', 'src', '-g', 'another'], createPackage({}));

    expect(listIds(tests)).toEqual(['src/a.js > is another']);
  });

  it.each([
    ['mocha | tee log', 'the script "test" contains a pipe'],
    ['node server.js & mocha', 'a background job'],
    ['mocha || true', 'an alternative'],
    ['mocha && node --test', 'two test runners'],
    ['. ./env.sh && mocha', 'changes the state of its shell with ". ./env.sh"'],
    ['mocha --host "$ETCD_HOST"', 'depend on $ETCD_HOST'],
    ['npm run test', 'calls itself'],
    ['npx --workspaces mocha', 'npx is called with --workspaces'],
    ['ls missing && mocha', '"ls missing", which runs before the tests, exited with'],
  ])('explains why it cannot list the tests of the script `%s`', async (test, reason) => {
    const project = createPackage({ test });
    expect(runner.recognizes(['npm', 'test'], project)).toBe(true);

    // With `npm test`, the runner would first start npm to read its configuration, which is slow.
    const listing = runner.list(['yarn', 'test'], project);

    await expect(listing).rejects.toThrow(TestListingError);
    await expect(listing).rejects.toThrow(reason);
  });
});
