import { learnVocabulary } from '@corral/fault-proxy';
import type { RequestFault, RequestFaultKind } from '@corral/fault-proxy';
import { describe, expect, it } from 'vitest';
import { etcdProtocol } from '../../src/etcd/protocol.js';
import type { FaultSelection } from '../../src/state/protocol.js';
import { recordRun } from './scripted-run.js';

const acquire = 'Txn: if locks/a does not exist: put locks/a';
const criticalSection = `${acquire}\nGet jobs/a\nPut jobs/a\nPut logs/a\nDelete locks/a`;

function selectFaults(trace: string, canLoseLeader = true): FaultSelection {
  const baseline = recordRun({ trace });
  return etcdProtocol({ canLoseLeader }).choose([baseline], learnVocabulary([baseline.seen]));
}

function listFaultsUnderLock(trace: string): readonly string[] {
  const { cases, similar, getErrorClass } = selectFaults(trace);
  return [...cases, ...similar]
    .filter((fault) => getErrorClass?.(fault, undefined) === 'error under a lock')
    .map(({ name, count, kind }) => `${name} #${count} ${kind}`);
}

describe('the selection of faults for requests that are sent while a lock is held', () => {
  it('picks one fault for each of the first two requests after the lock is acquired', () => {
    expect(listFaultsUnderLock(criticalSection)).toEqual([
      'Get jobs/a #1 answer-lost',
      'Put jobs/a #1 refused',
    ]);
  });

  it('also picks them if the lock is named after its lease', () => {
    const trace = criticalSection.replaceAll('locks/a', 'locks/{lease}');

    expect(listFaultsUnderLock(trace)).toHaveLength(2);
  });

  it('targets the request that is sent under the lock, not an identical one sent before it', () => {
    expect(listFaultsUnderLock(`Get jobs/a\n${acquire}\nGet jobs/a\nDelete locks/a`)).toEqual([
      'Get jobs/a #2 answer-lost',
    ]);
  });

  it('picks no further faults when the same lock is acquired a second time', () => {
    expect(listFaultsUnderLock(`${criticalSection}\n${criticalSection}`)).toHaveLength(2);
  });

  it('also recognizes a lock that is acquired through the etcd v2 API', () => {
    const trace = `PUT /v2/keys/locks/a if it does not exist
      GET /v2/keys/jobs/a
      DELETE /v2/keys/locks/a`;

    expect(listFaultsUnderLock(trace)).toEqual(['GET /v2/keys/jobs/a #1 answer-lost']);
  });

  it.each([
    ['a lock that is never released', `${acquire}\nGet jobs/a`],
    ['a lock that is released at once', `${acquire}\nDelete locks/a\nGet jobs/a`],
    ['a lock that someone else holds', `B: Put locks/a\n${criticalSection}`],
    ['an ordinary record', criticalSection.replaceAll('locks/', 'users/')],
  ])('picks no faults for %s', (_, trace) => {
    expect(listFaultsUnderLock(trace)).toEqual([]);
  });

  it('gives higher priority to a request that is sent soon after the lock is acquired', () => {
    const { tierOf: getTier } = selectFaults(criticalSection);
    const rate = (name: string) => getTier?.({ name, count: 1, kind: 'refused' }, undefined) ?? NaN;

    expect(rate('Put jobs/a')).toBeLessThan(rate('Put logs/a'));
  });
});

describe('getErrorClass, which groups faults by the error that the client sees', () => {
  const { getErrorClass } = selectFaults('Put jobs/a');
  const getClass = (kind: RequestFaultKind, fields: Partial<RequestFault> = {}) =>
    getErrorClass?.({ name: 'Put jobs/a', count: 1, kind, ...fields }, undefined);

  it('puts a lost response and a rejected request into the same class', () => {
    expect([getClass('answer-lost'), getClass('refused')]).toEqual(['error', 'error']);
  });

  it('returns a separate class for each fault that needs its own error handling in the client', () => {
    const kinds = ['refused', 'unavailable', 'no-leader', 'lease-expired', 'watch-ended'] as const;
    const classes = [...kinds.map((kind) => getClass(kind)), getClass('refused', { times: 3 })];

    expect(new Set(classes).size).toBe(classes.length);
  });

  it.each(['overtaken', 'killed-before', 'killed-after'] as const)(
    'returns no class for the fault %s, which causes no error',
    (kind) => {
      expect(getClass(kind)).toBeUndefined();
    },
  );
});

describe('the fault that kills the etcd leader', () => {
  it.each([true, false])(
    'is selected only when the cluster can tolerate losing its leader (canLoseLeader: %s)',
    (canLose) => {
      const { cases } = selectFaults('Put jobs/a', canLose);

      expect(cases.some(({ kind }) => kind === 'leader-killed')).toBe(canLose);
    },
  );
});

it.each(['lease-expired', 'watch-compacted'] as const)(
  'tries %s before the faults that client libraries handle by themselves',
  (kind) => {
    const { tierOf: getTier } = selectFaults('Put jobs/a');
    const rate = (other: RequestFaultKind) =>
      getTier?.({ name: 'Put jobs/a', count: 1, kind: other }, undefined) ?? NaN;

    expect(rate(kind)).toBeLessThan(Math.min(rate('answer-lost'), rate('watch-ended')));
  },
);
