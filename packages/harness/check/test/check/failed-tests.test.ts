// Lets tests with workloads fail on purpose, and checks what they saved. In each group, the last
// test examines the failures of the tests before it.
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { History, TimelineEvent } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import { afterAll, aroundEach, beforeAll, describe, it } from 'vitest';
import type { RunnerTestCase } from 'vitest';
import { locateTestResults, seed } from '../../src/check/test-location.js';
import { trackWorkloads } from '../../src/check/test-workloads.js';
import { evaluateHistory } from '../../src/report/report.js';
import { expect, test } from '../../src/check/vitest.js';
import { IdSequence } from '../../src/workload/id-sequence.js';
import type { SetWorkloadOptions } from '../../src/workload/service-options.js';
import { SetWorkload } from '../../src/workload/set-workload.js';
import { Workload } from '../../src/workload/workload.js';
import { FakeStore } from '../support/fake-store.js';
import { readReports, removeResultsAfterAll } from '../support/test-results.js';

type Environment = Partial<ConstructorParameters<typeof SetWorkload>[1]>;

const loads: SetWorkload[] = [];
/** The error messages of each failed test, by its title. */
const messages = new Map<string, readonly string[]>();
const hang = (): Promise<never> => new Promise(() => undefined);
const reject = (): Promise<never> => Promise.reject(new Error('gone'));

removeResultsAfterAll(import.meta.filename);

// vitest later discards the errors of an expected failure.
aroundEach(async (runTest, { task }) => {
  await runTest();
  messages.set(task.name, task.result?.errors?.map(({ message }) => message) ?? []);
});

async function haltLoads(): Promise<void> {
  await Promise.all(loads.splice(0).map((load) => load.halt()));
}

function createLoad(
  options: Partial<SetWorkloadOptions> = {},
  environment: Environment = {},
): SetWorkload {
  const rows: number[] = [];
  const load = new SetWorkload(
    { add: (id) => Promise.resolve(rows.push(id)), read: () => Promise.resolve(rows), ...options },
    { ids: new IdSequence(), ...environment },
  );
  loads.push(load);
  return load;
}

async function startLoad(...args: Parameters<typeof createLoad>): Promise<SetWorkload> {
  const load = createLoad(...args);
  await load.start();
  return load;
}

function recordLoss(environment?: Environment): Promise<History> {
  return startLoad({ read: () => Promise.resolve([]) }, environment).then((load) => load.stop());
}

function withNote(text: string): Environment {
  return { marks: () => [{ kind: 'note', at: systemClock.now(), text }] };
}

async function listNotes(message: string | undefined): Promise<readonly (string | undefined)[]> {
  return (await readReports(message)).map(({ history }) => history.marks[0]?.text);
}

function findDir(task: RunnerTestCase): string {
  return locateTestResults(task.file.filepath, task).dir;
}

describe('a test without a failed matcher', () => {
  aroundEach((runTest) => runTest().finally(haltLoads));

  test.fails('start', () => createLoad({ add: reject }).start(1));

  test.fails('progress', async () => (await startLoad()).progress(1e9, 1));

  test.fails('stop', async () => (await startLoad({ read: reject })).stop(1));

  test.fails('timeout', { timeout: 20 }, () => createLoad({ add: hang, timeoutMs: 300 }).start());

  it.fails("vitest's own test function", async () => {
    await startLoad();
    throw new Error('\u001b[31munrelated\u001b[0m\nsecond line');
  });

  test
    .extend('load', () => startLoad())
    .fails('fixture', ({ load }) => expect(load.isHalted).toBe(true));

  test
    .extend('load', async ({ task: _task }, { onCleanup }) => {
      const load = await startLoad({ read: reject });
      onCleanup(() => load.stop(1).then(() => undefined));
      return load;
    })
    .fails('cleanup', ({ load }) => expect(load.isHalted).toBe(false));

  it.for([
    ['start', /^only 0 of 1 /],
    ['progress', /^only \d+ of 1000000000 /],
    ['stop', /^the final read did not succeed/],
    ['timeout', /^Test timed out in 20ms\.$/],
    ["vitest's own test function", /^unrelated$/],
    ['fixture', /^expected false to be true/],
    ['cleanup', /^the final read did not succeed/],
  ] as const)('saves an undecided history after a failure in: %s', async ([title, headline]) => {
    const [message = ''] = messages.get(title) ?? [];
    const [report, ...others] = await readReports(message);

    expect(others).toEqual([]);
    expect(report?.facts.details).toMatchObject({
      seed,
      testFailure: expect.stringMatching(headline) as string,
    });
    expect(report?.history.operations[0]).toMatchObject({ invokedAt: 0 });
    expect(report && evaluateHistory(report.history).verdict).toBe('undecided');
    expect(report?.page).toMatch(/The test failed: [^]*Undecided/);
    expect(message.split('\n').slice(-3)).toEqual([
      `  report     ${report?.path}`,
      `  history    ${join(dirname(report?.path ?? ''), 'history.ndjson')}`,
      `  reproduce  ${String(report?.facts.details.repeat)}`,
    ]);
    expect(message).not.toContain('workload 1');
  });
});

