// Tests that a runner behind a package script keeps the features that it has when it is started directly.
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createPackageScriptRunner } from '../../src/runners/javascript/package-scripts.js';
import type { Runner, RunnerContext, Test } from '../../src/runners/runner.js';
import type { TestBatch, TestResult } from '../../src/runners/runner.js';
import { createRunnerContext } from './runner-context.js';

const exit = { code: 0, lines: [] };
const invocation = { words: ['suite.test'] };
const result: TestResult = {
  status: 'failed',
  failure: { kind: 'assertion', message: 'wrong', file: 'a_test.go' },
};

function createTest(id: string, fields: Partial<Test> = {}): Test {
  return { id, group: '', start: () => ({ invocation, read: () => result }), ...fields };
}

async function listThroughScript(list: Runner['list'], overrides: Partial<RunnerContext> = {}) {
  const context = createRunnerContext({
    'package.json': JSON.stringify({ scripts: { test: 'cd operator && MODE=ci ./suite' } }),
    'operator/suite': '',
  });
  const runner = createPackageScriptRunner([
    { name: 'suite', recognizes: ([program]) => program === './suite', list },
  ]);
  const tests = await runner.list(['yarn', 'test'], { ...context, ...overrides });
  return { tests, scriptSettings: { cwd: join(context.cwd, 'operator'), env: { MODE: 'ci' } } };
}

it('passes the settings of the search to the runner', async () => {
  const settings = { isOperatorSuite: true, wantsBatches: true, warn: () => undefined };
  const contexts: RunnerContext[] = [];

  await listThroughScript((_command, context) => {
    contexts.push(context);
    return Promise.resolve([]);
  }, settings);

  expect(contexts).toMatchObject([settings]);
});

it('keeps an optional build step optional', async () => {
  const compileOptions: unknown[] = [];

  await listThroughScript(
    (_command, context) => context.compile(invocation, { isOptional: true }).then(() => []),
    {
      compile(_invocation, options) {
        compileOptions.push(options);
        return Promise.resolve(exit);
      },
    },
  );

  expect(compileOptions).toEqual([{ isOptional: true }]);
});

it("runs a shared parent and batch in the script's directory and environment", async () => {
  const calls: unknown[] = [];
  const batch: TestBatch = {
    start(members) {
      calls.push(members);
      return Promise.resolve({
        invocation,
        inspector: undefined,
        waitUntilReady: () => Promise.resolve(),
        startTest: (test) => void calls.push(test),
        read: () => result,
        readLog: () => '',
        finish: () => void calls.push('finish'),
        close: () => void calls.push('close'),
      });
    },
  };
  const shared = { batch, parent: createTest('container'), sequence: Symbol('Ordered') };
  const originals = [createTest('a', shared), createTest('b', shared)];

  const { tests, scriptSettings } = await listThroughScript(() => Promise.resolve(originals));
  const [first, second] = tests as [Test, Test];
  const worker = await first.batch?.start(tests);
  worker?.startTest(second);
  worker?.finish();
  worker?.close();

  expect(worker?.invocation).toMatchObject(scriptSettings);
  expect(worker?.read(second, exit).failure?.file).toBe('operator/a_test.go');
  expect(calls).toEqual([originals, originals[1], 'finish', 'close']);
  expect(first.parent?.start().invocation).toMatchObject(scriptSettings);
  expect(second.parent).toBe(first.parent);
  expect(second.batch).toBe(first.batch);
  expect(second.sequence).toBe(shared.sequence);
});
