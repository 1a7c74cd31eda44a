import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { nodeTest } from '../../src/runners/javascript/node-test.js';
import { createPackageScriptRunner } from '../../src/runners/javascript/package-scripts.js';
import {
  passedResult,
  listIds,
  logCall,
  readLog,
  createNpmProject,
  createProject,
  runEachTest,
} from './javascript-project.js';
import { runAlone } from './runner-context.js';

const command = ['node', '--test'];
/** The runner depends on internals of node:test, which differ between versions. A project may pin an older Node. */
const otherNodes = process.env['CORRAL_TEST_NODES']?.match(/[^:]+/g) ?? [];
const suite = {
  'test/[a].mjs': `import test, { after, before, describe, it } from 'node:test';
    before(() => ${logCall('before file')});
    after(async () => { await new Promise((done) => setImmediate(done)); ${logCall('after file')}; });
    describe('lock', () => {
      before(() => ${logCall('before lock')});
      it('is taken', () => ${logCall('first')});
      it('is taken', () => ${logCall('second')});
      it('is taken, and has special characters in its title: (.*) "ü"', () => ${logCall('third')});
      it('is skipped', { skip: true }, () => {});
    });
    describe('lease', () => {
      before(() => ${logCall('before lease')});
      it('is taken', () => ${logCall('lease')});
    });
    await new Promise((done) => setTimeout(done, 150));
    test('is declared after a top-level await', async (t) => { await t.test('runs as a subtest', () => ${logCall('inner')}); });`,
  'b.test.js': `const timer = setInterval(() => {}, 1000);
    const { test } = require('node:test');
    test('leaves a timer running', () => {});
    test('stops the running timer', () => clearInterval(timer));`,
};

