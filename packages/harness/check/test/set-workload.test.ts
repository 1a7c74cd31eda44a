// Tests set workloads and their matchers against in-memory services with planted bugs.
import { readFileSync } from 'node:fs';
import type { History } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import { describe, it, onTestFinished } from 'vitest';
import { readResults } from '../src/report/results-dir.js';
import { evaluateHistory } from '../src/report/report.js';
import { locateTestResults } from '../src/check/test-location.js';
import { expect } from '../src/check/vitest.js';
import { IdSequence } from '../src/workload/id-sequence.js';
import type { SetWorkloadOptions } from '../src/workload/service-options.js';
import { SetWorkload } from '../src/workload/set-workload.js';
import { removeResultsAfterAll } from './support/test-results.js';

removeResultsAfterAll(import.meta.filename);

const hang = (): Promise<never> => new Promise(() => undefined);

/** Creates a workload whose service stores IDs in `rows`, except where `overrides` replace it. */
function createLoad(
  rows: number[],
  overrides: Partial<SetWorkloadOptions> = {},
  ids = new IdSequence(),
): SetWorkload {
  const add = (id: number): Promise<unknown> => Promise.resolve(rows.push(id));
  const load = new SetWorkload({ add, read: () => Promise.resolve(rows), ...overrides }, { ids });
  onTestFinished(() => load.halt());
  return load;
}

async function run(load: SetWorkload): Promise<History> {
  await load.start();
  await load.progress(10);
  return load.stop();
}

function runWithRead(read: (rows: readonly number[]) => unknown): Promise<History> {
  const rows: number[] = [];
  return run(createLoad(rows, { read: () => Promise.resolve(read(rows) as number[]) }));
}

function expectFailureWithAndWithoutNot(history: History, message: RegExp): void {
  expect(() => expect(history).toHaveLostNoAcknowledgedWrite()).toThrow(message);
  expect(() => expect(history).not.toHaveLostNoAcknowledgedWrite()).toThrow(message);
}

describe('the matchers on a set history', () => {
  it.for([Number, String, BigInt])(
    'pass a correct service whose IDs are of type $name',
    async (convert) => {
      const history = await runWithRead(
        (rows) => new Set([...rows.map((id) => convert(id)), '\r']),
      );

      expect(history).toHaveLostNoAcknowledgedWrite();
      expect(history).toHaveWriteGapBelow('1m');
      expect(() => expect(history).not.toHaveLostNoAcknowledgedWrite()).toThrow('returned every');
    },
  );

  it('relate lost writes to the faults, in the message and the saved results', async ({ task }) => {
    const recorded = await runWithRead((rows) => rows.slice(3));
    const history: History = {
      ...recorded,
      operations: recorded.operations.map((add, i) => ({
        ...add,
        invokedAt: i * 1_000,
        returnedAt: i * 1_000,
      })),
      marks: [{ kind: 'fault', at: 500, until: 5_000, text: 'kill <w1>' }],
    };

    expect(history).not.toHaveLostNoAcknowledgedWrite();
    expect(() => expect(history).toHaveLostNoAcknowledgedWrite()).toThrow(
      /^.* 3 of \d+ acknowledged writes were lost, written from 0.50 s before "kill <w1>" to 1.50 s into "kill <w1>"/,
    );
    const { dir } = locateTestResults(task.file.filepath, task);
    const page = readFileSync(`${dir}/timeline.html`, 'utf8').split('<main>')[1];
    expect(page).toMatch(/band fault[^]*>lost</);
    expect(page).not.toMatch(/key|etcd|member|lineariz|<w1>/i);
    expect(evaluateHistory((await readResults(dir)).history).lost).toHaveLength(3);
  });

  it('count an empty read as the loss of all writes', async () => {
    expect(await runWithRead(() => [])).not.toHaveLostNoAcknowledgedWrite();
  });

  it.for<[string, (rows: readonly number[]) => unknown, RegExp]>([
    ['a duplicated ID', (rows) => [...rows, `${rows[0]}`], /1 ID was added once but read more/],
    ['an invented ID', (rows) => [...rows, 7], /never added \(7\).*earlier test/],
    ['a read of other data', () => ['LOADING'], /none of the \d+ acknowledged IDs.*"LOADING"/],
  ])('fail on %s, which is no proof of a loss', async ([, read, message]) => {
    expectFailureWithAndWithoutNot(await runWithRead(read), message);
  });

  it('fail without an acknowledged write', async () => {
    const load = createLoad([], { add: () => Promise.reject(new Error('read-only')) });

    await expect(load.start(20)).rejects.toThrow(/only 0 of 1 .*last error: read-only/);
    expectFailureWithAndWithoutNot(await load.stop(), /no write was acknowledged/);
  });

  it('fail without a final read', async () => {
    const load = createLoad([], { read: () => Promise.reject(new Error('recovering')) });
    await load.start();

    await expect(load.stop(20)).rejects.toThrow('within 20 ms; last error: recovering');
    expectFailureWithAndWithoutNot(load.history, /no final read/);
    expect(() => expect(load.history).toHaveWriteGapBelow('1m')).toThrow('no final read');
    expect(() => expect(load.history).not.toHaveWriteGapBelow(0)).toThrow('no final read');
  });

  it('say that they cannot check linearizability', async () => {
    const history = await run(createLoad([]));

    expect(() => expect(history).toBeLinearizable()).toThrow('cannot tell');
    expect(() => expect(history).not.toBeLinearizable()).toThrow('cannot tell');
  });

  it('cannot judge the write gap of an outage that has not ended', async () => {
    const recorded = await run(createLoad([]));
    const withFault = (at: number): History => ({
      ...recorded,
      marks: [{ kind: 'fault', at, text: 'kill w1' }],
    });

    expect(withFault(0)).toHaveWriteGapBelow('1m');
    expect(() => expect(withFault(systemClock.now())).toHaveWriteGapBelow('1m')).toThrow(
      'before writes resumed',
    );
  });

  it('count adds that hang at the end as a write gap', async () => {
    let calls = 0;
    const add = (): Promise<void> => (calls++ === 0 ? Promise.resolve() : hang());
    const load = createLoad([], { add, clients: 1, timeoutMs: 60 });
    await load.start();
    await expect
      .poll(() => load.counts.unknown, { interval: 1, timeout: 5_000 })
      .toBeGreaterThan(0);

    expect(await load.stop()).not.toHaveWriteGapBelow(50);
  });
});

