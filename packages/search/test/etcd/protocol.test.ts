import { learnVocabulary } from '@corral/witness';
import type { RequestFault, RequestFaultKind } from '@corral/witness';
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

describe('faults under a lock', () => {
  it('fail each of the two requests after the acquisition once', () => {
    expect(listFaultsUnderLock(criticalSection)).toEqual([
      'Get jobs/a #1 answer-lost',
      'Put jobs/a #1 refused',
    ]);
  });

  it('target the occurrence of a request that is under the lock', () => {
    expect(listFaultsUnderLock(`Get jobs/a\n${acquire}\nGet jobs/a\nDelete locks/a`)).toEqual([
      'Get jobs/a #2 answer-lost',
    ]);
  });

  it('are selected for the first acquisition of a lock only', () => {
    expect(listFaultsUnderLock(`${criticalSection}\n${criticalSection}`)).toHaveLength(2);
  });

  it('are selected for a lock of the v2 API', () => {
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
    ['a key named after its lease', criticalSection.replaceAll('locks/a', 'locks/{lease}')],
  ])('are not selected for %s', (_, trace) => {
    expect(listFaultsUnderLock(trace)).toEqual([]);
  });

  it('come before the same fault elsewhere', () => {
    const { tierOf: getTier } = selectFaults(criticalSection);
    const rate = (name: string) => getTier?.({ name, count: 1, kind: 'refused' }, undefined) ?? NaN;

    expect(rate('Put jobs/a')).toBeLessThan(rate('Put logs/a'));
  });
});

describe('error classes', () => {
  const { getErrorClass } = selectFaults('Put jobs/a');
  const getClass = (kind: RequestFaultKind, fields: Partial<RequestFault> = {}) =>
    getErrorClass?.({ name: 'Put jobs/a', count: 1, kind, ...fields }, undefined);

  it('are the same for a lost response and a rejected request', () => {
    expect([getClass('answer-lost'), getClass('refused')]).toEqual(['error', 'error']);
  });

  it('differ for faults that a client handles with different code', () => {
    const kinds = ['refused', 'unavailable', 'no-leader', 'lease-expired', 'watch-ended'] as const;
    const classes = [...kinds.map((kind) => getClass(kind)), getClass('refused', { times: 3 })];

    expect(new Set(classes).size).toBe(classes.length);
  });

  it.each(['overtaken', 'killed-before', 'killed-after'] as const)(
    'do not include %s, which causes no error',
    (kind) => {
      expect(getClass(kind)).toBeUndefined();
    },
  );
});

describe('leader-killed', () => {
  it.each([true, false])('is selected only if the cluster can lose its leader: %s', (canLose) => {
    const { cases } = selectFaults('Put jobs/a', canLose);

    expect(cases.some(({ kind }) => kind === 'leader-killed')).toBe(canLose);
  });
});
