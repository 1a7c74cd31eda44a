// Tests the explanation for a lost quorum: which nodes are missing, why, and which command restores
// each one.
import { describe, expect, it } from 'vitest';
import type { Fault, FaultRecord } from '@corral/check';
import { linksBetween } from '@corral/check';
import { formatAge, explainMissing } from '../../../src/model/status/missing-nodes.js';
import { noQuorumError } from '../../../src/daemon/controller/membership.js';
import type { QuorumView } from '../../../src/model/status/missing-nodes.js';
import type { NodeStatus } from '../../../src/model/status/status.js';
import { nodeStatus } from '../../support/node-status.js';

const wallTime = Date.parse('2026-01-01T00:01:00Z');

function faultRecord(id: number, spec: Fault): FaultRecord {
  return { id, spec, since: '2026-01-01T00:00:48Z', until: null };
}

function quorumView(
  nodes: readonly NodeStatus[],
  faults: readonly FaultRecord[] = [],
  name = 'default',
): QuorumView {
  return { status: { name, nodes, leader: null }, faults, wallTime };
}

describe('explaining missing nodes', () => {
  it('names the responsible fault, its age and the heal command', () => {
    const nodes = [
      nodeStatus('n1'),
      nodeStatus('n2', { state: 'killed', raft: null }),
      nodeStatus('n3', { state: 'paused', raft: null }),
    ];
    const faults = [
      faultRecord(2, { kind: 'kill', node: 'n2' }),
      faultRecord(5, { kind: 'pause', node: 'n3' }),
    ];

    const { reachable, missing } = explainMissing(quorumView(nodes, faults));

    expect(reachable).toEqual(['n1']);
    expect(missing).toEqual([
      { node: 'n2', why: 'killed 12 s ago by fault #2', remedy: 'corral fault heal 2' },
      { node: 'n3', why: 'paused 12 s ago by fault #5', remedy: 'corral fault heal 5' },
    ]);
  });

  it('suggests `corral node start` for a node that was stopped without a fault', () => {
    const nodes = [nodeStatus('n1'), nodeStatus('n2', { state: 'stopped', raft: null })];

    const { missing } = explainMissing(quorumView(nodes, [], 'other'));

    expect(missing).toEqual([
      { node: 'n2', why: 'stopped', remedy: 'corral node start n2 -n other' },
    ]);
  });

  it('suggests `corral logs` for a running node whose store does not respond', () => {
    const unresponsiveNode = nodeStatus('n3', { raft: null });

    const { missing } = explainMissing(
      quorumView([nodeStatus('n1'), nodeStatus('n2'), unresponsiveNode]),
    );

    expect(missing).toEqual([
      { node: 'n3', why: 'is running, but its store is not responding', remedy: 'corral logs n3' },
    ]);
  });

  it('distinguishes a slow node from a partitioned one', () => {
    const slowFields = { raft: null, slowToAnswer: true } as const;
    const nodes = [nodeStatus('n1'), nodeStatus('n2', slowFields), nodeStatus('n3', slowFields)];
    const partition = faultRecord(4, { kind: 'cut', links: linksBetween(['n3'], ['n1', 'n2']) });

    expect(explainMissing(quorumView(nodes, [partition]))).toEqual({
      reachable: ['n1'],
      slow: ['n2'],
      missing: [
        {
          node: 'n2',
          why: 'is running, but is slow to respond',
          remedy: 'corral wait --for ready',
        },
        { node: 'n3', why: 'cut off 12 s ago by fault #4', remedy: 'corral fault heal 4' },
      ],
    });
  });

  it('suggests healing a partitioned node by name if several faults isolate it', () => {
    const nodes = ['n1', 'n2', 'n3', 'n4', 'n5'].map((name) => nodeStatus(name));
    const cutN4 = faultRecord(4, {
      kind: 'cut',
      links: linksBetween(['n4'], ['n1', 'n2', 'n3', 'n5']),
    });
    const refuseN5 = faultRecord(6, {
      kind: 'refuse',
      links: linksBetween(['n5'], ['n1', 'n2', 'n3'], { oneWay: true }),
    });
    const cutN5 = faultRecord(7, {
      kind: 'cut',
      links: linksBetween(['n5'], ['n1'], { oneWay: true }),
    });

    const { reachable, missing } = explainMissing(quorumView(nodes, [cutN4, refuseN5, cutN5]));

    expect(reachable).toEqual(['n1', 'n2', 'n3']);
    expect(missing).toEqual([
      { node: 'n4', why: 'cut off 12 s ago by fault #4', remedy: 'corral fault heal 4' },
      { node: 'n5', why: 'cut off 12 s ago by fault #6 and #7', remedy: 'corral fault heal n5' },
    ]);
  });

  it('does not report workers, or members that are reachable through another member', () => {
    const nodes = [
      nodeStatus('n1'),
      nodeStatus('n2'),
      nodeStatus('n3'),
      nodeStatus('w1', { role: 'worker', raft: null }),
    ];
    const partition = faultRecord(1, { kind: 'cut', links: linksBetween(['n1'], ['n3']) });

    expect(explainMissing(quorumView(nodes, [partition]))).toEqual({
      reachable: ['n1', 'n2', 'n3'],
      missing: [],
      slow: [],
    });
  });

  it('treats the side with the leader as reachable, even if it is smaller', () => {
    const nodes = [nodeStatus('n1'), nodeStatus('n2'), nodeStatus('n3')];
    const partition = faultRecord(1, { kind: 'cut', links: linksBetween(['n1'], ['n2', 'n3']) });
    const baseView = quorumView(nodes, [partition]);

    const { reachable } = explainMissing({
      ...baseView,
      status: { ...baseView.status, leader: 'n1' },
    });

    expect(reachable).toEqual(['n1']);
  });
});

