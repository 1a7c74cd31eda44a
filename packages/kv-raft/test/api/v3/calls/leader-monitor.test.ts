// Calls that require a leader (`hasleader` metadata), on a manual clock.
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Admission } from '../../../../src/api/v3/calls/admission.js';
import type { Caller } from '../../../../src/api/v3/calls/callers.js';
import type { StreamClient, StreamHandler } from '../../../../src/api/v3/calls/calls.js';
import type { FailoverMode } from '../../../../src/config/failover.js';
import { anonymousCaller } from '../../../support/api/anonymous-caller.js';
import { idleBackend } from '../../../support/api/fake-backend.js';

const leaderRequiringCaller: Caller = {
  ...anonymousCaller,
  metadata: { get: (name) => (name === 'hasleader' ? 'true' : undefined) },
};

/**
 * Creates a fake member that serves one unary call and one stream. It has a leader until
 * `loseLeader` is called.
 */
function createFixture(failover: FailoverMode) {
  const clock = new ManualClock();
  let lostAt: number | undefined;
  const backend = {
    ...idleBackend,
    failover,
    get raft() {
      const leaderlessMs = lostAt === undefined ? 0 : clock.now() - lostAt;
      return {
        ...idleBackend.raft,
        leaderId: lostAt === undefined ? 'b2' : undefined,
        leaderlessMs,
      };
    },
  };
  const callers = { waitForToken: () => undefined };
  const admission = new Admission({ backend, authenticator: callers }, clock, 1_000);
  onTestFinished(() => admission.close());
  const closed: string[] = [];
  const watch = (client: StreamClient<object>): StreamHandler<object> => ({
    receive: () => client.end(),
    onClose: () => closed.push('watch'),
  });
  const errors: unknown[] = [];
  const client = {
    send: () => true,
    end: () => undefined,
    fail: (error: unknown) => errors.push(error),
  };
  return {
    clock,
    closed,
    errors,
    call: (caller: Caller) =>
      admission.call('range', () => ({ count: 1 }), {}, Buffer.alloc(0), caller),
    open: (caller: Caller) => admission.open('watch', watch, client, caller),
    loseLeader: () => (lostAt = clock.now()),
    regainLeader: () => (lostAt = undefined),
  };
}

const noLeader = { code: 14, message: 'etcdserver: no leader' };

describe('a member with --failover=etcd', () => {
  it('rejects calls that require a leader as soon as it has none, but serves other calls', () => {
    const { call, open, loseLeader } = createFixture('etcd');

    expect(call(leaderRequiringCaller)).toEqual({ count: 1 });
    loseLeader();

    expect(() => call(leaderRequiringCaller)).toThrow(expect.objectContaining(noLeader));
    expect(() => open(leaderRequiringCaller)).toThrow(expect.objectContaining(noLeader));
    expect(call(anonymousCaller)).toEqual({ count: 1 });
    expect(open(anonymousCaller)).toBeDefined();
  });

  it('ends a stream that requires a leader after three election timeouts without one', async () => {
    const { clock, closed, errors, loseLeader, open } = createFixture('etcd');
    open(leaderRequiringCaller);
    open(anonymousCaller);

    loseLeader();
    await clock.advance(2_999);
    const errorsBeforeDeadline = errors.length;
    await clock.advance(1);

    expect(errorsBeforeDeadline).toBe(0);
    expect(errors).toEqual([expect.objectContaining(noLeader)]);
    expect(closed).toEqual(['watch']);
  });

  it('keeps a stream open through outages shorter than three election timeouts', async () => {
    const { clock, errors, regainLeader, loseLeader, open } = createFixture('etcd');
    open(leaderRequiringCaller);
    open(leaderRequiringCaller).onClose?.();
    open(leaderRequiringCaller).receive({});

    loseLeader();
    await clock.advance(2_500);
    regainLeader();
    await clock.advance(1_000);
    loseLeader();
    await clock.advance(2_400);
    const errorsAfterBriefOutages = errors.length;
    await clock.advance(1_000);

    expect(errorsAfterBriefOutages).toBe(0);
    expect(errors).toHaveLength(1);
  });
});

it('rejects calls that require a leader only after a long outage with --failover=quick', async () => {
  const { call, clock, errors, loseLeader, open } = createFixture('quick');
  open(leaderRequiringCaller);

  loseLeader();
  await clock.advance(3_000);
  expect(call(leaderRequiringCaller)).toEqual({ count: 1 });
  await clock.advance(1);

  expect(() => call(leaderRequiringCaller)).toThrow(expect.objectContaining(noLeader));
  expect(errors).toEqual([]);
});
