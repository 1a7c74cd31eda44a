// Tests how the queue workload records its entries, whose keys the store chooses.
import type { Action, Operation, Outcome } from '@corral/history-checker';
import { seededPrng } from '@corral/kit';
import { expect, it } from 'vitest';
import type { StoreClient } from '../../src/store/store-api.js';
import { QueueJob } from '../../src/workload/queue.js';
import { installFakeClock } from '../support/fake-clock.js';

const createJob = (): QueueJob => new QueueJob('/q', () => 'a');
const enqueue = { kind: 'create', value: 'a' } as const;
const dequeue = { kind: 'compareAndDelete', previous: { modifiedIndex: 7 } } as const;
const read = { kind: 'get', quorum: true } as const;
const oldest = { key: '/q/7', modifiedIndex: 7 };
const version = { value: 'a', modifiedIndex: 7, createdIndex: 7 };
const unknown = { kind: 'unknown' } as const;
const present = { kind: 'ok', node: version, previous: undefined } as const;
const removed = { kind: 'ok', node: undefined, previous: version } as const;

function record(key: string, action: Action, outcome: Outcome): Operation {
  return { client: 1, key, action, invokedAt: 0, returnedAt: undefined, outcome };
}

it.for([
  ['enqueues half of the time', 0.49, oldest, '/q/8', { key: '/q/8', action: enqueue }],
  ['otherwise dequeues the oldest entry', 0.5, oldest, '/q/8', { key: '/q/7', action: dequeue }],
  ['enqueues if the queue is empty', 0.5, undefined, '/q/8', { key: '/q/8', action: enqueue }],
  [
    'records a placeholder for an unknown key',
    0,
    oldest,
    undefined,
    { key: '/q/?a', action: enqueue },
  ],
] as const)('a client %s', async ([, random, first, key, expected]) => {
  installFakeClock();
  const result = { outcome: unknown, endpoint: 'u1' };
  const client: Partial<StoreClient> = {
    first: () => Promise.resolve(first),
    enqueue: () => Promise.resolve({ ...result, key }),
    perform: () => Promise.resolve(result),
  };
  const worker = createJob().createWorker({
    next: () => random,
    below: () => 0,
    fork: () => seededPrng(1),
  });

  expect(await worker.performNext(client as StoreClient, 1)).toEqual({
    ...expected,
    ...result,
    invokedAt: 0,
  });
});

it.for([
  ['a read', [record('/q/7', read, present)], '/q/7'],
  ['a dequeue', [record('/q/7', dequeue, removed)], '/q/7'],
  ['two copies', [record('/q/7', read, present), record('/q/8', read, present)], '/q/7'],
  ['a failed dequeue', [record('/q/7', dequeue, unknown)], '/q/?a'],
  ['the response to another enqueue', [record('/q/7', enqueue, present)], '/q/?a'],
  [
    'a read, but keeps a known key',
    [record('/q/6', enqueue, present), record('/q/7', read, present)],
    '/q/7',
  ],
] as const)('resolves a placeholder after %s', ([, others, key]) => {
  const operations = createJob().finalize([record('/q/?a', enqueue, unknown), ...others]);

  expect(operations).toEqual([record(key, enqueue, unknown), ...others]);
});

it('does not copy a history without placeholders', () => {
  const operations = [record('/q/7', enqueue, present)];

  expect(createJob().finalize(operations)).toBe(operations);
});

it('reads back each real key once', () => {
  const operations = ['/q/7', '/q/?a', '/q/7'].map((key) => record(key, enqueue, unknown));

  expect([...createJob().listKeys(operations)]).toEqual([{ dir: '/q', key: '/q/7' }]);
});