describe('the `E_NO_QUORUM` error', () => {
  it('lists reachable and missing nodes, with reasons and remedies', () => {
    const nodes = [
      nodeStatus('n1'),
      nodeStatus('n2', { state: 'killed', raft: null }),
      nodeStatus('n3', { state: 'stopped', raft: null }),
    ];

    const error = noQuorumError(
      'cannot change the membership',
      quorumView(nodes, [faultRecord(2, { kind: 'kill', node: 'n2' })]),
    );

    expect(error.code).toBe('E_NO_QUORUM');
    expect(error.exitCode).toBe(7);
    expect(error.message).toBe(
      'cannot change the membership: 1 of 3 central nodes reachable (n1), ' +
        'n2 killed 12 s ago by fault #2, n3 stopped',
    );
    expect(error.remedies).toEqual(['corral fault heal 2 && corral node start n3']);
  });

  it('suggests `corral fault heal --all` when many faults are active', () => {
    const names = ['n1', 'n2', 'n3', 'n4', 'n5'];
    const nodes = names.map((name) => nodeStatus(name, { state: 'killed', raft: null }));
    const faults = names.map((name, i) => faultRecord(i + 1, { kind: 'kill', node: name }));

    const error = noQuorumError('no', quorumView(nodes, faults));

    expect(error.message).toContain('no: 0 of 5 central nodes reachable, n1 killed');
    expect(error.remedies).toEqual(['corral fault heal --all']);
  });

  it('reports an election in progress when a majority is reachable', () => {
    const error = noQuorumError(
      'no',
      quorumView([nodeStatus('n1'), nodeStatus('n2'), nodeStatus('n3')]),
    );

    expect(error.message).toBe(
      'no: 3 of 3 central nodes reachable (n1 n2 n3), an election is in progress',
    );
    expect(error.remedies).toEqual(['corral wait --for leader']);
  });
});

it.each([
  [0, '0 s'],
  [119, '119 s'],
  [120, '2 min'],
  [7199, '119 min'],
  [7200, '2 h'],
  [47 * 3600, '47 h'],
  [49 * 3600, '2 d'],
])('formats an age of %i seconds as "%s"', (seconds, text) => {
  expect(formatAge(new Date(wallTime - seconds * 1000).toISOString(), wallTime)).toBe(text);
});
