import { describe, expect, it } from 'vitest';
import { vitest } from '../../src/runners/javascript/vitest.js';
import {
  passedResult,
  listIds,
  logCall,
  readLog,
  createProject,
  runEachTest,
} from './javascript-project.js';
import { runAlone } from './runner-context.js';

const command = ['node_modules/.bin/vitest'];
const formatConfig = (test: object): string =>
  `export default ${JSON.stringify({ cacheDir: '.cache', test: { globals: true, ...test } })}`;

describe('the runner for vitest', () => {
  it.each([
    ['vitest', true],
    ['node node_modules/vitest/vitest.mjs run', true],
    ['vitest bench', false],
  ])('decides whether `%s` is a vitest test command (expected: %s)', (line, expected) => {
    expect(vitest.recognizes(line.split(' '), { cwd: '/', env: {} })).toBe(expected);
  });

  it('lists the tests that the command selects, and runs exactly one of them', async () => {
    const project = createProject({
      'vitest.config.mjs': formatConfig({
        watch: true,
        coverage: { enabled: true, thresholds: { lines: 100 } },
        reporters: ['tap-flat'],
        setupFiles: ['./set-up.js'],
      }),
      'set-up.js': `beforeAll(() => ${logCall('set-up')});`,
      'a.test.js': `setInterval(() => {}, 1000);
        describe('lock', () => {
          it.each([1, 2])('is taken', (n) => n === 1 ? ${logCall('first')} : ${logCall('second')});
          it('is taken, and has special characters in its title: (.*) "ü"', () => ${logCall('third')});
          it('is left out because its title does not match the -t filter', () => {});
          it('is taken later');
        });
        describe('lease', () => {
          beforeAll(() => ${logCall('before lease')});
          it('is taken', () => ${logCall('lease')});
        });`,
      'aa.test.js': `${logCall('loaded')}; describe('lock', () => { it('is taken', () => {}); });`,
      'c.test.js': `it('is taken', () => {});`,
    });

    const tests = await vitest.list(
      [...command, 'watch', '--coverage', '-t', 'taken', 'a.test'],
      project,
    );
    expect(listIds(tests)).toEqual([
      'a.test.js > lock > is taken',
      'a.test.js > lock > is taken #2',
      'a.test.js > lock > is taken, and has special characters in its title: (.*) "ü"',
      'a.test.js > lease > is taken',
      'aa.test.js > lock > is taken',
    ]);
    expect(readLog(project)).toEqual(['loaded']);

    const { exit, result } = await runAlone(tests[1]!, project);
    expect(result).toEqual(passedResult);
    expect(exit.code).toBe(0);
    expect(exit.lines.join('\n')).toMatch(/ok 1 - .* # SKIP\nok 2 - .* is taken # time/);
    expect(readLog(project)).toEqual(['loaded', 'set-up', 'second']);
  });

  it('treats a test that belongs to two vitest projects as two separate tests', async () => {
    const defineProject = (name: string): object => ({
      test: { name, globals: true, env: { NAME: name } },
    });
    const project = createProject({
      'vitest.config.mjs': formatConfig({ projects: [defineProject('v2'), defineProject('v3')] }),
      'a.test.js': `it('throws the name of its project', () => { throw new Error(process.env.NAME); });`,
    });

    const tests = await vitest.list(command, project);

    expect(listIds(tests)).toEqual([
      '[v2] a.test.js > throws the name of its project',
      '[v3] a.test.js > throws the name of its project',
    ]);
    const { exit, result } = await runAlone(tests[1]!, project);
    expect(result.failure?.message).toBe('v3');
    expect(exit.lines.join('\n')).toMatch(/Tests +1 failed \(1\)/);
  });

  it("throws vitest's own error when there are no test files", async () => {
    await expect(vitest.list(command, createProject({}))).rejects.toThrow('No test files found');
  });

  it('reports the kind, message, location and phase of a failure', async () => {
    const project = createProject({
      'vitest.config.mjs': formatConfig({}),
      'a.test.ts': `type Gone = {\n}; let tries: number = 0;
        it('fails an assertion', () => expect(1).toBe(2));
        it('throws an error with nested causes', () => { throw new Error('put', { cause: new AggregateError([new Error('refused')], 'all') }); });
        it('exceeds its timeout', () => new Promise(() => {}), 5);
        it('throws an uncaught error from a callback', () => new Promise((done) => setTimeout(() => { setTimeout(done); throw new Error('boom'); })));
        it('kills its own process with SIGKILL', () => { process.kill(process.pid, 'SIGKILL'); });
        it('fails once and passes on the retry', { 'retry': 2 }, () => expect(++tries).toBe(2));
        describe('a', () => { beforeAll(() => { throw new Error('early'); }); it('has a setup hook that throws', () => {}); });
        describe('b', () => { afterEach(() => { throw new Error('late'); }); it('has a cleanup hook that throws', () => {}); });
        it('skips itself while it is running', ({ skip }) => { skip(); throw new Error('unreachable'); });`,
      'broken.test.js': `\nthrow new Error('broken');`,
    });
    const file = 'a.test.ts';

    const results = await runEachTest(vitest, [...command, 'run'], project);

    expect(results['fails an assertion']?.failure).toEqual({
      kind: 'assertion',
      message: 'expected 1 to be 2 // Object.is equality',
      file,
      line: 3,
      at: expect.any(Number) as unknown,
    });
    expect(results).toMatchObject({
      'throws an error with nested causes': {
        failure: { kind: 'error', message: 'put\ncaused by: all\ncaused by: refused', line: 4 },
      },
      'exceeds its timeout': { failure: { kind: 'timeout', file } },
      'throws an uncaught error from a callback': {
        failure: { kind: 'crash', message: 'boom', line: 6 },
      },
      'kills its own process with SIGKILL': { status: 'failed', failure: { kind: 'crash' } },
      'fails once and passes on the retry': { status: 'passed', isRetried: true },
      'skips itself while it is running': { status: 'skipped' },
      'has a setup hook that throws': { failure: { message: 'early', line: 9, phase: 'set-up' } },
      'has a cleanup hook that throws': {
        status: 'failed',
        failure: { message: 'late', line: 10, phase: 'clean-up' },
      },
      'broken.test.js': { failure: { message: 'broken', line: 2 } },
    });
  });
});
