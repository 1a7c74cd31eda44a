import { describe, expect, it } from 'vitest';
import { failedCommand, injectedError, classifyRun, wrongValue } from './scenario.js';

const acquire = 'Txn: if leader/a does not exist: put leader/a';
const elected = `LeaseGrant\n${acquire} (lease 1)`;
const leaseError = { ...injectedError, message: 'etcdserver: requested lease not found' };

describe('the lost-lease rule, which detects an application that ignores the expiry of its lease', () => {
  describe("when a leader's lock has expired", () => {
    const baseline = `${elected}\nLeaseKeepAlive 1\nPut jobs/a`;
    const lost = `${elected}\nLeaseKeepAlive 1 !lease-expired`;
    const scenario = { baseline, trace: `${lost}\nPut jobs/a`, failure: wrongValue };
    const output = [`{"level":"warn","logger":"etcd-client","error":"${leaseError.message}"}`];

    it('reports a bug when the former leader keeps writing', () => {
      expect(classifyRun(scenario)).toEqual({
        verdict: 'finding lost-lease',
        proof: [`${acquire} (lock acquired)`, 'Put jobs/a (written without the lock)'],
        next: undefined,
      });
    });

    it.each([
      ['a test', {}],
      ['a command without a runner', failedCommand],
    ])('still reports the bug when %s prints a warning about the lease', (_, overrides) => {
      expect(classifyRun({ ...scenario, output, overrides }).verdict).toBe('finding lost-lease');
    });

    it('asks for a manual review when the test fails with the lease error itself', () => {
      expect(classifyRun({ ...scenario, failure: leaseError }).verdict).toBe(
        'to-review lost-lease',
      );
    });

    it('reports no bug when the write is conditional on still holding the lock', () => {
      const write = 'Txn: if leader/a is unchanged: put jobs/a';
      const scripts = {
        baseline: `${elected}\n${write}`,
        trace: `${elected}\n${write} -> condition did not hold !lease-expired`,
      };

      expect(classifyRun({ ...scenario, ...scripts }).verdict).toBe('expected fault-effect');
    });

    it.each([
      ['Txn: if locks/{lease} has the same create revision: put jobs/a', 'expected fault-effect'],
      ['Txn: if jobs/a is unchanged and locks/{lease} exists: put jobs/a', 'expected fault-effect'],
      ['Txn: if locks/{lease} does not exist: put jobs/a', 'finding lost-lease'],
      ['Put jobs/a', 'finding lost-lease'],
    ])('judges `%s` by whether etcd has checked the lock', (write, verdict) => {
      const lock = 'LeaseGrant\nTxn: if locks/{lease} does not exist: put locks/{lease} (lease 1)';
      const scripts = {
        baseline: `${lock}\n${write}`,
        trace: `${lock}\n${write} !lease-expired`,
      };

      expect(classifyRun({ ...scenario, ...scripts }).verdict).toBe(verdict);
    });

    it('reports no bug when the leader is elected again before it writes', () => {
      const trace = `${lost}\nLeaseGrant\n${acquire} (lease 2)\nPut jobs/a`;

      expect(classifyRun({ ...scenario, trace }).verdict).toBe('expected fault-effect');
    });
  });

  it('reports no bug when the expired key was ordinary data and not a lock', () => {
    const baseline = 'LeaseGrant\nPut cache/a (lease 1)\nPut jobs/a';

    expect(
      classifyRun({ baseline, trace: `${baseline} !lease-expired`, failure: wrongValue }).verdict,
    ).toBe('expected fault-effect');
  });

  describe('when etcd has rejected a write because its lease has expired', () => {
    const baseline = 'LeaseGrant\nPut sessions/a (lease 1)';
    const trace = `${baseline} !lease-expired`;

    it('reports a bug when the application hides the error', () => {
      expect(classifyRun({ baseline, trace, failure: wrongValue })).toMatchObject({
        verdict: 'finding lost-lease',
        proof: ['Put sessions/a (rejected)'],
      });
    });

    it('asks for a manual review when the test itself may have ignored the error', () => {
      const failure = { ...wrongValue, mayIgnoreErrors: true };

      expect(classifyRun({ baseline, trace, failure }).verdict).toBe('to-review lost-lease');
    });

    it.each([
      leaseError,
      { ...wrongValue, message: 'expected no error, got: requested lease not found' },
      { ...injectedError, message: 'SessionError: could not save' },
    ])('reports no bug when the test fails with the error $message', (failure) => {
      expect(classifyRun({ baseline, trace, failure }).verdict).toBe('propagated injected-error');
    });

    it.each([
      ['to-review', undefined],
      ['finding', 'checked'],
    ] as const)(
      'returns "%s" for a logged error whose path to the test is %s',
      (category, errorPath) => {
        const details = {
          output: [leaseError.message],
          callers: { 'Put sessions/a#1': { errorPath } },
        };

        expect(classifyRun({ baseline, trace, failure: wrongValue, ...details }).verdict).toBe(
          `${category} lost-lease`,
        );
      },
    );

    it('does not blame the application for a write after the test has failed', () => {
      const late = 'LeaseGrant\nGet sessions/a !lease-expired\nfail\nPut sessions/a (lease 1)';
      const scripts = { baseline: `${baseline}\nGet sessions/a`, trace: late };

      expect(classifyRun({ ...scripts, failure: wrongValue }).verdict).toBe(
        'expected fault-effect',
      );
    });

    it('reports no bug when the application retries with a new lease', () => {
      const retried = `${trace}\nLeaseGrant\nPut sessions/a (lease 2)`;

      expect(classifyRun({ baseline, trace: retried, failure: wrongValue }).verdict).toBe(
        'expected fault-effect',
      );
    });

    it('reports no bug when etcd also rejects the write without a fault', () => {
      const provoked = 'Put sessions/b (lease 9)\nLeaseGrant\nGet sessions/a';

      expect(
        classifyRun({
          baseline: provoked,
          trace: `${provoked} !lease-expired`,
          failure: wrongValue,
        }).verdict,
      ).toBe('expected fault-effect');
    });
  });

  it.each([
    ['a lock that was released before', `${elected}\nDelete leader/a\nPut cache/a (lease 1)`],
    ['a record with a TTL', 'LeaseGrant\nTxn: if users/a does not exist: put users/a (lease 1)'],
  ])('reports no bug for a later write when the expired lease belonged to %s', (_, setUp) => {
    const scripts = {
      baseline: `${setUp}\nPut jobs/a`,
      trace: `${setUp}\nPut jobs/a !lease-expired`,
    };

    expect(classifyRun({ ...scripts, failure: wrongValue }).verdict).toBe('expected fault-effect');
  });

  it.each([
    ['before it could know about the expiry', 'Put jobs/a !lease-expired', 'undecided'],
    [
      'long after a renewal has failed',
      'LeaseKeepAlive 1 !lease-expired\n@3000 Put jobs/a',
      'to-review',
    ],
  ])(
    'does not trust a passing test when a leader with an expired lease writes %s',
    (_, rest, category) => {
      const baseline = `${elected}\nLeaseKeepAlive 1\nPut jobs/a`;

      expect(classifyRun({ baseline, trace: `${elected}\n${rest}` }).verdict).toBe(
        `${category} lost-lease`,
      );
    },
  );

  it('reports a bug instead of asking for a review with --strict, under the same rule name', () => {
    const scripts = {
      baseline: `${elected}\nPut jobs/a`,
      trace: `${elected}\nPut jobs/a !lease-expired`,
      failure: leaseError,
    };

    expect(classifyRun(scripts).verdict).toBe('to-review lost-lease');
    expect(classifyRun({ ...scripts, isStrict: true }).verdict).toBe('finding lost-lease');
  });
});
