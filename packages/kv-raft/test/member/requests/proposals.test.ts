import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { Proposals } from '../../../src/member/requests/proposals.js';
import type { ProposalOutcome } from '../../../src/member/common/backend.js';
import type { PendingProposal } from '../../../src/member/requests/proposals.js';
import { MemberMetrics } from '../../../src/member/common/member-metrics.js';
import { encodeRequest, readRequestId } from '../../../src/disk/request-codec.js';
import { setCommand, runEventLoop } from '../../support/test-cluster.js';

const classifyAsTimeout = () => 'E_RAFT_TIMEOUT' as const;

function createProposals({ pendingBytesMax = 1e6, resendMs = 2_000, emulatesEtcd = false } = {}): {
  clock: ManualClock;
  proposals: Proposals;
} {
  const clock = new ManualClock();
  const limits = { timeoutMs: 7_000, resendMs, emulatesEtcd, pendingBytesMax };
  return { clock, proposals: new Proposals({ session: 5, clock, limits }) };
}

async function peek(pending: Promise<ProposalOutcome>): Promise<ProposalOutcome | 'pending'> {
  let outcome: ProposalOutcome | 'pending' = 'pending';
  void pending.then((value) => (outcome = value));
  await runEventLoop(2);
  return outcome;
}

function takeQueuedIds(proposals: Proposals): { sequence: number; low: number }[] {
  return proposals.takeQueued().map((data) => {
    const { sequence, low } = readRequestId(data);
    return { sequence, low };
  });
}