describe('the runner for `node --test`', () => {
  it.each([
    ['node --test', true],
    ['/usr/bin/node --import tsx --test a.js', true],
    ['tsx --tsconfig tsconfig.test.json --test a.ts', true],
    ['tsx a.ts', false],
    ['node a.test.js', false],
    ['node a.js --test', false],
  ])('decides whether `%s` runs the Node.js test runner (expected: %s)', (line, expected) => {
    expect(nodeTest.recognizes(line.split(' '), { cwd: '/', env: {} })).toBe(expected);
  });

  it.each(['node', ...otherNodes])(
    'lists tests without running them, and runs exactly one test (%s)',
    async (node) => {
      const project = createProject(suite);

      const tests = await nodeTest.list([node, '--test', '--watch'], project);
      expect(listIds(tests)).toEqual([
        'b.test.js > leaves a timer running',
        'b.test.js > stops the running timer',
        'test/[a].mjs > lock > is taken',
        'test/[a].mjs > lock > is taken #2',
        'test/[a].mjs > lock > is taken, and has special characters in its title: (.*) "ü"',
        'test/[a].mjs > lease > is taken',
        'test/[a].mjs > is declared after a top-level await',
      ]);
      expect(readLog(project)).toEqual([]);

      for (const test of [tests[0]!, tests[3]!]) {
        const { exit, result } = await runAlone(test, project);
        expect(result).toEqual(passedResult);
        expect(exit.code).toBe(0);
        expect(exit.lines.join('\n')).toMatch(/ pass 1\n/);
      }
      expect(readLog(project)).toEqual(['before file', 'before lock', 'second', 'after file']);
      expect((await runAlone(tests[6]!, project)).result).toEqual(passedResult);
      expect(readLog(project)).toContain('inner');
    },
  );

  it('lists only the tests that match the files and name patterns in the command', async () => {
    const project = createProject(suite);

    const tests = await nodeTest.list(
      [...command, '--test-name-pattern', 'stops', 'b.test.js'],
      project,
    );

    expect(listIds(tests)).toEqual(['b.test.js > stops the running timer']);
    expect((await runAlone(tests[0]!, project)).result.status).toBe('passed');
  });

  it('reports no cleanup phase with --test-timeout before Node.js 24, where that timeout covers the whole file', async () => {
    const project = createProject({
      'a.test.js': `require('node:test')('passes immediately', () => {});`,
    });
    const [test] = await nodeTest.list([...command, '--test-timeout=60000'], project);

    const { result } = await runAlone(test!, project);

    const hasFileTimeout = Number.parseInt(process.versions.node, 10) < 24;
    expect(result).toEqual(hasFileTimeout ? { status: 'passed' } : passedResult);
  });

  it.each([
    ['node --test', nodeTest],
    ['npm test', createPackageScriptRunner([nodeTest])],
  ])(
    'detects that `%s` has finished its test even though a leftover child process keeps it running',
    async (line, runner) => {
      // The test spawns a child process that inherits stdout, which keeps the runner from exiting.
      // The child exits when the file `alive` is deleted.
      const project = createNpmProject({
        'package.json': '{ "scripts": { "test": "node --test" } }',
        alive: '',
        'a.test.js': `const { after, test } = require('node:test');
        after(() => ${logCall('after')});
        test('leaves a child process running', () => {
          const script = 'while [ -e alive ]; do sleep 0.05; done';
          require('child_process').spawn('sh', ['-c', script], { stdio: 'inherit' }).unref();
        });`,
      });
      const run = (await runner.list(line.split(' '), project))[0]!.start();
      expect(run.hasFinished?.()).toBe(false);

      const exit = project.exec(run.invocation);
      await expect.poll(() => run.hasFinished?.(), { timeout: 30_000 }).toBe(true);

      expect(readLog(project)).toEqual(['after']);
      expect(run.read({ code: 143, lines: [] })).toEqual(passedResult);
      rmSync(join(project.cwd, 'alive'));
      await exit;
    },
  );

  it('reports the kind, message, location and phase of a failure', async () => {
    const project = createProject({
      'a.test.js': `const { describe, it, before, afterEach } = require('node:test');
        it('fails an assertion in a subtest', (t) => t.test('runs as a subtest', () => require('assert').ok(false, 'no lock')));
        it('throws an error with nested causes', () => { throw new Error('put', { cause: new AggregateError([new Error('refused')], 'all') }); });
        it('exceeds its timeout', { timeout: 5 }, (t) => new Promise(() => { const timer = setInterval(() => {}, 9); t.signal.onabort = () => clearInterval(timer); }));
        it('throws an uncaught error from a callback', (t, done) => { setImmediate(() => { throw new Error('boom'); }); });
        it('kills its own process with SIGKILL', () => { require('fs').writeSync(2, 'test timed out after 1ms\\n'); process.kill(process.pid, 'SIGKILL'); });
        it('throws from a timer after it has returned', () => { setTimeout(() => { throw new Error('later'); }, 20); });
        it('skips itself while it is running', (t) => { t.skip(); throw new Error('no cluster'); });
        describe('a', () => { before(() => { throw new Error('early'); }); it('has a setup hook that throws', () => {}); });
        describe('b', () => { afterEach(() => { throw new Error('late'); }); it('has a cleanup hook that throws', () => {}); });
        it('exits the process during the test', () => process.exit(0));`,
      'broken.test.js': `require('node:test');\nthrow new Error('broken');`,
      'script.test.js': `require('assert').ok(true);`,
    });
    const file = 'a.test.js';

    expect(await runEachTest(nodeTest, command, project)).toMatchObject({
      'fails an assertion in a subtest': {
        failure: { kind: 'assertion', message: 'no lock', file, line: 2 },
      },
      'throws an error with nested causes': {
        failure: { kind: 'error', message: 'put\ncaused by: all\ncaused by: refused', line: 3 },
      },
      'exceeds its timeout': { failure: { kind: 'timeout', file } },
      'throws an uncaught error from a callback': {
        failure: { kind: 'crash', message: 'boom', line: 5 },
      },
      'kills its own process with SIGKILL': { status: 'failed', failure: { kind: 'crash' } },
      'throws from a timer after it has returned': {
        failure: { kind: 'crash', message: 'later', line: 7 },
      },
      'skips itself while it is running': { status: 'skipped' },
      'has a setup hook that throws': { failure: { message: 'early', line: 9, phase: 'set-up' } },
      'has a cleanup hook that throws': {
        status: 'failed',
        failure: { message: 'late', line: 10, phase: 'clean-up' },
      },
      'exits the process during the test': { status: 'failed', failure: { kind: 'crash' } },
      'broken.test.js': { failure: { message: 'broken', line: 2 } },
      'script.test.js': { status: 'passed' },
    });
  });
});
