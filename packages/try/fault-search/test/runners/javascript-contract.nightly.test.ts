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
  exports.decode = () => Buffer.from(undefined);
  exports.call = async () => missing();
  exports.verify = () => { throw Object.assign(new Error('expired'), { name: 'SamlAssertionError' }); };`;
const helpers = `exports.waitFor = async () => { throw new Error('no event'); };`;
const imports = `const assert = require('assert'), app = require('./app.js');`;
const applicationError = {
  kind: 'error',
  origin: 'application',
  message: expect.stringContaining('no leader') as unknown,
};

describe.each(runnerCases)('the runner for $runner.name', (runnerCase) => {
  const { runner, command, fakeTimers, prelude = '', suiteOptions = '' } = runnerCase;
  const createSuite = (code: string, env?: RunnerContext['env']): RunnerContext =>
    createProject(
      {
        'app.js': application,
        'test/helpers.js': helpers,
        'a.test.js': `${prelude}${imports}${code}`,
      },
      env,
    );

  // Each case costs a start of the runner, and so does each listing.
  it('tells failed assertions from thrown errors, and reports whether the test or the application threw', async () => {
    const project = createSuite(`
      it('logs a message and then fails an assertion', () => { console.error('lease lost'); assert.ok(false, 'no lock'); });
      it('passes an application error to assert.ifError', async () => assert.ifError(await app.put().catch((error) => error)));
      it('wraps an application error in its own error', () => app.put().catch((cause) => { throw new Error('put', { cause }); }));
      it('gets an application error whose name ends in AssertionError', () => app.verify());
      it('rejects with a ReferenceError from the application', () => app.call());
      it('reads a property of undefined in the test code', () => app.get().value);
      it('calls a test helper that throws', () => require('./test/helpers.js').waitFor());
      it('passes an invalid argument to a built-in module', () => Buffer.from(undefined));
      it('calls application code that misuses a built-in module', () => app.decode());`);
    const error = (origin: string, message: RegExp): object => ({
      failure: { kind: 'error', origin, message: expect.stringMatching(message) as unknown },
    });
    const typeError = /^TypeError: (?!TypeError)/;

    const results = await runEachTest(runner, command, project);

    expect(results['logs a message and then fails an assertion']?.failure).toEqual({
      kind: 'assertion',
      message: 'no lock',
      file: 'a.test.js',
      line: 2,
      at: expect.any(Number) as unknown,
    });
    expect(results).toMatchObject({
      'passes an application error to assert.ifError': {
        failure: { ...applicationError, line: 3 },
      },
      'wraps an application error in its own error': { failure: applicationError },
      'gets an application error whose name ends in AssertionError': error(
        'application',
        /expired/,
      ),
      'rejects with a ReferenceError from the application': error(
        'application',
        /^ReferenceError: missing/,
      ),
      'reads a property of undefined in the test code': error('test', typeError),
      'calls a test helper that throws': error('test', /no event/),
      'passes an invalid argument to a built-in module': error('test', typeError),
      'calls application code that misuses a built-in module': error('application', typeError),
    });
  });

  if (runner === jest || runner === vitest) {
    it('classifies each kind of failed `expect` as an assertion or as an application error', async () => {
      const project = createSuite(`
        expect.extend({ toBeLocked: () => ({ pass: false, message: () => 'not locked' }) });
        it('expects a failing application call to resolve', () => expect(app.put()).resolves.toBe(1));
        it('expects a throwing application call not to throw', () => { expect(app.verify).not.toThrow(); });
        it('expects a resolved promise to reject', () => expect(Promise.resolve()).rejects.toThrow());
        it('fails a custom matcher', () => expect(1).toBeLocked());
        it('does not match its inline snapshot', () => expect(1).toMatchInlineSnapshot('2'));
        it('makes fewer assertions than it announced', () => { expect.assertions(1); });`);
      const assertion = { failure: { kind: 'assertion', at: expect.any(Number) as unknown } };

      expect(await runEachTest(runner, command, project)).toMatchObject({
        'expects a failing application call to resolve': {
          failure: { ...applicationError, line: 3 },
        },
        'expects a throwing application call not to throw': {
          failure: { kind: 'error', origin: 'application' },
        },
        'expects a resolved promise to reject': assertion,
        'fails a custom matcher': assertion,
        'does not match its inline snapshot': assertion,
        'makes fewer assertions than it announced': assertion,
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
