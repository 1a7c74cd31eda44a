// Tests puts with a lease whose responses race with the injected expiry.
import { expect, it } from 'vitest';
import { LeaseLosses } from '../src/etcd/run/lease-losses.js';
import type { EtcdSeen } from '../src/index.js';
import { oneKey } from '../src/names/key-ranges.js';
import { Entry } from '../src/run/entry.js';

const createEntry = (): Entry =>
  new Entry({ at: 0, text: '', name: '', count: 1, sort: 'write', parts: [] });

it.each([
  ['during', 1n, true],
  ['after', 1n, true],
  ['during', 2n, undefined],
  ['after', 2n, undefined],
])(
  'after a put acknowledged %s the expiry of lease 1, with lease %s, flags the next write: %s',
  async (when, lease, isFlagged) => {
    const tracker = new LeaseLosses();
    const [lock, write] = [createEntry(), createEntry()];
    const acknowledge = (): void => tracker.applied(lock, [{ keys: oneKey('lock'), lease }]);
    tracker.sent(lock, 'A');

    const expiry = tracker.follow(() => Promise.resolve(new Set([1n])), createEntry());
    if (when === 'during') acknowledge();
    await expiry;
    if (when === 'after') acknowledge();
    tracker.sent(write, 'A');
    tracker.applied(write, [{ keys: oneKey('seat'), lease: 0n }]);

    expect((write as EtcdSeen).isAfterLeaseLoss).toBe(isFlagged);
  },
);
