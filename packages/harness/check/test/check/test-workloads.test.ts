// Tests which histories a failed test saves, and where, on fakes of vitest's tests and of workloads.
// failed-tests.test.ts lets real tests fail.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { History } from '@corral/history-checker';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { RunnerTestCase } from 'vitest';
import { locateTestResults, seed } from '../../src/check/test-location.js';
import { openTestResults, toHeadline } from '../../src/check/test-results.js';
import { appendToError, findTestOf, trackWorkloads } from '../../src/check/test-workloads.js';
import { announceStart } from '../../src/workload/started-workloads.js';
import { readReports, removeResultsAfterAll } from '../support/test-results.js';

removeResultsAfterAll(import.meta.filename);

let testCount = 0;

class FakeTest {
  readonly name = `fake ${++testCount}`;
  readonly file = { filepath: import.meta.filename, tasks: [] };
  readonly result = { retryCount: 0, errors: [] as { message?: string }[] };
  readonly #hooks: (() => unknown)[] = [];
  readonly context = {
    onTestFinished: (hook: () => unknown) => this.#hooks.unshift(hook),
    onTestFailed: (hook: () => unknown) => this.#hooks.push(hook),
  };
  readonly task = this as unknown as RunnerTestCase;
  concurrent = false;

  /** Returns the cluster of a new attempt. */
  start(): object {
    const cluster = {};
    trackWorkloads(this.task).claim(cluster);
    onTestFinished(() => this.end());
    return cluster;
  }

