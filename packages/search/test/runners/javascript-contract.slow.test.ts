// Tests the behavior that all JavaScript runners share: how they classify failures, and how they
// delay a test's cleanup when Corral asks them to.
import { describe, expect, it } from 'vitest';
import { jest } from '../../src/runners/javascript/jest.js';
import { mocha } from '../../src/runners/javascript/mocha.js';
import { nodeTest } from '../../src/runners/javascript/node-test.js';
import { vitest } from '../../src/runners/javascript/vitest.js';
import { holdFileVariable } from '../../src/runners/runner.js';
import type { RunnerContext } from '../../src/runners/runner.js';
import { createProject, logCall, readLog, runEachTest } from './javascript-project.js';
import { runAlone } from './runner-context.js';

const timeoutMs = 1000;
const runnerCases = [
  {
    runner: nodeTest,
    command: ['node', '--test', 'a.test.js'],
    prelude: `const { afterEach, describe, it, mock } = require('node:test');`,
    suiteOptions: `{ timeout: ${timeoutMs} },`,
    fakeTimers: `mock.timers.enable()`,
  },
  {
    runner: mocha,
    command: ['node_modules/.bin/mocha', 'a.test.js'],
    timeoutFlags: [`--timeout=${timeoutMs}`],
    fakeTimers: `require('@sinonjs/fake-timers').install({ toFake: ['setTimeout', 'Date'] })`,
  },
  {
    runner: jest,
    command: ['node_modules/.bin/jest', '--config={"transform":{},"cacheDirectory":".cache"}'],
    timeoutFlags: [`--testTimeout=${timeoutMs}`],
    fakeTimers: `jest.useFakeTimers()`,
  },
  {
    runner: vitest,
    command: ['node_modules/.bin/vitest', '--globals', '--no-cache'],
    timeoutFlags: [`--testTimeout=${timeoutMs}`, `--hookTimeout=${timeoutMs}`],
    fakeTimers: `vi.useFakeTimers()`,
  },
];

const application = `
  exports.put = async () => { throw new Error('no leader'); };
  exports.get = () => undefined;
  exports.verify = () => { throw Object.assign(new Error('expired'), { name: 'SamlAssertionError' }); };`;
const imports = `const assert = require('assert'), app = require('./app.js');`;
const applicationError = {
  kind: 'error',
  origin: 'application',
  message: expect.stringContaining('no leader') as unknown,
};