describe('Proposals', () => {
  it('tags each proposal with the lowest pending sequence number', () => {
    const { proposals } = createProposals();
    for (const key of ['a', 'b', 'c']) void proposals.add(setCommand(key));
    proposals.settle(1, undefined);
    void proposals.add(setCommand('d'));

    expect(takeQueuedIds(proposals)).toEqual([
      { sequence: 2, low: 1 },
      { sequence: 3, low: 1 },
      { sequence: 4, low: 2 },
    ]);
  });

  it('allocateSequence() reserves a sequence number that no proposal uses', () => {
    const { proposals } = createProposals();
    void proposals.add(setCommand('a'));
    const allocated = proposals.allocateSequence();
    void proposals.add(setCommand('b'));
    const requests = proposals.takeQueued();

    expect(allocated).toBe(2);
    expect(requests.map(readRequestId)).toEqual([
      { session: 5, sequence: 1, low: 1 },
      { session: 5, sequence: 3, low: 1 },
    ]);
    expect([4, 5, 6].map((session) => proposals.ownsSession(session))).toEqual([
      false,
      true,
      false,
    ]);
    expect([1, 2, 3].map((sequence) => proposals.dataOf(sequence))).toEqual([
      requests[0],
      undefined,
      requests[1],
    ]);
  });

  it('takeQueued() returns each proposal once, and again after requeueAll()', () => {
    const { proposals } = createProposals();
    void proposals.add(setCommand('a'));
    void proposals.add(setCommand('b'));

    const first = takeQueuedIds(proposals);
    const second = takeQueuedIds(proposals);
    proposals.requeueAll();
    const requeued = takeQueuedIds(proposals);

    expect(first.map(({ sequence }) => sequence)).toEqual([1, 2]);
    expect(second).toEqual([]);
    expect(requeued).toEqual(first);
  });

  it('requeues proposals after resendMs without a response', async () => {
    const { clock, proposals } = createProposals();
    await clock.advance(5_000);
    void proposals.add(setCommand('a'));
    void proposals.add(setCommand('b'));
    takeQueuedIds(proposals);

    await clock.advance(1_999);
    proposals.expire(classifyAsTimeout);
    const queuedBeforeDeadline = proposals.hasQueued;
    await clock.advance(1);
    proposals.expire(classifyAsTimeout);

    expect(queuedBeforeDeadline).toBe(false);
    expect(takeQueuedIds(proposals).map(({ sequence }) => sequence)).toEqual([1, 2]);
  });

  it('ignores a retry or a second result for a proposal that has finished', async () => {
    const { proposals } = createProposals();
    const pending = proposals.add(setCommand('a'));
    proposals.settle(1, 7);

    proposals.requeue(1);
    proposals.settle(1, undefined);

    expect(await peek(pending)).toEqual({ ok: true, answer: 7 });
    expect([proposals.size, takeQueuedIds(proposals)]).toEqual([0, []]);
  });

  it('fails a timed-out proposal with the error that the callback returns', async () => {
    const { clock, proposals } = createProposals();
    const pending = proposals.add(setCommand('a'));
    takeQueuedIds(proposals);

    await clock.advance(6_999);
    proposals.expire(classifyAsTimeout);
    expect(await peek(pending)).toBe('pending');
    await clock.advance(1);
    const timedOut: PendingProposal[] = [];
    proposals.expire((proposal) => {
      timedOut.push(proposal);
      return 'E_RAFT_TIMEOUT_LEADER_FAILED';
    });

    expect(await peek(pending)).toEqual({ ok: false, failure: 'E_RAFT_TIMEOUT_LEADER_FAILED' });
    expect(timedOut).toMatchObject([{ startedAt: 0, sentAt: 0 }]);
  });

  it('dropQueued() lets unsent proposals time out, and does not affect sent ones', async () => {
    const { clock, proposals } = createProposals({ resendMs: Infinity });
    const sent = proposals.add(setCommand('sent'));
    takeQueuedIds(proposals);
    const waiting = proposals.add(setCommand('waiting'));

    proposals.dropQueued();
    await clock.advance(6_999);
    proposals.expire(classifyAsTimeout);
    expect(takeQueuedIds(proposals)).toEqual([]);
    proposals.settle(1, 'applied');
    await clock.advance(1);
    proposals.expire(classifyAsTimeout);

    expect(await peek(sent)).toEqual({ ok: true, answer: 'applied' });
    expect(await peek(waiting)).toEqual({ ok: false, failure: 'E_RAFT_TIMEOUT' });
  });

  it('times out proposals that were never sent, and empties the queue', async () => {
    const { clock, proposals } = createProposals();
    const pending = Array.from({ length: 100 }, () => proposals.add(setCommand('a')));

    await clock.advance(6_999);
    proposals.expire(classifyAsTimeout);
    expect(proposals.size).toBe(100);
    await clock.advance(1);
    proposals.expire(classifyAsTimeout);

    expect(await peek(pending[0] ?? Promise.reject(new Error()))).toEqual({
      ok: false,
      failure: 'E_RAFT_TIMEOUT',
    });
    expect(proposals.size).toBe(0);
    expect(proposals.hasQueued, 'the queue does not retain expired proposals').toBe(false);
  });

  it('rejects proposals above the byte limit until others finish', async () => {
    const { proposals } = createProposals({ pendingBytesMax: 1_000 });
    const first = proposals.add(setCommand('a', 'x'.repeat(2_000)));

    const rejected = await peek(proposals.add(setCommand('b')));
    proposals.settle(1, undefined);
    const accepted = await peek(proposals.add(setCommand('c')));

    expect(await first).toEqual({ ok: true, answer: undefined });
    expect(rejected).toEqual({ ok: false, failure: 'E_RAFT_TOO_MANY_REQUESTS' });
    expect(accepted).toBe('pending');
  });

  it.each([
    ['rejects a proposal one byte above the limit', 1],
    ['accepts a proposal exactly at the limit', 0],
  ])('%s', async (_label, excessBytes) => {
    const large = setCommand('b', 'x'.repeat(100));
    const bytes = encodeRequest({ session: 5, sequence: 2, low: 1 }, large).length;
    const { clock, proposals } = createProposals({ pendingBytesMax: bytes - excessBytes });
    void proposals.add(setCommand('a'));
    void proposals.add(large);
    await clock.advance(5_000);
    takeQueuedIds(proposals);
    proposals.settle(1, undefined);

    const next = await peek(proposals.add(setCommand('c')));

    expect(next === 'pending').toBe(excessBytes === 0);
  });

  it('records the duration of successes and the number of failures', async () => {
    const clock = new ManualClock();
    const metrics = new MemberMetrics();
    const limits = { timeoutMs: 7_000, resendMs: 2_000, pendingBytesMax: 1e6 };
    const proposals = new Proposals({ session: 5, clock, limits, metrics });
    await clock.advance(5_000);
    for (const key of ['a', 'b', 'c']) void proposals.add(setCommand(key));
    await clock.advance(3_000);
    proposals.settle(1, undefined);
    proposals.reject(2, 'E_RAFT_STOPPED');
    proposals.reject(3, 'E_RAFT_STOPPED');

    const lines = metrics.render();
    expect(lines).toContain('etcd_server_proposal_durations_seconds_sum 3');
    expect(lines).toContain('etcd_server_proposal_durations_seconds_count 1');
    expect(lines).toContain('etcd_server_proposals_failed_total 2');
  });

  it('rejects a proposal on overload only if no earlier copy can still be applied', async () => {
    const { proposals } = createProposals();
    const fresh = proposals.add(setCommand('a'));
    takeQueuedIds(proposals);
    proposals.rejectOverloaded(1);
    const resent = proposals.add(setCommand('b'));
    takeQueuedIds(proposals);
    proposals.requeueAll();
    takeQueuedIds(proposals);
    proposals.rejectOverloaded(2);

    expect(await peek(fresh)).toEqual({ ok: false, failure: 'E_RAFT_TOO_MANY_REQUESTS' });
    expect(await peek(resent)).toBe('pending');
  });

  it('fails proposals as not applied on removal, unless a snapshot may include them', async () => {
    const { proposals } = createProposals();
    const sent = proposals.add(setCommand('sent'));
    takeQueuedIds(proposals);
    const waiting = proposals.add(setCommand('waiting'));

    proposals.onRestored();
    proposals.onRemoved();
    const later = proposals.add(setCommand('later'));

    expect(await peek(sent)).toEqual({ ok: false, failure: 'E_RAFT_STOPPED' });
    expect(await peek(waiting)).toEqual({ ok: false, failure: 'E_RAFT_REMOVED' });
    expect(await peek(later)).toEqual({ ok: false, failure: 'E_RAFT_REMOVED' });
  });

  it('reports an unknown outcome for sent proposals if the member is removed in etcd mode', async () => {
    const { proposals } = createProposals({ emulatesEtcd: true });
    const sent = proposals.add(setCommand('sent'));
    takeQueuedIds(proposals);
    const waiting = proposals.add(setCommand('waiting'));

    proposals.onRemoved();

    expect(await peek(sent)).toEqual({ ok: false, failure: 'E_RAFT_STOPPED' });
    expect(await peek(waiting)).toEqual({ ok: false, failure: 'E_RAFT_REMOVED' });
  });

  it('keeps counting sequence numbers after startSession(), and still owns the old session', () => {
    const { proposals } = createProposals();
    void proposals.add(setCommand('lost'));
    proposals.startSession();
    void proposals.add(setCommand('next'));

    expect(proposals.takeQueued().map(readRequestId)).toEqual([
      { session: 5, sequence: 1, low: 1 },
      { session: 6, sequence: 2, low: 1 },
    ]);
    expect([4, 5, 6, 7].map((session) => proposals.ownsSession(session))).toEqual([
      false,
      true,
      true,
      false,
    ]);
  });

  it.each([
    [true, { ok: false, failure: 'E_RAFT_TIMEOUT' }],
    [false, { ok: true, answer: undefined }],
  ])(
    'ignores a result that arrives after the deadline only if emulatesEtcd is set (%s)',
    async (emulatesEtcd, outcome) => {
      const { clock, proposals } = createProposals({ emulatesEtcd, resendMs: Infinity });
      const inTime = proposals.add(setCommand('a'));
      await clock.advance(1);
      const tooLate = proposals.add(setCommand('b'));
      takeQueuedIds(proposals);
      await clock.advance(6_998);
      proposals.settle(1, undefined);
      await clock.advance(2);

      proposals.settle(2, undefined);
      proposals.expire(classifyAsTimeout);

      expect(await peek(inTime)).toEqual({ ok: true, answer: undefined });
      expect(await peek(tooLate)).toEqual(outcome);
    },
  );

  it('fails all proposals on shutdown', async () => {
    const { proposals } = createProposals();
    const pending = proposals.add(setCommand('a'));

    proposals.failAll('E_RAFT_STOPPED');

    expect(await peek(pending)).toEqual({ ok: false, failure: 'E_RAFT_STOPPED' });
  });
});
