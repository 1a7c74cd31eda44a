import { describe, expect, it } from 'vitest';
import { mocha } from '../../src/runners/javascript/mocha.js';
import { TestListingError } from '../../src/runners/runner.js';
import { idsOf, note, notesOf, projectWith, resultsOf } from './javascript-project.js';
import { runAlone } from './workbench.js';

const command = ['node_modules/.bin/mocha'];
const suite = {
  'test/a.js': `describe('lock', () => {
    before(() => ${note('before lock')});
    it('is taken', () => ${note('first')});
    it('is taken', () => ${note('second')});
    it('is taken (.*) "twice" ü', () => ${note('third')});
    it('is pending');
  });`,
  'test/b.js': `setInterval(() => {}, 1000);
  beforeEach(() => ${note('root hook')});
  describe('lock', () => {
    before(() => ${note('before other')});
    it('is taken', () => ${note('other')});
  });`,
};

describe('mocha', () => {
  it.each([
    ['mocha test', true],
    ['./node_modules/mocha/bin/_mocha --exit', true],
    ['node -r esm node_modules/mocha/bin/mocha.js', true],
    ['node scripts/mocha.js', false],
    ['echo mocha', false],
  ])('recognizes %s: %s', (line, expected) => {
    expect(mocha.recognizes(line.split(' '), { cwd: '/', env: {} })).toBe(expected);
  });

  it('lists without running, and runs exactly one test with the root hooks of other files', async () => {
    const bench = projectWith(suite);

    const tests = await mocha.list(command, bench);
    expect(idsOf(tests)).toEqual([
      'test/a.js > lock > is taken',
      'test/a.js > lock > is taken #2',
      'test/a.js > lock > is taken (.*) "twice" ü',
      'test/b.js > lock > is taken',
    ]);
    expect(tests[0]?.group).toBe('test/a.js > lock');
    expect(notesOf(bench)).toEqual([]);

    const { exit, result } = await runAlone(tests[1]!, bench);
    expect(result).toEqual({ status: 'passed' });
    expect(exit.lines.join('\n')).toContain('1 passing');
    expect(notesOf(bench)).toEqual(['before lock', 'root hook', 'second']);
  });

  it('applies filters and .only, which leave the ids as they are', async () => {
    const bench = projectWith({
      'test/a.js': `it('a', () => {}); specify.only('a', () => {}); specify.only('b', () => {});`,
    });

    const tests = await mocha.list([...command, '--grep', 'b', '--invert'], bench);

    expect(idsOf(tests)).toEqual(['test/a.js > a #2']);
    expect((await runAlone(tests[0]!, bench)).result.status).toBe('passed');
  });

  it('turns off the watch and parallel modes of a configuration file', async () => {
    const bench = projectWith({ ...suite, '.mocharc.json': '{"watch":true,"parallel":true}' });

    const [test] = await mocha.list(command, bench);

    expect((await runAlone(test!, bench)).result.status).toBe('passed');
    expect(notesOf(bench)).toEqual(['before lock', 'first']);
  });

  it('tells how a test failed', async () => {
    const bench = projectWith({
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

    expect(await resultsOf(mocha, command, bench)).toMatchObject({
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

  it('says why it cannot list a suite that does not load', async () => {
    const listing = mocha.list(command, projectWith({ 'test/a.js': 'throw new Error("broken")' }));

    await expect(listing).rejects.toThrow(TestListingError);
    await expect(listing).rejects.toThrow(/broken/);
  });
});