describe.each(runnerCases)('the runner for $runner.name', (runnerCase) => {
  const { runner, command, fakeTimers, prelude = '', suiteOptions = '' } = runnerCase;
  const createSuite = (code: string, env?: RunnerContext['env']): RunnerContext =>
    createProject({ 'app.js': application, 'a.test.js': `${prelude}${imports}${code}` }, env);

  it('tells failed assertions from thrown errors, and reports whether the test or the application threw', async () => {
    const project = createSuite(`
      it('asserts', () => { console.error('lease lost'); assert.ok(false, 'no lock'); });
      it('rejects', () => app.put());
      it('ifError', async () => assert.ifError(await app.put().catch((error) => error)));
      it('wraps', () => app.put().catch((cause) => { throw new Error('put', { cause }); }));
      it('dereferences', () => app.get().value);
      it('misleading name', () => app.verify());`);

    const results = await runEachTest(runner, command, project);

    expect(results['asserts']?.failure).toEqual({
      kind: 'assertion',
      message: 'no lock',
      file: 'a.test.js',
      line: 2,
      at: expect.any(Number) as unknown,
    });
    expect(results).toMatchObject({
      rejects: { failure: applicationError },
      ifError: { failure: { ...applicationError, line: 4 } },
      wraps: { failure: applicationError },
      dereferences: { failure: { kind: 'error', origin: 'test' } },
      'misleading name': { failure: { kind: 'error', origin: 'application' } },
    });
  });

  it('blames the calling code for an error thrown by a test helper or a built-in module', async () => {
    const project = createProject({
      'app.js': `exports.decode = () => Buffer.from(undefined);`,
      'test/helpers.js': `exports.waitFor = async () => { throw new Error('no event'); };`,
      'a.test.js': `${prelude}${imports}
        it('waits', () => require('./test/helpers.js').waitFor());
        it('decodes', () => Buffer.from(undefined));
        it('application decodes', () => app.decode());`,
    });

    expect(await runEachTest(runner, command, project)).toMatchObject({
      waits: { failure: { kind: 'error', origin: 'test' } },
      decodes: { failure: { kind: 'error', origin: 'test' } },
      'application decodes': { failure: { kind: 'error', origin: 'application' } },
    });
  });

  it('prefixes the message of a TypeError or ReferenceError with the error name', async () => {
    const project = createProject({
      'app.js': `exports.read = (reply) => reply.value; exports.call = async () => missing();`,
      'a.test.js': `${prelude}${imports}
        it('TypeError', () => app.read());
        it('ReferenceError', () => app.call());`,
    });

    const results = await runEachTest(runner, command, project);

    for (const name of ['TypeError', 'ReferenceError']) {
      expect(results[name]?.failure?.origin).toBe('application');
      expect(results[name]?.failure?.message).toMatch(new RegExp(`^${name}: (?!${name})`));
    }
  });

  if (runner === jest || runner === vitest) {
    it('classifies each kind of failed `expect` as an assertion or as an application error', async () => {
      const project = createSuite(`
        expect.extend({ toBeLocked: () => ({ pass: false, message: () => 'not locked' }) });
        it('resolves', () => expect(app.put()).resolves.toBe(1));
        it('not.toThrow', () => { expect(app.verify).not.toThrow(); });
        it('rejects', () => expect(Promise.resolve()).rejects.toThrow());
        it('custom matcher', () => expect(1).toBeLocked());
        it('snapshot', () => expect(1).toMatchInlineSnapshot('2'));
        it('counts', () => { expect.assertions(1); });`);
      const assertion = { failure: { kind: 'assertion', at: expect.any(Number) as unknown } };

      expect(await runEachTest(runner, command, project)).toMatchObject({
        resolves: { failure: { ...applicationError, line: 3 } },
        'not.toThrow': { failure: { kind: 'error', origin: 'application' } },
        rejects: assertion,
        'custom matcher': assertion,
        snapshot: assertion,
        counts: assertion,
      });
    });
  }

  it.each([
    ['passed', ''],
    ['failed', 'assert.ok(false);'],
  ])(
    'delays the cleanup of a %s test for longer than its timeout, even with fake timers',
    async (status, check) => {
      // The cleanup is delayed while the file `hold` exists. A timer in the test deletes that file,
      // so this also checks that the delay does not block the event loop.
      const project = createSuite(
        `const fs = require('fs'), realSetTimeout = setTimeout, now = Date.now;
      describe('lock', ${suiteOptions} () => {
        afterEach(() => ${logCall('cleanup')});
        it('is taken', () => {
          fs.writeFileSync('hold', '');
          realSetTimeout(() => {
            fs.appendFileSync('calls.log', now() + '\\n');
            fs.unlinkSync('hold');
          }, ${2 * timeoutMs});
          ${fakeTimers};
          ${check}
        });
      });`,
        { [holdFileVariable]: 'hold' },
      );
      const [test] = await runner.list([...command, ...(runnerCase.timeoutFlags ?? [])], project);

      const { result } = await runAlone(test!, project);

      expect(readLog(project)).toEqual([expect.stringMatching(/^\d+$/), 'cleanup']);
      const releasedAt = Number(readLog(project)[0]);
      expect(result).toMatchObject({ status, phases: [{ phase: 'clean-up' }] });
      expect(result.phases?.[0]?.at).toBeGreaterThanOrEqual(releasedAt);
      if (status === 'failed') expect(result.failure?.at).toBeLessThan(releasedAt);
    },
  );
});
