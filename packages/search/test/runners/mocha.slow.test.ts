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
    it('is taken (.*) "twice" ü', () => ${logCall('third')});
    it('is pending');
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

  it('lists tests without running them, and runs a single test together with the root hooks of all files', async () => {
    const project = createProject(suite);

    const tests = await mocha.list(command, project);
    expect(listIds(tests)).toEqual([
      'test/a.js > lock > is taken',
      'test/a.js > lock > is taken #2',
      'test/a.js > lock > is taken (.*) "twice" ü',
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
      'test/a.js': `it('a', () => {}); specify.only('a', () => {}); specify.only('b', () => {});`,
    });

    const tests = await mocha.list([...command, '--grep', 'b', '--invert'], project);

    expect(listIds(tests)).toEqual(['test/a.js > a #2']);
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
        it('asserts', () => assert.ok(false, 'no lock'));
        it('throws', () => { throw new Error('put', { cause: new AggregateError([new Error('refused')], 'all') }); });
        it('hangs', function (done) { this.timeout(5); });
        it('crashes', (done) => { setImmediate(() => { throw new Error('boom'); }); });
        it('dies', () => { process.kill(process.pid, 'SIGKILL'); });
        it('retries', function () { this.retries(2); assert.ok(++tries > 1); });
        it('skips', function () { this.skip(); });
        describe('a', () => { before(() => { throw new Error('early'); }); it('set-up', () => {}); });
        describe('b', () => { afterEach(() => { throw new Error('late'); }); it('clean-up', () => {}); });`,
    });
    const file = 'test/a.js';

    expect(await runEachTest(mocha, command, project)).toMatchObject({
      asserts: { failure: { kind: 'assertion', message: 'no lock', file, line: 2 } },
      throws: {
        failure: { kind: 'error', message: 'put\ncaused by: all\ncaused by: refused', line: 3 },
      },
      hangs: { failure: { kind: 'timeout', file } },
      crashes: { failure: { kind: 'crash', message: 'boom', line: 5 } },
      dies: { status: 'failed', failure: { kind: 'crash' } },
      retries: { status: 'passed', isRetried: true },
      skips: { status: 'skipped' },
      'set-up': { failure: { message: 'early', line: 9, phase: 'set-up' } },
      'clean-up': { status: 'failed', failure: { message: 'late', line: 10, phase: 'clean-up' } },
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
