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
          it('is taken (.*) "twice" ü', () => ${logCall('third')});
          it('is free', () => {});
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
      'a.test.js > lock > is taken (.*) "twice" ü',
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
      'a.test.js': `it('throws', () => { throw new Error('put'); });`,
    });

    const { exit } = await runAlone((await jest.list(command, project))[0]!, project);

    const frames = exit.lines.filter((line) => /^\s+at /.test(line));
    expect(frames).toEqual([expect.stringContaining('a.test.js:1:')]);
  });

  it('reports the kind, message, location and phase of a failure', async () => {
    const project = createProject({
      'jest.config.json': formatConfig(),
      'a.test.js': `
        it('asserts', () => expect(1).toBe(2));
        it('throws', () => { throw new Error('put', { cause: new AggregateError([new Error('refused')], 'all') }); });
        it('hangs', () => new Promise(() => {}), 5);
        it('crashes', (done) => { setTimeout(() => { throw new Error('boom'); }); });
        it('exits', () => process.exit(3));
        describe('a', () => { beforeAll(() => { throw new Error('early'); }); it('set-up', () => {}); });
        describe('b', () => { afterAll(() => { throw new Error('late'); }); it('clean-up', () => {}); });`,
      'b.test.js': `jest.retryTimes(1); let tries = 0; it('retries', () => expect(++tries).toBe(2));
        it('counts', () => { expect.assertions(1); });`,
      'broken.test.js': `\nthrow new Error('broken');`,
    });
    const file = 'a.test.js';

    expect(await runEachTest(jest, [...command, '--bail', '-i'], project)).toMatchObject({
      asserts: { failure: { kind: 'assertion', file, line: 2 } },
      throws: {
        failure: { kind: 'error', message: 'put\ncaused by: all\ncaused by: refused', line: 3 },
      },
      hangs: { failure: { kind: 'timeout', file } },
      crashes: { failure: { kind: 'crash', message: 'boom', line: 5 } },
      exits: { status: 'failed', failure: { kind: 'crash' } },
      'set-up': { failure: { message: 'early', line: 7, phase: 'set-up' } },
      'clean-up': { status: 'failed', failure: { message: 'late', line: 8, phase: 'clean-up' } },
      counts: { isRetried: true, failure: { kind: 'assertion', line: 2 } },
      retries: { status: 'passed', isRetried: true },
      'broken.test.js': { failure: { message: 'broken', line: 2 } },
    });
  });
});