  async end(...errors: { message?: string }[]): Promise<void> {
    this.result.errors.push(...errors);
    for (const hook of this.#hooks.splice(0)) await hook();
  }

  /** Returns the names of the workloads in the reports of the last error. */
  async fail(error: { message?: string } = {}): Promise<readonly (string | undefined)[]> {
    await this.end(error);
    return (await readReports(error.message)).map(({ history }) =>
      history.marks.map(({ text }) => text).join(),
    );
  }
}

function startWorkload(name: string, cluster: object) {
  const marks = [{ kind: 'note', at: 0, text: name }] as History['marks'][number][];
  const note = (text: string) =>
    new Promise(setImmediate).then(() => void marks.push({ kind: 'note', at: 0, text }));
  const history = { operations: [], marks };
  const workload = {
    history,
    settledHistory: history,
    isHalted: false,
    halt: () => note('halted'),
  };
  announceStart(workload, { cluster, catchUp: () => note('events') });
  onTestFinished(() => void (workload.isHalted = true));
  return workload;
}

describe('a failed test', () => {
  it('halts and saves the workloads of its own cluster, and of no other test', async () => {
    const [test, other, later] = [new FakeTest(), new FakeTest(), new FakeTest()];
    const [cluster, otherCluster] = [test.start(), other.start()];
    const { history } = startWorkload('own', cluster);
    startWorkload('other', otherCluster);
    later.start();

    expect(findTestOf(history, other.task)).toBe(test);
    expect(findTestOf({ operations: [], marks: [] }, other.task)).toBe(other);
    expect(await test.fail()).toEqual(['own,halted,events']);
    expect(await later.fail()).toEqual([]);
  });

  it.for([
    [{}, ['running,events', 'ending,halted,events']],
    [{ concurrent: true }, []],
    [{ file: { filepath: `${import.meta.filename}.other`, tasks: [] } }, []],
  ] as const)(
    'saves the running workloads of its file, unless it is concurrent (%#)',
    async ([overrides, expected]) => {
      const [, ending, ended] = ['running', 'ending', 'ended'].map((name) =>
        startWorkload(name, {}),
      );
      Object.assign(ended ?? {}, { isHalted: true });
      const test = Object.assign(new FakeTest(), overrides);
      test.start();
      Object.assign(ending ?? {}, { isHalted: true });

      expect(await test.fail()).toEqual(expected);
    },
  );

  it('saves each workload once, and none that the caller has saved', async () => {
    const test = new FakeTest();
    const cluster = test.start();
    const workloads = trackWorkloads(test.task);
    const fixtureError = new Error('violated');
    workloads.forget([startWorkload('saved', cluster)]);
    startWorkload('unsaved', cluster);

    await workloads.save();
    await workloads.save(fixtureError);
    const laterError = { message: 'later' };
    await test.end(laterError);

    expect(fixtureError.message).toMatch(
      /^violated\n {2}report .*\n {2}history .*\n {2}reproduce .*$/,
    );
    expect(await test.fail(fixtureError)).toEqual(['unsaved,halted,events']);
    expect(laterError.message).toBe('later');
  });

  it.for([
    ['only the matcher failed', [], /^lost\n.*\n.*\n.*\n {2}workload 2 of 2:\n.*report-2.*\n.*$/],
    [
      'another error followed',
      [{ message: 'other' }],
      /^other\n {2}workload 1 of 2:\n.*\n.*\n {2}workload 2 of 2:\n.*report-3.*\n.*\n.*reproduce.*$/,
    ],
  ] as const)("saves a failed matcher's history again unless %s", async ([, others, expected]) => {
    const test = new FakeTest();
    const cluster = test.start();
    const { history } = startWorkload('checked', cluster);
    startWorkload('unchecked', cluster);
    const results = openTestResults(test.task);

    await test.end(
      { message: `lost${results.save(history, { message: 'lost' })}${results.reproduceLine}` },
      ...others.map((error) => ({ ...error })),
    );

    expect(test.result.errors.at(-1)?.message).toMatch(expected);
  });

  it('ignores the errors of its earlier attempts', async () => {
    const test = new FakeTest();
    await test.end({ message: 'first attempt' });
    const { history } = startWorkload('retry', test.start());

    expect(trackWorkloads(test.task).errors).toEqual([]);
    expect(findTestOf(history, undefined)).toBe(test);
  });

  it('owns the workloads that it starts on a cluster of its own', ({ task }) => {
    expect(findTestOf(startWorkload('own', {}).history, undefined)).toBe(task);
  });

  it('recognizes the cluster of its fixture among concurrent tests', ({ task }) => {
    const [test, other, cluster] = [new FakeTest(), new FakeTest(), {}];
    Object.assign(test.context, { cluster, unsetFixture: undefined });
    test.start();
    other.start();

    Object.assign(task, { concurrent: true });
    const { history } = startWorkload('own', cluster);
    Object.assign(task, { concurrent: undefined });

    expect(trackWorkloads(test.task).hasFixture(undefined)).toBe(false);
    expect(findTestOf(history, undefined)).toBe(test);
  });

  it('replaces the report of a failure with the same key', () => {
    const results = openTestResults(new FakeTest().task);
    const save = (): string => results.save({ operations: [], marks: [] }, { message: '', key: 1 });

    expect(save()).toBe(save());
  });

  it('replaces the reports of earlier runs, but not those of earlier attempts', async () => {
    const test = new FakeTest();
    const { dir } = locateTestResults(import.meta.filename, test.task);
    const userFiles = [
      'notes.txt',
      'timeline.html.saved',
      'my-repro.sh',
      'kept/timeline.html',
      'report-3/notes.txt',
      'report-2.old/timeline.html',
      'old-report-2/timeline.html',
    ];
    const staleFiles = [
      'members.log',
      'report-2/timeline.html',
      'report-3/repro.sh',
      'attempt-12/v3-client/history.ndjson',
      'workload-1/events.ndjson',
      'events/timeline.html',
    ];
    for (const file of [...userFiles, ...staleFiles]) {
      mkdirSync(dirname(join(dir, file)), { recursive: true });
      writeFileSync(join(dir, file), '');
    }

    for (const name of ['first', 'second']) {
      startWorkload(name, test.start());
      await test.fail({ message: name });
      test.result.retryCount += 1;
    }

    expect(
      await readReports(test.result.errors.map(({ message }) => message).join('\n')),
    ).toMatchObject([
      { path: join(dir, 'timeline.html'), facts: { details: { seed, testFailure: 'first' } } },
      { path: join(dir, 'attempt-2/timeline.html'), facts: { details: { testFailure: 'second' } } },
    ]);
    expect(
      [...userFiles, ...staleFiles, 'attempt-12'].filter((file) => existsSync(join(dir, file))),
    ).toEqual(userFiles);
  });
});

it('a headline is the beginning of the first line, without colors', () => {
  expect(toHeadline('\n\u001b[31mred\u001b[0m\nmore')).toBe('red');
  expect(toHeadline(`a${'x'.repeat(500)}`)).toBe(`a${'x'.repeat(499)}`);
});

it('appendToError extends the message and the stack', () => {
  const errors = [{ message: 'bad', stack: 'Error: bad\n at x' }, {}];

  for (const error of errors) appendToError(error, ' $&');

  expect(errors).toEqual([
    { message: 'bad $&', stack: 'Error: bad $&\n at x' },
    { message: ' $&' },
  ]);
});
