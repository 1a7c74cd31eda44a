// Tests the v2 state machine: the side effects of commands on members and auth, snapshots, expiry,
// and the cleanup after a large deletion.
import type { Command, WriteCommand } from '@corral/store';
import { describe, expect, it } from 'vitest';
import { authPrefix } from '../../src/auth/auth-data.js';
import { LongCommand } from '../../src/member/machine.js';
import { clusterVersionCommand } from '../../src/member/members.js';
import { V2Machine } from '../../src/member/v2-machine.js';
import type { V2MachineOptions } from '../../src/member/v2-machine.js';
import { encodeRequest } from '../../src/disk/request-codec.js';
import type { V2Request } from '../../src/disk/request-codec.js';
import { snapshotOf } from '../support/applying.js';
import { set } from '../support/test-cluster.js';

class Made {
  readonly deferred: (() => void)[] = [];
  clusterData = 0;
  readonly machine: V2Machine;
  #index = 0;

  constructor(options: V2MachineOptions = {}) {
    const defer = (run: () => void): void => void this.deferred.push(run);
    this.machine = new V2Machine(() => void (this.clusterData += 1), { defer, ...options });
  }

  apply(request: V2Request): unknown {
    const index = (this.#index += 1);
    const data = encodeRequest({ session: 7, sequence: index, low: 1 }, request);
    return this.machine.apply({ index, term: 1, kind: 'command', data, change: undefined });
  }

  /** Adds `count` keys that expire at `expiration`. */
  fill(count: number, expiration: number, folder = 'd'): void {
    for (let i = 0; i < count; i += 1) {
      this.machine.store.apply({ ...set(`${folder}/k${i}`), expiration } as WriteCommand);
    }
  }
}

const removal = (path: string): V2Request => ({ kind: 'delete', path, dir: true, recursive: true });
const authEnabled = { ...set(''), path: `${authPrefix}/enabled`, value: 'true' } as Command;

describe('V2Machine commands', () => {
  it('applies auth and cluster writes immediately, and calls onClusterData only for cluster writes', () => {
    const made = new Made();
    const { machine } = made;
    made.apply(set('key'));
    expect(machine.auth.revision).toBe(0);
    const before = [machine.members.clusterVersion, machine.auth.enabled, made.clusterData];

    made.apply(authEnabled);
    const between = [machine.members.clusterVersion, machine.auth.enabled, made.clusterData];
    made.apply(clusterVersionCommand('3.5.0'));

    expect([before, between]).toEqual([
      [undefined, false, 0],
      [undefined, true, 0],
    ]);
    expect([machine.members.clusterVersion, made.clusterData]).toEqual(['3.5.0', 1]);
  });

  it.each([
    ['1,000 events by default', undefined, 1_000],
    ['historyMax events', 5, 5],
  ])('keeps %s for watches', (_most, historyMax, kept) => {
    const made = new Made(historyMax === undefined ? {} : { historyMax });
    for (let i = 0; i <= kept; i += 1) made.apply(set(`k${i}`));
    const begins = (sinceIndex: number): boolean =>
      made.machine.store.watch(
        { path: '/1', recursive: true, stream: false, sinceIndex },
        () => undefined,
      ).ok;

    expect([begins(1), begins(2)]).toEqual([false, true]);
  });
});

describe('V2Machine snapshots', () => {
  it('restores the cluster version and auth, both at once and in steps', () => {
    const from = new Made();
    from.apply(authEnabled);
    from.apply(clusterVersionCommand('3.5.0'));
    const chunks = snapshotOf(from.machine);
    const [one, other] = [new Made().machine, new Made().machine];

    one.restore(chunks);
    const parts = other.beginRestore(chunks);
    let part = parts.next();
    while (part.done !== true) part = parts.next();
    part.value();

    for (const { members, auth, store } of [one, other]) {
      expect([members.clusterVersion, auth.enabled]).toEqual(['3.5.0', true]);
      expect(store.hash()).toBe(from.machine.store.hash());
    }
  });
});

describe('V2Machine expiry', () => {
  it.each([
    ['few keys, at once', 999, false],
    ['many keys, in steps', 1_000, true],
    ['more keys, in more steps', 2_500, true],
  ])('removes the keys that are due at the leader’s time: %s', (_how, count, isLong) => {
    const made = new Made();
    made.fill(count, 5);
    made.fill(1, 6, 'later');

    const early = made.apply({ kind: 'expire', now: 4 });
    const result = made.apply({ kind: 'expire', now: 5 });
    if (result instanceof LongCommand) result.finish();

    expect([early, result instanceof LongCommand]).toEqual([undefined, isLong]);
    expect(made.machine.store.expiringNodes).toBe(1);
  });
});

it('yields between the steps of a large expiry', () => {
  const made = new Made();
  made.fill(2_500, 5);

  const { parts } = made.apply({ kind: 'expire', now: 5 }) as LongCommand;

  expect([...parts]).toHaveLength(1);
  expect(made.machine.store.expiringNodes).toBe(0);
});

describe('V2Machine cleanup after a large deletion', () => {
  it.each([
    ['a client request', removal('/1/d')],
    ['an expiry', { kind: 'expire', now: 5 } as const],
  ])('defers one step at a time until it is done, after %s', (_how, request) => {
    const made = new Made();
    const { deferred, machine } = made;
    made.fill(3_500, 9);
    made.fill(1, 7, 'stays');
    made.apply({ kind: 'update', path: '/1/d', value: '', dir: true, expiration: 5 } as V2Request);
    const waiting: number[] = [];

    for (const next of [set('key') as V2Request, request, set('key') as V2Request]) {
      made.apply(next);
      made.apply({ kind: 'expire', now: 1 });
      waiting.push(deferred.length);
    }
    let pieces = 0;
    for (; deferred.length > 0; pieces += 1) {
      waiting.push(deferred.length);
      deferred.shift()?.();
    }

    expect(pieces).toBeGreaterThan(0);
    expect(waiting).toEqual([0, 1, 1, ...Array<number>(pieces).fill(1)]);
    expect(machine.store.expiringNodes).toBe(1);
  });
});
