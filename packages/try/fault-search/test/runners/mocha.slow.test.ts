import { describe, expect, it } from 'vitest';
import { mocha } from '../../src/runners/javascript/mocha.js';
import { TestListingError } from '../../src/runners/runner.js';
import {
  passedResult,
  listIds,
  logCall,
  readLog,
  createProject,
  runEachTest,
} from './javascript-project.js';
import { runAlone } from './runner-context.js';

const command = ['node_modules/.bin/mocha'];
const suite = {
  'test/a.js': `describe('lock', () => {
    before(() => ${logCall('before lock')});
    it('is taken', () => ${logCall('first')});
    it('is taken', () => ${logCall('second')});
    it('is taken, and has special characters in its title: (.*) "ü"', () => ${logCall('third')});
    it('is pending because it has no body');
  });`,
  'test/b.js': `setInterval(() => {}, 1000);
  beforeEach(() => ${logCall('root hook')});
  describe('lock', () => {
    before(() => ${logCall('before other')});
    it('is taken', () => ${logCall('other')});
  });`,
};

describe('the runner for mocha', () => {
  it.each([
    ['mocha test', true],
    ['./node_modules/mocha/bin/_mocha --exit', true],
    ['node -r esm node_modules/mocha/bin/mocha.js', true],
    ['node scripts/mocha.js', false],
    ['echo mocha', false],
  ])('decides whether `%s` is a mocha command (expected: %s)', (line, expected) => {
    expect(mocha.recognizes(line.split(' '), { cwd: '/', env: {} })).toBe(expected);
  });

  it('lists tests without running them, and runs a single test with its own hooks and the root hooks', async () => {
    const project = createProject(suite);

    const tests = await mocha.list(command, project);
    expect(listIds(tests)).toEqual([
      'test/a.js > lock > is taken',
      'test/a.js > lock > is taken #2',
      'test/a.js > lock > is taken, and has special characters in its title: (.*) "ü"',
      'test/b.js > lock > is taken',
    ]);
    expect(tests[0]?.group).toBe('test/a.js > lock');
    expect(readLog(project)).toEqual([]);

    const { exit, result } = await runAlone(tests[1]!, project);
    expect(result).toEqual(passedResult);
    expect(exit.lines.join('\n')).toContain('1 passing');
    expect(readLog(project)).toEqual(['before lock', 'root hook', 'second']);
  });

  it('respects --grep and .only without changing the test IDs', async () => {
    const project = createProject({
      'test/a.js': `it('shares its title with another test', () => {});
        specify.only('shares its title with another test', () => {});
        specify.only('is excluded by the grep filter', () => {});`,
    });

    const tests = await mocha.list([...command, '--grep', 'excluded', '--invert'], project);

    expect(listIds(tests)).toEqual(['test/a.js > shares its title with another test #2']);
    expect((await runAlone(tests[0]!, project)).result.status).toBe('passed');
  });

  it('turns off watch mode and parallel mode when the configuration file enables them', async () => {
    const project = createProject({ ...suite, '.mocharc.json': '{"watch":true,"parallel":true}' });

    const [test] = await mocha.list(command, project);

    expect((await runAlone(test!, project)).result.status).toBe('passed');
    expect(readLog(project)).toEqual(['before lock', 'first']);
  });

  it('reports the kind, message, location and phase of a failure', async () => {
    const project = createProject({
      'test/a.js': `const assert = require('assert'); let tries = 0;
        it('fails an assertion', () => assert.ok(false, 'no lock'));
        it('throws an error with nested causes', () => { throw new Error('put', { cause: new AggregateError([new Error('refused')], 'all') }); });
        it('exceeds its timeout', function (done) { this.timeout(5); });
        it('throws an uncaught error from a callback', (done) => { setImmediate(() => { throw new Error('boom'); }); });
        it('kills its own process with SIGKILL', () => { process.kill(process.pid, 'SIGKILL'); });
        it('fails once and passes on the retry', function () { this.retries(2); assert.ok(++tries > 1); });
        it('skips itself while it is running', function () { this.skip(); });
        describe('a', () => { before(() => { throw new Error('early'); }); it('has a setup hook that throws', () => {}); });
        describe('b', () => { afterEach(() => { throw new Error('late'); }); it('has a cleanup hook that throws', () => {}); });`,
    });
    const file = 'test/a.js';

    expect(await runEachTest(mocha, command, project)).toMatchObject({
      'fails an assertion': { failure: { kind: 'assertion', message: 'no lock', file, line: 2 } },
      'throws an error with nested causes': {
        failure: { kind: 'error', message: 'put\ncaused by: all\ncaused by: refused', line: 3 },
      },
      'exceeds its timeout': { failure: { kind: 'timeout', file } },
      'throws an uncaught error from a callback': {
        failure: { kind: 'crash', message: 'boom', line: 5 },
      },
      'kills its own process with SIGKILL': { status: 'failed', failure: { kind: 'crash' } },
      'fails once and passes on the retry': { status: 'passed', isRetried: true },
      'skips itself while it is running': { status: 'skipped' },
      'has a setup hook that throws': { failure: { message: 'early', line: 9, phase: 'set-up' } },
      'has a cleanup hook that throws': {
        status: 'failed',
        failure: { message: 'late', line: 10, phase: 'clean-up' },
      },
    });
  });

  it('throws the original error when a test file fails to load', async () => {
    const listing = mocha.list(
      command,
      createProject({ 'test/a.js': 'throw new Error("broken")' }),
    );

    await expect(listing).rejects.toThrow(TestListingError);
    await expect(listing).rejects.toThrow(/broken/);
  });
});
