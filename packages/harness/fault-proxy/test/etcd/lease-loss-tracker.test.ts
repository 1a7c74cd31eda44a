// Tests lease-loss tracking when the response to a leased put races with the injected lease expiry.
import { expect, it } from 'vitest';
import { LeaseLossTracker } from '../../src/etcd/injection/lease-loss-tracker.js';
import type { EtcdRequestRecord } from '../../src/index.js';
import { singleKeyRange } from '../../src/requests/key-ranges.js';
import { RequestEntry } from '../../src/injection/request-entry.js';

const createEntry = (): RequestEntry =>
  new RequestEntry({ at: 0, text: '', name: '', count: 1, sort: 'write', parts: [] });

it.each([
  ['during', 1n, true],
  ['after', 1n, true],
  ['during', 2n, undefined],
  ['after', 2n, undefined],
])(
  'flags a write after lease 1 expires (lock acknowledged %s the expiry, on lease %s): %s',
  async (when, lease, isFlagged) => {
    const tracker = new LeaseLossTracker();
    const [lock, write] = [createEntry(), createEntry()];
    const acknowledge = (): void =>
      tracker.onApplied(lock, [{ keys: singleKeyRange('lock'), lease }]);
    tracker.onSent(lock, 'A');

    const expiry = tracker.trackExpiry(() => Promise.resolve(new Set([1n])), createEntry());
    if (when === 'during') acknowledge();
    await expiry;
    if (when === 'after') acknowledge();
    tracker.onSent(write, 'A');
    tracker.onApplied(write, [{ keys: singleKeyRange('seat'), lease: 0n }]);

    expect((write as EtcdRequestRecord).isAfterLeaseLoss).toBe(isFlagged);
  },
);
