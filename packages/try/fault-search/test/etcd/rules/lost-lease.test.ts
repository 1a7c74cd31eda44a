import { describe, expect, it } from 'vitest';
import { ignoredLeaseError, writeWithoutLease } from '../../../src/etcd/rules/lost-lease.js';
import { recordRun } from '../scripted-run.js';
import {
  categorize,
  checkRule,
  classifyRun,
  failedCommand,
  injectedError,
  wrongValue,
} from './scenario.js';
import type { Case } from './scenario.js';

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

describe('a write after the loss of a lock', () => {
  const noticed = `${elected}\n@100 LeaseKeepAlive 1 !lease-expired\nPut jobs/a`;
  const cached = 'LeaseGrant\nPut cache/a (lease 1)';

  it.each<Case>([
    ['undecided', 'the writes end 1 s after the notice', { trace: `${noticed}\n@1100 Put jobs/b` }],
    ['to-review', 'the writes go on for longer', { trace: `${noticed}\n@1101 Put jobs/b` }],
    [
      'undecided',
      'its condition also holds for another leader',
      { trace: `${elected}\nTxn: if leader/a exists: put jobs/a !lease-expired` },
    ],
    [
      'undecided',
      'the lease expires just before the release',
      { trace: `${elected}\nDelete leader/a !lease-expired\nPut jobs/a` },
    ],
    [
      'no match',
      'the lock is only acquired afterwards',
      { trace: `${cached}\nPut jobs/a !lease-expired\nLeaseGrant\n${acquire} (lease 2)` },
    ],
  ])('returns "%s" when %s', (category, _, changes) => {
    expect(categorize(writeWithoutLease, { baseline: elected, trace: noticed, ...changes })).toBe(
      category,
    );
  });

  it('is not guarded by a condition on the lock if it is in the else branch', () => {
    const lock = 'LeaseGrant\nTxn: if locks/{lease} does not exist: put locks/{lease} (lease 1)';
    const trace = `${lock}\nTxn: if locks/{lease} exists: nothing; else put jobs/a !lease-expired`;
    const { seen } = recordRun({ trace });
    Object.assign(seen.at(-1)!, { answer: 'condition did not hold' });

    expect(categorize(writeWithoutLease, { baseline: lock, trace, overrides: { seen } })).toBe(
      'undecided',
    );
  });
});

describe('a request that etcd rejects because of its lease', () => {
  const baseline = 'LeaseGrant\n@10 Put a (lease 1)';
  const scenario = { baseline, trace: `${baseline} !lease-expired`, failure: wrongValue };

  it.each<Case>([
    ['finding', 'the test fails at once', { trace: `${scenario.trace}\n@10 fail` }],
    [
      'no match',
      'it only revokes the lease',
      { trace: 'LeaseGrant\nLeaseRevoke 1 !lease-expired' },
    ],
    [
      'no match',
      'it is no write',
      { trace: 'LeaseGrant\nGet a -> refused: requested lease not found !lease-expired' },
    ],
    ['no match', 'the fault was no expiry', { trace: 'LeaseGrant !refused\nPut a (lease 1)' }],
  ])('returns "%s" when %s', (category, _, changes) => {
    expect(categorize(ignoredLeaseError, { ...scenario, ...changes })).toBe(category);
  });

  it.each([
    ['did not report', []],
    ['only logged', [leaseError.message]],
  ])('says that background work %s the error', (reaction, output) => {
    const callers = { 'Put a#1': {} };

    expect(checkRule(ignoredLeaseError, { ...scenario, callers, output })?.message).toContain(
      reaction,
    );
  });
});
