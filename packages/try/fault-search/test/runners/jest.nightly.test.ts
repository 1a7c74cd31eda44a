import { describe, expect, it } from 'vitest';
import { jest } from '../../src/runners/javascript/jest.js';
import {
  passedResult,
  listIds,
  logCall,
  readLog,
  createProject,
  runEachTest,
} from './javascript-project.js';
import { runAlone } from './runner-context.js';

const command = ['node_modules/.bin/jest'];
const formatConfig = (overrides: object = {}): string =>
  JSON.stringify({ transform: {}, cacheDirectory: '<rootDir>/.cache', ...overrides });

describe('the runner for jest', () => {
  it('lists the tests that the command selects, and runs exactly one of them', async () => {
    const project = createProject({
      'jest.config.json': formatConfig({
        setupFilesAfterEnv: ['./set-up.js'],
        coverageThreshold: { global: { lines: 100 } },
      }),
      'set-up.js': `beforeAll(() => ${logCall('set-up')});`,
      'a.test.js': `setInterval(() => {}, 1000);
        describe('lock', () => {
          it('is taken', () => ${logCall('first')});
          it('is taken', () => ${logCall('second')});
          it('is taken, and has special characters in its title: (.*) "ü"', () => ${logCall('third')});
          it('is left out because its title does not match the -t filter', () => {});
          xit('is taken later', () => {});
        });
        describe('lease', () => {
          beforeAll(() => ${logCall('before lease')});
          it.concurrent('is taken', async () => ${logCall('lease')});
        });`,
      'b.test.js': `${logCall('loaded b')}; describe('lock', () => { it('is taken', () => {}); });`,
      'c.test.js': `it('is taken', () => {});`,
    });
    const flags = ['--watchAll', '--coverage', '-i', '-t', 'taken', 'a.test', 'b.test'];

    const tests = await jest.list([...command, ...flags], project);
    expect(listIds(tests)).toEqual([
      'a.test.js > lock > is taken',
      'a.test.js > lock > is taken #2',
      'a.test.js > lock > is taken, and has special characters in its title: (.*) "ü"',
      'a.test.js > lease > is taken',
      'b.test.js > lock > is taken',
    ]);
    expect(readLog(project)).toEqual(['loaded b']);

    const { exit, result } = await runAlone(tests[1]!, project);
    expect(result).toEqual(passedResult);
    expect(exit.code).toBe(0);
    expect(exit.lines.join('\n')).toContain('1 passed');
    expect(readLog(project)).toEqual(['loaded b', 'set-up', 'second']);
  });

  it('does not add its own frames to the stack traces that jest prints', async () => {
    const project = createProject({
      'jest.config.json': formatConfig(),
      'a.test.js': `it('throws an error', () => { throw new Error('put'); });`,
    });

    const { exit } = await runAlone((await jest.list(command, project))[0]!, project);

    const frames = exit.lines.filter((line) => /^\s+at /.test(line));
    expect(frames).toEqual([expect.stringContaining('a.test.js:1:')]);
  });

  it('reports the kind, message, location and phase of a failure', async () => {
    const project = createProject({
      'jest.config.json': formatConfig(),
      'a.test.js': `
        it('fails an assertion', () => expect(1).toBe(2));
        it('throws an error with nested causes', () => { throw new Error('put', { cause: new AggregateError([new Error('refused')], 'all') }); });
        it('exceeds its timeout', () => new Promise(() => {}), 5);
        it('throws an uncaught error from a callback', (done) => { setTimeout(() => { throw new Error('boom'); }); });
        it('exits the process during the test', () => process.exit(3));
        describe('a', () => { beforeAll(() => { throw new Error('early'); }); it('has a setup hook that throws', () => {}); });
        describe('b', () => { afterAll(() => { throw new Error('late'); }); it('has a cleanup hook that throws', () => {}); });`,
      'b.test.js': `jest.retryTimes(1); let tries = 0; it('fails once and passes on the retry', () => expect(++tries).toBe(2));
        it('makes fewer assertions than it announced', () => { expect.assertions(1); });`,
      'broken.test.js': `\nthrow new Error('broken');`,
    });
    const file = 'a.test.js';

    expect(await runEachTest(jest, [...command, '--bail', '-i'], project)).toMatchObject({
      'fails an assertion': { failure: { kind: 'assertion', file, line: 2 } },
      'throws an error with nested causes': {
        failure: { kind: 'error', message: 'put\ncaused by: all\ncaused by: refused', line: 3 },
      },
      'exceeds its timeout': { failure: { kind: 'timeout', file } },
      'throws an uncaught error from a callback': {
        failure: { kind: 'crash', message: 'boom', line: 5 },
      },
      'exits the process during the test': { status: 'failed', failure: { kind: 'crash' } },
      'has a setup hook that throws': { failure: { message: 'early', line: 7, phase: 'set-up' } },
      'has a cleanup hook that throws': {
        status: 'failed',
        failure: { message: 'late', line: 8, phase: 'clean-up' },
      },
      'makes fewer assertions than it announced': {
        isRetried: true,
        failure: { kind: 'assertion', line: 2 },
      },
      'fails once and passes on the retry': { status: 'passed', isRetried: true },
      'broken.test.js': { failure: { message: 'broken', line: 2 } },
    });
  });
});
