// Tests the v2 state machine: the side effects of commands on members and auth, snapshots, expiry,
// and the cleanup after a large deletion.
import type { Command, WriteCommand } from '@corral/v2-store';
import { describe, expect, it } from 'vitest';
import { authPrefix } from '../../../src/auth/auth-data.js';
import { LongCommand } from '../../../src/member/state/machine.js';
import { clusterVersionCommand } from '../../../src/member/state/members.js';
import { V2Machine } from '../../../src/member/state/v2-machine.js';
import type { V2MachineOptions } from '../../../src/member/state/v2-machine.js';
import { encodeRequest } from '../../../src/disk/request-codec.js';
import type { V2Request } from '../../../src/disk/request-codec.js';
import { takeSnapshot } from '../../support/applier-helpers.js';
import { setCommand } from '../../support/test-cluster.js';

class Fixture {
  readonly deferred: (() => void)[] = [];
  clusterDataCalls = 0;
  readonly machine: V2Machine;
  #index = 0;

  constructor(options: V2MachineOptions = {}) {
    const defer = (run: () => void): void => void this.deferred.push(run);
    this.machine = new V2Machine(() => void (this.clusterDataCalls += 1), { defer, ...options });
  }

  apply(request: V2Request): unknown {
    const index = (this.#index += 1);
    const data = encodeRequest({ session: 7, sequence: index, low: 1 }, request);
    return this.machine.apply({ index, term: 1, kind: 'command', data, change: undefined });
  }

  fill(count: number, expiration: number, dir = 'd'): void {
    for (let i = 0; i < count; i += 1) {
      this.machine.store.apply({ ...setCommand(`${dir}/k${i}`), expiration } as WriteCommand);
    }
  }
}

const deleteRequest = (path: string): V2Request => ({
  kind: 'delete',
  path,
  dir: true,
  recursive: true,
});
const enableAuthCommand = {
  ...setCommand(''),
  path: `${authPrefix}/enabled`,
  value: 'true',
} as Command;

describe('V2Machine commands', () => {
  it('updates the cached auth settings and cluster version when their keys are written', () => {
    const fixture = new Fixture();
    const { machine } = fixture;
    fixture.apply(setCommand('key'));
    expect(machine.auth.revision).toBe(0);
    const before = [machine.members.clusterVersion, machine.auth.enabled, fixture.clusterDataCalls];

    fixture.apply(enableAuthCommand);
    const afterAuth = [
      machine.members.clusterVersion,
      machine.auth.enabled,
      fixture.clusterDataCalls,
    ];
    fixture.apply(clusterVersionCommand('3.5.0'));

    expect([before, afterAuth]).toEqual([
      [undefined, false, 0],
      [undefined, true, 0],
    ]);
    expect([machine.members.clusterVersion, fixture.clusterDataCalls]).toEqual(['3.5.0', 1]);
  });

  it.each([
    ['1,000 events by default', undefined, 1_000],
    ['historyMax events', 5, 5],
  ])('keeps %s for watches', (_label, historyMax, retained) => {
    const fixture = new Fixture(historyMax === undefined ? {} : { historyMax });
    for (let i = 0; i <= retained; i += 1) fixture.apply(setCommand(`k${i}`));
    const canWatchFrom = (sinceIndex: number): boolean =>
      fixture.machine.store.watch(
        { path: '/1', recursive: true, stream: false, sinceIndex },
        () => undefined,
      ).ok;

    expect([canWatchFrom(1), canWatchFrom(2)]).toEqual([false, true]);
  });
});

describe('V2Machine snapshots', () => {
  it('restores the cluster version and auth settings, synchronously or in steps', () => {
    const source = new Fixture();
    source.apply(enableAuthCommand);
    source.apply(clusterVersionCommand('3.5.0'));
    const chunks = takeSnapshot(source.machine);
    const [restoredAtOnce, restoredInSteps] = [new Fixture().machine, new Fixture().machine];

    restoredAtOnce.restore(chunks);
    const steps = restoredInSteps.beginRestore(chunks);
    let step = steps.next();
    while (step.done !== true) step = steps.next();
    step.value();

    for (const { members, auth, store } of [restoredAtOnce, restoredInSteps]) {
      expect([members.clusterVersion, auth.enabled]).toEqual(['3.5.0', true]);
      expect(store.hash()).toBe(source.machine.store.hash());
    }
  });
});

describe('V2Machine expiry', () => {
  it.each([
    ['few keys, at once', 999, false],
    ['many keys, in steps', 1_000, true],
    ['more keys, in more steps', 2_500, true],
  ])(
    'removes only the keys that have expired by the leader’s time (%s)',
    (_label, count, isLong) => {
      const fixture = new Fixture();
      fixture.fill(count, 5);
      fixture.fill(1, 6, 'later');

      const resultBeforeExpiry = fixture.apply({ kind: 'expire', now: 4 });
      const result = fixture.apply({ kind: 'expire', now: 5 });
      if (result instanceof LongCommand) result.finish();

      expect([resultBeforeExpiry, result instanceof LongCommand]).toEqual([undefined, isLong]);
      expect(fixture.machine.store.expiringNodes).toBe(1);
    },
  );
});

it('yields between the steps of a large expiry', () => {
  const fixture = new Fixture();
  fixture.fill(2_500, 5);

  const { parts } = fixture.apply({ kind: 'expire', now: 5 }) as LongCommand;

  expect([...parts]).toHaveLength(1);
  expect(fixture.machine.store.expiringNodes).toBe(0);
});

describe('V2Machine cleanup after a large deletion', () => {
  it.each([
    ['a client request', deleteRequest('/1/d')],
    ['an expiry', { kind: 'expire', now: 5 } as const],
  ])('runs one step per event-loop iteration if %s deleted the directory', (_label, request) => {
    const fixture = new Fixture();
    const { deferred, machine } = fixture;
    fixture.fill(3_500, 9);
    fixture.fill(1, 7, 'stays');
    fixture.apply({
      kind: 'update',
      path: '/1/d',
      value: '',
      dir: true,
      expiration: 5,
    } as V2Request);
    const queueLengths: number[] = [];

    for (const nextRequest of [
      setCommand('key') as V2Request,
      request,
      setCommand('key') as V2Request,
    ]) {
      fixture.apply(nextRequest);
      fixture.apply({ kind: 'expire', now: 1 });
      queueLengths.push(deferred.length);
    }
    let stepCount = 0;
    for (; deferred.length > 0; stepCount += 1) {
      queueLengths.push(deferred.length);
      deferred.shift()?.();
    }

    expect(stepCount).toBeGreaterThan(0);
    expect(queueLengths).toEqual([0, 1, 1, ...Array<number>(stepCount).fill(1)]);
    expect(machine.store.expiringNodes).toBe(1);
  });
});