describe('a set workload', () => {
  it('treats adds that throw, hang or settle late as indeterminate', async () => {
    const rows: number[] = [];
    const add: SetWorkloadOptions['add'] = (id, { signal }) => {
      if (id % 2 === 0 || id % 5 === 0) rows.push(id);
      if (id % 5 === 1) throw new Error('thrown synchronously');
      return new Promise((resolve, reject) => {
        if (id % 5 === 0) resolve(id);
        if (id % 5 === 2) signal.addEventListener('abort', resolve);
        if (id % 5 === 3) signal.addEventListener('abort', reject);
      });
    };
    const load = createLoad(rows, { add, timeoutMs: 5 });

    expect(await run(load)).toHaveLostNoAcknowledgedWrite();
    expect(load.failures.toSorted()).toEqual(['no response within 5 ms', 'thrown synchronously']);
  });

  it.for([
    ['HTTP status 503', new Response(null, { status: 503 })],
    ['exit code 1: refused', { code: 1, stdout: '', stderr: 'refused\n' }],
  ] as const)('takes %s for an error', async ([message, result]) => {
    const load = createLoad([], { add: () => Promise.resolve(result) });

    await expect(load.start(20)).rejects.toThrow(message);
  });

  it('keeps a rare error among frequent ones, with its cause and code', async () => {
    const cause = Object.assign(new Error('disk full'), { code: 'ENOSPC' });
    const errors = [new Error('insert failed', { cause })];
    const add = (id: number): Promise<void> =>
      Promise.reject(errors.pop() ?? new Error(`${id} rejected`));
    const load = createLoad([], { add, clients: 200 });

    await expect(load.start(1)).rejects.toThrow('rejected');
    expect(load.failures).toEqual(['insert failed: disk full (ENOSPC)', expect.any(String)]);
  });

  it('retries a final read that fails, hangs or takes longer than an add may', async () => {
    const rows: number[] = [];
    const outages = [hang, () => Promise.reject(new Error('recovering'))];
    const read = (): Promise<number[]> =>
      outages.pop()?.() ?? systemClock.sleep(30).then(() => rows);

    expect(await run(createLoad(rows, { read, timeoutMs: 5 }))).toHaveLostNoAcknowledgedWrite();
  });

  it('shares a table with another workload of the same cluster', async () => {
    const rows: number[] = [];
    const ids = new IdSequence();
    const add = (): Promise<void> => Promise.resolve();
    const loads = [{}, {}, { add }].map((overrides) => createLoad(rows, overrides, ids));

    const verdicts = (await Promise.all(loads.map(run))).map(
      (history) => evaluateHistory(history).verdict,
    );
    expect(verdicts).toEqual(['passed', 'passed', 'violation']);
  });

  it('ends its waits and aborts its final read when it is halted', async () => {
    const signals: AbortSignal[] = [];
    const load = createLoad([], {
      read: ({ signal }) => {
        signals.push(signal);
        return hang();
      },
    });
    await load.start();
    const waits = Promise.all([load.progress(1e9).catch(String), load.stop().catch(String)]);
    await expect.poll(() => signals).toHaveLength(1);
    await load.halt();

    expect(await waits).toEqual([
      expect.stringContaining('halted'),
      expect.stringContaining('halted'),
    ]);
    await expect.poll(() => signals[0]?.aborted).toBe(true);
  });

  it.for<[object, string]>([
    [{ read: undefined }, 'read must be a function'],
    [{ clients: 0 }, 'clients must be an integer'],
    [{ timeoutMs: '3s' }, "timeoutMs must be a positive number, not '3s'"],
    [{ readTimeoutMs: 0 }, 'readTimeoutMs must be a positive number'],
    [{ keys: 5 }, "not 'keys'"],
  ])('rejects the options %o', ([options, message]) => {
    expect(() => createLoad([], options)).toThrow(message);
  });

  it('rejects a read that returns text or rows instead of IDs', async () => {
    await expect(runWithRead(() => '1\n2')).rejects.toThrow('read must return an array');
    await expect(runWithRead(() => [{ id: 1 }])).rejects.toThrow('not { id: 1 }');
  });
});
