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
  createProject,
  runEachTest,
} from './javascript-project.js';
import { runAlone } from './runner-context.js';

const command = ['node', '--test'];
const suite = {
  'test/[a].mjs': `import test, { after, before, describe, it } from 'node:test';
    before(() => ${logCall('before file')});
    after(async () => { await new Promise((done) => setImmediate(done)); ${logCall('after file')}; });
    describe('lock', () => {
      before(() => ${logCall('before lock')});
      it('is taken', () => ${logCall('first')});
      it('is taken', () => ${logCall('second')});
      it('is taken (.*) "twice" ü', () => ${logCall('third')});
      it('is skipped', { skip: true }, () => {});
    });
    describe('lease', () => {
      before(() => ${logCall('before lease')});
      it('is taken', () => ${logCall('lease')});
    });
    await new Promise((done) => setTimeout(done, 150));
    test('comes late', async (t) => { await t.test('inner', () => ${logCall('inner')}); });`,
  'b.test.js': `const timer = setInterval(() => {}, 1000);
    const { test } = require('node:test');
    test('leaves a handle', () => {});
    test('closes it', () => clearInterval(timer));`,
};

describe('the runner for `node --test`', () => {
  it.each([
    ['node --test', true],
    ['/usr/bin/node --import tsx --test a.js', true],
    ['node a.test.js', false],
    ['node a.js --test', false],
  ])('decides whether `%s` runs the Node.js test runner (expected: %s)', (line, expected) => {
    expect(nodeTest.recognizes(line.split(' '), { cwd: '/', env: {} })).toBe(expected);
  });

  it('lists tests without running them, and runs exactly one test', async () => {
    const project = createProject(suite);

    const tests = await nodeTest.list([...command, '--watch'], project);
    expect(listIds(tests)).toEqual([
      'b.test.js > leaves a handle',
      'b.test.js > closes it',
      'test/[a].mjs > lock > is taken',
      'test/[a].mjs > lock > is taken #2',
      'test/[a].mjs > lock > is taken (.*) "twice" ü',
      'test/[a].mjs > lease > is taken',
      'test/[a].mjs > comes late',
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
  });

  it('lists only the tests that match the files and name patterns in the command', async () => {
    const project = createProject(suite);

    const tests = await nodeTest.list(
      [...command, '--test-name-pattern', 'closes', 'b.test.js'],
      project,
    );

    expect(listIds(tests)).toEqual(['b.test.js > closes it']);
    expect((await runAlone(tests[0]!, project)).result.status).toBe('passed');
  });

  it('does not delay the cleanup on Node.js versions whose --test-timeout covers the whole file', async () => {
    const project = createProject({ 'a.test.js': `require('node:test')('puts', () => {});` });
    const [test] = await nodeTest.list([...command, '--test-timeout=60000'], project);

    const { result } = await runAlone(test!, project);

    const hasFileTimeout = Number.parseInt(process.versions.node, 10) < 24;
    expect(result).toEqual(hasFileTimeout ? { status: 'passed' } : passedResult);
  });

  it.each([
    ['node --test', nodeTest],
    ['npm test', createPackageScriptRunner([nodeTest])],
  ])(
    'reports a run of `%s` as finished even while a child process of the test keeps it from exiting',
    async (line, runner) => {
      // The test spawns a child process that inherits stdout, which keeps the runner from exiting.
      // The child exits when the file `alive` is deleted.
      const project = createProject({
        'package.json': '{ "scripts": { "test": "node --test" } }',
        alive: '',
        'a.test.js': `const { after, test } = require('node:test');
        after(() => ${logCall('after')});
        test('leaks', () => {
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
        it('asserts', (t) => t.test('inner', () => require('assert').ok(false, 'no lock')));
        it('throws', () => { throw new Error('put', { cause: new AggregateError([new Error('refused')], 'all') }); });
        it('hangs', { timeout: 5 }, (t) => new Promise(() => { const timer = setInterval(() => {}, 9); t.signal.onabort = () => clearInterval(timer); }));
        it('crashes', (t, done) => { setImmediate(() => { throw new Error('boom'); }); });
        it('dies', () => { require('fs').writeSync(2, 'test timed out after 1ms\\n'); process.kill(process.pid, 'SIGKILL'); });
        it('crashes afterwards', () => { setTimeout(() => { throw new Error('later'); }, 20); });
        it('skips', (t) => { t.skip(); throw new Error('no cluster'); });
        describe('a', () => { before(() => { throw new Error('early'); }); it('set-up', () => {}); });
        describe('b', () => { afterEach(() => { throw new Error('late'); }); it('clean-up', () => {}); });
        it('exits', () => process.exit(0));`,
      'broken.test.js': `require('node:test');\nthrow new Error('broken');`,
      'script.test.js': `require('assert').ok(true);`,
    });
    const file = 'a.test.js';

    expect(await runEachTest(nodeTest, command, project)).toMatchObject({
      asserts: { failure: { kind: 'assertion', message: 'no lock', file, line: 2 } },
      throws: {
        failure: { kind: 'error', message: 'put\ncaused by: all\ncaused by: refused', line: 3 },
      },
      hangs: { failure: { kind: 'timeout', file } },
      crashes: { failure: { kind: 'crash', message: 'boom', line: 5 } },
      dies: { status: 'failed', failure: { kind: 'crash' } },
      'crashes afterwards': { failure: { kind: 'crash', message: 'later', line: 7 } },
      skips: { status: 'skipped' },
      'set-up': { failure: { message: 'early', line: 9, phase: 'set-up' } },
      'clean-up': { status: 'failed', failure: { message: 'late', line: 10, phase: 'clean-up' } },
      exits: { status: 'failed', failure: { kind: 'crash' } },
      'broken.test.js': { failure: { message: 'broken', line: 2 } },
      'script.test.js': { status: 'passed' },
    });
  });
});