describe('a test with several workloads', () => {
  aroundEach((runTest) => runTest().finally(haltLoads));

  test.fails('etcd and a service', async () => {
    const { url } = await FakeStore.start();
    const etcdLoad = new Workload({}, { stores: () => Promise.resolve([{ name: 'n1', url }]) });
    await etcdLoad.start();
    await etcdLoad.halt();
    await (await startLoad()).stop();
    throw new Error('unrelated');
  });

  test.fails('one matcher', async () => {
    await startLoad({}, withNote('unchecked'));
    expect(await recordLoss(withNote('checked'))).toHaveLostNoAcknowledgedWrite();
  });

  test.fails('a matcher and another error', async () => {
    expect.soft(await recordLoss()).toHaveLostNoAcknowledgedWrite();
    throw new Error('unrelated');
  });

  it('saves each history', async () => {
    const [message] = messages.get('etcd and a service') ?? [];
    const reports = await readReports(message);

    expect(reports.map(({ history }) => history.set !== undefined)).toEqual([false, true]);
    expect(message).toMatch(
      /^unrelated\n {2}workload 1 of 2:\n.*\n.*\n {2}workload 2 of 2:\n.*report-2/,
    );
  });

  it('adds the histories that the failed matcher did not save', async () => {
    const [message] = messages.get('one matcher') ?? [];

    expect(await listNotes(message)).toEqual(['checked', 'unchecked']);
    expect(message?.match(/reproduce/g)).toHaveLength(1);
  });

  it('links each error to a report of that error', async () => {
    const reports = await Promise.all(
      (messages.get('a matcher and another error') ?? []).map(readReports),
    );

    expect(reports).toMatchObject([
      [
        {
          facts: {
            details: { testFailure: expect.stringContaining('free of lost writes') as string },
          },
        },
      ],
      [{ facts: { details: { testFailure: 'unrelated' } } }],
    ]);
  });
});

describe('a workload that was never stopped', () => {
  afterAll(haltLoads);
  const events: TimelineEvent[] = [];
  const catchUp = (): Promise<void> => {
    events.push({ kind: 'note', at: systemClock.now(), text: 'late' });
    return Promise.resolve();
  };
  let claimed: SetWorkload;
  let shared: SetWorkload;
  beforeAll(async () => {
    shared = await startLoad({}, withNote('shared'));
    await (await startLoad({}, withNote('ended'))).halt();
  });

  test('passes with a claimed cluster', async ({ task }) => {
    const cluster = {};
    trackWorkloads(task).claim(cluster);

    expect(await startLoad({}, { cluster, ...withNote('left running') })).toMatchObject({
      isHalted: false,
    });
  });

  test.fails('claimed', async ({ task }) => {
    trackWorkloads(task).claim(events);
    claimed = await startLoad({}, { cluster: events, marks: () => events, catchUp });
    throw new Error('unrelated');
  });

  it('is saved with its latest events if it belongs to the test or to all tests', async () => {
    expect(await listNotes(messages.get('claimed')?.[0])).toEqual(['shared', 'late']);
  });

  it('is halted unless later tests may need it', () => {
    expect([claimed.isHalted, shared.isHalted]).toEqual([true, false]);
  });
});

describe('concurrent tests', () => {
  afterAll(haltLoads);
  const titles = ['claims its cluster', 'has a cluster fixture', 'fails a matcher'] as const;
  const running = new Set<string>();
  /** Waits until all of the tests have reached the step. */
  const meet = async (title: string, step: number): Promise<void> => {
    running.add(`${step} ${title}`);
    while (running.size < step * titles.length) await new Promise(setImmediate);
  };
  const concurrent = test.extend('own', () => ({})).concurrent;

  concurrent.fails(titles[0], async ({ task }) => {
    trackWorkloads(task).claim(running);
    await meet(task.name, 1);
    await startLoad({}, { cluster: running, ...withNote(task.name) });
    await meet(task.name, 2);
    throw new Error('unrelated');
  });

  concurrent.fails(titles[2], async ({ task, own }) => {
    await meet(task.name, 1);
    const history = await recordLoss({ cluster: own, ...withNote(task.name) });
    await meet(task.name, 2);
    expect(history).toHaveLostNoAcknowledgedWrite();
  });

  concurrent.fails(titles[1], async ({ task, own }) => {
    await meet(task.name, 1);
    await startLoad({}, { cluster: own, ...withNote(task.name) });
    await startLoad({}, withNote('of no known test'));
    await meet(task.name, 2);
    throw new Error('unrelated');
  });

  it.for(titles)('save only the history of a test that %s, in its directory', async (title) => {
    const [message] = messages.get(title) ?? [];

    expect(await listNotes(message)).toEqual([title]);
    expect(message).toContain(`${title.replaceAll(' ', '-')}/timeline.html`);
    expect(message).toContain(`${title}$'`);
  });
});

describe('the directory of a failed test', () => {
  aroundEach((runTest) => runTest().finally(haltLoads));

  let dir = '';

  test.fails('stale', ({ task }) => {
    dir = findDir(task);
    mkdirSync(dir, { recursive: true });
    writeFileSync(join(dir, 'timeline.html'), '');
    throw new Error('no workload');
  });

  // vitest does not retry an expected failure, so this test passes in its last attempt.
  test('retried', { retry: 2 }, async ({ task }) => {
    if (task.result?.retryCount === 2) return;
    await (await startLoad({}, withNote(`retry ${task.result?.retryCount}`))).halt();
    throw new Error('unrelated');
  });

  test.fails('blocked', async ({ task }) => {
    writeFileSync(findDir(task), '');
    expect(await recordLoss()).toHaveLostNoAcknowledgedWrite();
  });

  it('loses the report of an earlier run, even if it has no workload', () => {
    expect(readdirSync(dir)).toEqual([]);
    expect(messages.get('stale')).toEqual(['no workload']);
  });

  it('has a report for each attempt', async () => {
    const attempts = messages.get('retried') ?? [];

    expect(await Promise.all(attempts.map(listNotes))).toEqual([['retry 0'], ['retry 1']]);
    expect(attempts[1]).toContain('retried/attempt-2/timeline.html');
  });

  it('does not hide the failure if it cannot be created', () => {
    expect(messages.get('blocked')?.[0]).toMatch(
      /were lost.*\n {2}cannot save the history in \S+blocked: /,
    );
  });
});
