// Tests the register workload, and the parts of the set workload that know the service's nodes.
import { systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { evaluateHistory, explainFailure } from '../../src/report/report.js';
import { IdSequence } from '../../src/workload/id-sequence.js';
import { RegisterWorkload } from '../../src/workload/register-workload.js';
import { NoEffectError } from '../../src/workload/service-calls.js';
import type {
  RegisterWorkloadOptions,
  SetWorkloadOptions,
} from '../../src/workload/service-options.js';
import type { ServiceWorkload } from '../../src/workload/service-workload.js';
import { SetWorkload } from '../../src/workload/set-workload.js';
import { installFakeClock } from '../support/fake-clock.js';

const nodes = ['w1', 'w2', 'w3'];

function run(load: ServiceWorkload, writes: number, beforeFinalRead?: () => void) {
  const steps = async () => {
    await load.start();
    await load.progress(writes);
    await load.halt();
    beforeFinalRead?.();
    const history = await load.stop();
    return { ...evaluateHistory(history), history };
  };
  return installFakeClock().settle(steps());
}

describe('a register workload', () => {
  type Values = Map<string, number>;

  function runRegisters(
    override: (values: Values) => object = () => ({}),
    beforeFinalRead?: (values: Values) => void,
  ) {
    const values: Values = new Map();
    const options: RegisterWorkloadOptions = {
      nodes,
      seed: 1,
      read: (key) => Promise.resolve(values.get(key) ?? null),
      write: (key, value) => Promise.resolve(values.set(key, value)),
      compareAndSwap: (key, expected, value) =>
        Promise.resolve(values.get(key) === expected && values.set(key, value).has(key)),
      ...override(values),
    };
    return run(new RegisterWorkload(options, { ids: new IdSequence() }), 120, () =>
      beforeFinalRead?.(values),
    );
  }

  it('passes a correct service, with every action and node, and more than one key', async () => {
    const {
      verdict,
      history: { operations },
    } = await runRegisters();

    expect(verdict).toBe('passed');
    expect(new Set(operations.map(({ node, action }) => `${node} ${action.kind}`)).size).toBe(9);
    expect(new Set(operations.map(({ key }) => key)).size).toBe(2);
  });

  it('passes a service that applies a write after the call has failed', async () => {
    const { verdict, unknown } = await runRegisters((values): Partial<RegisterWorkloadOptions> => ({
      write(key, value, { node }) {
        if (node !== 'w2') return Promise.resolve(values.set(key, value));
        systemClock.setTimer(3, () => void values.set(key, value));
        return Promise.reject(new Error('reset'));
      },
    }));

    expect(unknown).toBeGreaterThan(0);
    expect(verdict).toBe('passed');
  });

  it.for<[string, (values: Values) => Partial<RegisterWorkloadOptions>]>([
    [
      'stale reads on one node',
      (values) => ({
        read: (key, { node }) => Promise.resolve(node === 'w3' ? null : (values.get(key) ?? null)),
      }),
    ],
    [
      'a swap that is acknowledged but not applied',
      () => ({ compareAndSwap: () => Promise.resolve(true) }),
    ],
  ])('finds %s', async ([, override]) => {
    expect((await runRegisters(override)).linearizable.kind).toBe('violation');
  });

  it('does not take an HTTP error for an acknowledgment', async () => {
    const { verdict } = await runRegisters((values): Partial<RegisterWorkloadOptions> => ({
      write: (key, value, { node }) =>
        Promise.resolve(node === 'w2' ? { ok: false, status: 503 } : values.set(key, value)),
    }));

    expect(verdict).toBe('passed');
  });

  it('finds the loss of a key that the clients no longer use', async () => {
    const { lost } = await runRegisters(
      undefined,
      (values) => void values.delete([...values.keys()][0] ?? ''),
    );

    expect(lost.length).toBeGreaterThanOrEqual(100);
  });

  it.for<[string, unknown]>([
    ['read', undefined],
    ['read', 'ERR'],
    ['read', ''],
    ['compareAndSwap', 0],
  ])('gives an error instead of a verdict if %s returns %o', async ([name, value]) => {
    await expect(runRegisters(() => ({ [name]: () => Promise.resolve(value) }))).rejects.toThrow(
      /must return/,
    );
  });
});

describe('a set workload with nodes', () => {
  function runSet(override: (ids: number[]) => Partial<SetWorkloadOptions>) {
    const ids: number[] = [];
    const calls = {
      add: (id: number) => Promise.resolve(ids.push(id)),
      read: () => Promise.resolve(ids),
    };
    return run(
      new SetWorkload({ nodes, ...calls, ...override(ids) }, { ids: new IdSequence() }),
      30,
    );
  }
  const runWithCopy = (readOnW2: (ids: number[]) => number[]) =>
    runSet((ids) => ({
      readCopy: ({ node }) => Promise.resolve(node === 'w2' ? readOnW2(ids) : ids),
    }));

  it('gives every node a client, and keeps to its rate', async () => {
    const { operations } = (await runSet(() => ({ clients: 1, rate: 30 }))).history;

    expect(operations.slice(0, 4).map(({ node, invokedAt }) => `${node} ${invokedAt}`)).toEqual([
      'w1 0',
      'w2 0',
      'w3 0',
      'w1 100',
    ]);
  });

  it('passes a copy that catches up', async () => {
    expect(
      (await runWithCopy((ids) => ids.slice(systemClock.now() < 59_000 ? 1 : 0))).verdict,
    ).toBe('passed');
  });

  it.for<[string, (ids: number[]) => number[], string]>([
    ['lacks an ID', (ids) => ids.slice(1), 'violation'],
    ['has an ID twice', (ids) => [...ids, ...ids.slice(0, 1)], 'violation'],
    ['cannot be read', () => expect.unreachable(), 'undecided'],
  ])('names a copy that %s', async ([, readOnW2, verdict]) => {
    const result = await runWithCopy(readOnW2);

    expect(result).toMatchObject({ verdict, lost: [] });
    expect(explainFailure(result)?.match(/w\d/g)).toEqual(['w2']);
  });

  it.for([
    [2_500, 0],
    [Infinity, 1],
  ] as const)('if a read lacks an ID for %d ms, counts %i as lost', async ([staleMs, count]) => {
    const { lost } = await runSet((ids) => ({
      read: () => Promise.resolve(ids.slice(systemClock.now() < staleMs ? 1 : 0)),
    }));

    expect(lost).toHaveLength(count);
  });

  it.for([
    [20_000, 'violation'],
    [1_000, 'undecided'],
  ] as const)(
    'if reads lack IDs for %d ms and the service then dies, the verdict is %s',
    async ([upMs, verdict]) => {
      const load = new SetWorkload(
        {
          nodes,
          add: () => Promise.resolve(),
          read: () =>
            systemClock.now() < upMs ? Promise.resolve([]) : Promise.reject(new Error('down')),
          readCopy: () => Promise.reject(new Error('down')),
        },
        { ids: new IdSequence() },
      );

      await expect(run(load, 1)).rejects.toThrow('the final read did not succeed');

      expect(evaluateHistory(load.history).verdict).toBe(verdict);
    },
  );

  it('adds up the reads that drain a queue', async () => {
    const { verdict } = await runSet((ids) => ({ read: () => Promise.resolve(ids.splice(0, 2)) }));

    expect(verdict).toBe('passed');
  });

  it('adds up the reads of a queue that delivers most IDs of its first read again', async () => {
    const firstReads = [(ids: number[]) => [...ids.splice(0, 2), ...ids.slice(0, 12)]];
    const { verdict, acknowledged } = await runSet((ids) => ({
      read: () => Promise.resolve(firstReads.pop()?.(ids) ?? ids.splice(0)),
    }));

    expect(acknowledged).toBeGreaterThan(14);
    expect(verdict).toBe('passed');
  });

  it('keeps reading past the time limit while a queue hands out its backlog', async () => {
    const { verdict } = await runSet((ids) => ({
      timeoutMs: 10_000,
      // The newest ID comes first, so the marker does not wait for the backlog.
      read: () => systemClock.sleep(5_000).then(() => ids.splice(-1)),
    }));

    expect(verdict).toBe('passed');
  });

  it('does not pass a set that loses everything, and then stores nothing', async () => {
    const result = runSet((ids) => {
      let isWiped = false;
      return {
        read: () => Promise.resolve(isWiped ? [] : ids),
        readCopy() {
          isWiped = true;
          return Promise.resolve([]);
        },
      };
    });

    await expect(result).rejects.toThrow('to tell a drained queue from a loss');
  });

  describe.for([nodes, undefined].map((list) => ({ list })))(
    'after an error on $list',
    ({ list }) => {
      /** The first read removes `count` IDs and then fails. */
      const runAfterError = (count: number, read: (ids: number[]) => number[]) => {
        const errors = [new Error('reset')];
        return runSet((ids) => ({
          nodes: list,
          read() {
            const error = errors.pop();
            if (error === undefined) return Promise.resolve(read(ids));
            ids.splice(0, count);
            return Promise.reject(error);
          },
        }));
      };

      it.for([5, Infinity])('does not count %d IDs of a queue as lost', async (count) => {
        await expect(runAfterError(count, (ids) => ids.splice(0))).rejects.toThrow(
          'an unknown outcome (reset) may have drained them',
        );
      });

      it.for([5, Infinity])('counts %d IDs as lost if read changes nothing', async (count) => {
        const { lost, acknowledged, set } = await runAfterError(count, (ids) => ids);

        expect(set?.anomalies).toEqual(['lost']);
        expect(lost).toHaveLength(Math.min(count, acknowledged));
      });
    },
  );

  it('does not take a set that loses everything between two reads for a queue', async () => {
    const { verdict } = await runSet((ids) => ({
      readCopy() {
        ids.splice(0);
        return Promise.resolve([]);
      },
    }));

    expect(verdict).toBe('violation');
  });

  it('tries the final read on each node, and records the adds that a replica rejects', async () => {
    const onPrimary = <T>(node: string, call: () => T) =>
      node === 'w3' ? Promise.resolve(call()) : Promise.reject(new NoEffectError('read-only'));

    const result = await runSet((ids) => ({
      add: (id, { node }) => onPrimary(node, () => ids.push(id)),
      read: ({ node }) => onPrimary(node, () => ids),
    }));

    expect(result).toMatchObject({ verdict: 'passed', unknown: 0 });
    expect(result.notTaken).toBeGreaterThan(0);
  });

  it('rejects a call that uses its node if the workload has no nodes', async () => {
    await expect(
      runSet(() => ({ nodes: undefined, add: (_, { node }) => Promise.resolve(node) })),
    ).rejects.toThrow('nodes must list');
  });
});
