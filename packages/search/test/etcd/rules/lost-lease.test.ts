import { describe, expect, it } from 'vitest';
import { failedCommand, injectedError, judge, wrongValue } from './scenario.js';

const acquire = 'Txn: if leader/a does not exist: put leader/a';
const elected = `LeaseGrant\n${acquire} (lease 1)`;
const leaseError = { ...injectedError, message: 'etcdserver: requested lease not found' };

describe('lost-lease', () => {
  describe('after a lock has expired', () => {
    const baseline = `${elected}\nLeaseKeepAlive 1\nPut jobs/a`;
    const lost = `${elected}\nLeaseKeepAlive 1 !lease-expired`;
    const scenario = { baseline, trace: `${lost}\nPut jobs/a`, failure: wrongValue };
    const output = [`{"level":"warn","logger":"etcd-client","error":"${leaseError.message}"}`];

    it('flags a former leader that keeps writing', () => {
      expect(judge(scenario)).toEqual({
        verdict: 'finding lost-lease',
        proof: [`${acquire} (lock acquired)`, 'Put jobs/a (written without the lock)'],
        next: undefined,
      });
    });

    it.each([
      ['a test', {}],
      ['a command without a runner', failedCommand],
    ])('flags it although %s prints a warning about the lease', (_, overrides) => {
      expect(judge({ ...scenario, output, overrides }).verdict).toBe('finding lost-lease');
    });

    it('is to review if the test only reports the lease error', () => {
      expect(judge({ ...scenario, failure: leaseError }).verdict).toBe('to-review lost-lease');
    });

    it('accepts a write that is conditional on the lock', () => {
      const write = 'Txn: if leader/a is unchanged: put jobs/a';
      const scripts = {
        baseline: `${elected}\n${write}`,
        trace: `${elected}\n${write} -> condition did not hold !lease-expired`,
      };

      expect(judge({ ...scenario, ...scripts }).verdict).toBe('expected fault-effect');
    });

    it('accepts a leader that is elected again before it writes', () => {
      const trace = `${lost}\nLeaseGrant\n${acquire} (lease 2)\nPut jobs/a`;

      expect(judge({ ...scenario, trace }).verdict).toBe('expected fault-effect');
    });
  });

  it('accepts a write after an ordinary key has expired', () => {
    const baseline = 'LeaseGrant\nPut cache/a (lease 1)\nPut jobs/a';

    expect(
      judge({ baseline, trace: `${baseline} !lease-expired`, failure: wrongValue }).verdict,
    ).toBe('expected fault-effect');
  });

  describe('after etcd has rejected a write because of its lease', () => {
    const baseline = 'LeaseGrant\nPut sessions/a (lease 1)';
    const trace = `${baseline} !lease-expired`;

    it('flags a call that hides the error', () => {
      expect(judge({ baseline, trace, failure: wrongValue })).toMatchObject({
        verdict: 'finding lost-lease',
        proof: ['Put sessions/a (rejected)'],
      });
    });

    it('is to review if the test may have discarded the error itself', () => {
      const failure = { ...wrongValue, mayIgnoreErrors: true };

      expect(judge({ baseline, trace, failure }).verdict).toBe('to-review lost-lease');
    });

    it.each([
      leaseError,
      { ...wrongValue, message: 'expected no error, got: requested lease not found' },
      { ...injectedError, message: 'SessionError: could not save' },
    ])('accepts a call that returns $message', (failure) => {
      expect(judge({ baseline, trace, failure }).verdict).toBe('passed-up injected-error');
    });

    it('accepts a retry with a new lease', () => {
      const retried = `${trace}\nLeaseGrant\nPut sessions/a (lease 2)`;

      expect(judge({ baseline, trace: retried, failure: wrongValue }).verdict).toBe(
        'expected fault-effect',
      );
    });

    it('accepts a write that is rejected in the baseline too', () => {
      const provoked = 'Put sessions/b (lease 9)\nLeaseGrant\nGet sessions/a';

      expect(
        judge({ baseline: provoked, trace: `${provoked} !lease-expired`, failure: wrongValue })
          .verdict,
      ).toBe('expected fault-effect');
    });
  });

  it.each([
    ['a lock that was released before', `${elected}\nDelete leader/a\nPut cache/a (lease 1)`],
    ['a record with a TTL', 'LeaseGrant\nTxn: if users/a does not exist: put users/a (lease 1)'],
  ])('accepts a write after the lease of %s has expired', (_, setUp) => {
    const scripts = {
      baseline: `${setUp}\nPut jobs/a`,
      trace: `${setUp}\nPut jobs/a !lease-expired`,
    };

    expect(judge({ ...scripts, failure: wrongValue }).verdict).toBe('expected fault-effect');
  });

  it.each([
    ['before it could know about the expiry', 'Put jobs/a !lease-expired', 'undecided'],
    [
      'long after a renewal has failed',
      'LeaseKeepAlive 1 !lease-expired\n@3000 Put jobs/a',
      'to-review',
    ],
  ])('does not count a passing test as survived if the leader writes %s', (_, rest, category) => {
    const baseline = `${elected}\nLeaseKeepAlive 1\nPut jobs/a`;

    expect(judge({ baseline, trace: `${elected}\n${rest}` }).verdict).toBe(
      `${category} lost-lease`,
    );
  });

  it('names the rule when --strict turns a run to review into a finding', () => {
    const scripts = {
      baseline: `${elected}\nPut jobs/a`,
      trace: `${elected}\nPut jobs/a !lease-expired`,
      failure: leaseError,
    };

    expect(judge(scripts).verdict).toBe('to-review lost-lease');
    expect(judge({ ...scripts, isStrict: true }).verdict).toBe('finding lost-lease');
  });
});
