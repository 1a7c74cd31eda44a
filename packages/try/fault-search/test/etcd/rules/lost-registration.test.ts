import { describe, expect, it } from 'vitest';
import {
  lostRegistration,
  unnoticedLostRegistration,
} from '../../../src/etcd/rules/lost-registration.js';
import { recordRun } from '../scripted-run.js';
import {
  categorize,
  classifyRun,
  getHoldMs,
  injectedError,
  killed,
  wrongValue,
} from './scenario.js';
import type { Case } from './scenario.js';

const put = 'Put services/a';
const heldControl = `LeaseGrant\n${put} (lease 1)\nLeaseKeepAlive 1\nGet services/a\n@3000 LeaseKeepAlive 1\n@12000 LeaseKeepAlive 1\n@14000 cleanup`;
const registerAgain = `LeaseGrant\n${put} (lease 2)`;

function createScripts(write = put) {
  const start = `LeaseGrant\n${write} (lease 1)\nLeaseKeepAlive 1`;
  return {
    baseline: `${start}\n@500 LeaseKeepAlive 1\n@1000 cleanup\nLeaseRevoke 1`,
    lost: `${start}\n@500 LeaseKeepAlive 1 !lease-expired`,
    // A run in which a lease renewal is lost. The test still passes, which shows that the client
    // renews the lease in the background.
    comparisonRun: { trace: `${start} !renewal-lost\n@500 LeaseKeepAlive 1\n@1000 cleanup` },
  };
}

describe('the lost-registration rule, which detects a service that does not register again after its lease expires', () => {
  const { baseline, lost, comparisonRun } = createScripts();
  const scenario = { baseline, trace: `${lost}\n@10000 cleanup`, failure: wrongValue };

  it('requests an extra run that drops a lease renewal, to learn whether the test or the application renews the lease', () => {
    expect(classifyRun(scenario)).toMatchObject({
      verdict: 'to-review lost-registration',
      next: { purpose: 'probe', fault: { name: 'LeaseKeepAlive {lease}', kind: 'renewal-lost' } },
    });
  });

  it('reports a bug when the expired key is never written again', () => {
    expect(classifyRun({ ...scenario, comparisonRun })).toEqual({
      verdict: 'finding lost-registration',
      proof: [`${put} (registered)`, 'LeaseKeepAlive 1 (never registered again)'],
      next: undefined,
    });
  });

  it('still reports the bug when the client logged that the lease is gone', () => {
    const output = ['{"level":"warn","msg":"lease keepalive","error":"requested lease not found"}'];

    expect(classifyRun({ ...scenario, comparisonRun, output }).verdict).toBe(
      'finding lost-registration',
    );
  });

  it('reports a bug when the client stops renewing the lease after its stream is closed', () => {
    const trace = `LeaseGrant\n${put} (lease 1)\nLeaseKeepAlive 1 !renewal-lost\n@2000 expire\n@10000 cleanup`;

    expect(classifyRun({ ...scenario, trace }).verdict).toBe('finding lost-registration');
  });

  it('reports no bug when the test itself renews the lease', () => {
    const failedComparisonRun = { ...comparisonRun, failure: injectedError };

    expect(
      classifyRun({ ...scenario, trace: lost, comparisonRun: failedComparisonRun }).verdict,
    ).toBe('expected fault-effect');
  });

  it('reports no bug when the application returns the lease error to the test', () => {
    const failure = { ...injectedError, message: 'etcdserver: requested lease not found' };

    expect(classifyRun({ ...scenario, failure }).verdict).toBe('propagated injected-error');
  });

  it('reports no bug when the application registers again', () => {
    expect(classifyRun({ baseline, trace: `${lost}\n${registerAgain}` }).verdict).toBe('survived');
  });

  it('ignores an expired lease that the application had already replaced before the fault', () => {
    const start = `LeaseGrant\n${put} (lease 1)\nLeaseKeepAlive 1 -> lease is gone\n${registerAgain}`;
    const scripts = {
      baseline: `${start}\nLeaseKeepAlive 2\n@10000 cleanup`,
      trace: `${start}\nLeaseKeepAlive 2 !renewal-lost\nLeaseKeepAlive 2\n@10000 cleanup`,
    };

    expect(classifyRun(scripts).verdict).toBe('survived');
  });

  it('reports no bug when the expired key belonged to a leader that then steps down', () => {
    const election = createScripts('Txn: if leader/a does not exist: put leader/a');
    const trace = `${election.lost}\n@1000 cleanup`;

    expect(classifyRun({ ...election, trace, failure: wrongValue }).verdict).toBe(
      'expected fault-effect',
    );
  });

  describe('when the test ends soon after the lease has expired', () => {
    const shortScenario = { ...scenario, comparisonRun, trace: `${lost}\n@1000 cleanup` };

    it('requests a rerun in which the test is paused, to give the application more time', () => {
      expect(classifyRun(shortScenario)).toMatchObject({
        verdict: 'to-review lost-registration',
        next: { purpose: 'repetition', hold: {} },
      });
    });

    it('reports a bug when the key stays missing even in a longer rerun', () => {
      const longerRun = { trace: `${lost}\n@7000 cleanup`, failure: wrongValue };

      expect(classifyRun({ ...shortScenario, longerRun, heldControl }).verdict).toBe(
        'finding lost-registration',
      );
    });

    it('reports no bug when a longer rerun shows that the application registers again', () => {
      const longerRun = { trace: `${lost}\n@5500 ${registerAgain}\ncleanup`, failure: wrongValue };

      expect(classifyRun({ ...shortScenario, longerRun })).toMatchObject({
        verdict: 'expected lost-registration',
        next: undefined,
      });
    });
  });

  it('stays undecided when the test passes and ends before the next lease renewal', () => {
    const registered = `LeaseGrant\n${put} (lease 1)\nLeaseKeepAlive 1\nGet config/a`;

    expect(
      classifyRun({ baseline: registered, trace: `${registered} !lease-expired` }),
    ).toMatchObject({
      verdict: 'undecided lost-registration',
      next: undefined,
    });
  });

  describe('when the test fails before the next lease renewal, and deregisters before its cleanup', () => {
    const registered = `LeaseGrant\n${put} (lease 1)\nLeaseKeepAlive 1\nGet services/a`;
    const failure = { ...wrongValue, isHoldable: true };
    const failed = `${registered} !lease-expired\nfail`;
    const unnoticed = {
      baseline: `${registered}\nDelete services/a\ncleanup`,
      trace: `${failed}\ncleanup`,
      failure,
      comparisonRun,
    };

    it('requests a hold that includes the renewal', () => {
      const { next } = classifyRun(unnoticed);

      expect(next?.purpose === 'repetition' && next.hold?.maxMs).toBeGreaterThan(6_500);
    });

    const ignored = { trace: `${failed}\n@1000 LeaseKeepAlive 1\n@30000 cleanup`, failure };

    it('holds the run without the fault before it deregisters', () => {
      expect(classifyRun({ ...unnoticed, longerRun: ignored }).next).toMatchObject({
        purpose: 'control',
        hold: { request: { name: 'Get services/a' } },
      });
    });

    it('asks for a review if the renewals also end during a hold without the fault', () => {
      const heldControl = `${registered}\n@3000 LeaseKeepAlive 1\n@14000 cleanup`;

      expect(classifyRun({ ...unnoticed, longerRun: ignored, heldControl }).verdict).toBe(
        'to-review lost-registration',
      );
    });

    it('does not hide a hang', () => {
      const retry = 'Put jobs/a (lease 1)';
      const trace = `${registered} !lease-expired\n${retry}\n${retry}\n@1000 exit`;

      expect(
        classifyRun({ baseline: `${registered}\ncleanup`, trace, overrides: killed }).verdict,
      ).toBe('finding hung');
    });

    it.each([
      ['finding', 'ignores the expiry', '@1000 LeaseKeepAlive 1'],
      ['expected', 'registers again', `@1000 LeaseKeepAlive 1\n${registerAgain}`],
      ['to-review', 'never renews the lease', ''],
    ])('returns "%s" when the held application %s', (category, _, reaction) => {
      const longerRun = { trace: `${failed}\n${reaction}\n@30000 cleanup`, failure };

      expect(classifyRun({ ...unnoticed, longerRun, heldControl }).verdict).toBe(
        `${category} lost-registration`,
      );
    });
  });
});

describe('the lost-registration rule alone', () => {
  const { baseline, lost, comparisonRun } = createScripts();
  const leased = `LeaseGrant\n${put} (lease 1)`;
  const renewed = `${leased}\nLeaseKeepAlive 1`;
  const end = '@10000 cleanup';
  const scenario = { baseline, comparisonRun, trace: `${lost}\n${end}`, failure: wrongValue };
  const unread = { finalState: undefined };

  describe('after etcd has reported the expiry', () => {
    it.each<Case>([
      ['to-review', 'the test passes', { failure: undefined }],
      [
        'no match',
        'the test passes, and the key returns in a rerun',
        { trace: lost, failure: undefined, longerRun: { trace: `${lost}\n${registerAgain}` } },
      ],
      ['no match', 'the lease is normally not renewed', { baseline: leased }],
      [
        'finding',
        'the lease normally has another ID',
        { baseline: `LeaseGrant\n${registerAgain}\nLeaseKeepAlive 2` },
      ],
      [
        'no match',
        'the test has granted the lease',
        { callers: { 'LeaseGrant#1': { isTest: true } } },
      ],
      [
        'finding',
        'another write to the key follows',
        { trace: `${lost}\nTxn: put services/a\n${end}` },
      ],
      [
        'finding',
        'the key is put again with the expired lease',
        { trace: `${lost}\n${put} (lease 1)\n${end}` },
      ],
      [
        'finding',
        'the key was deleted before its registration',
        { trace: `@5 Delete services/a\n${lost}\n${end}` },
      ],
      [
        'no match',
        'the lease was revoked before',
        { trace: `${renewed}\nLeaseRevoke 1\nLeaseKeepAlive 1 !lease-expired\n${end}` },
      ],
      [
        'no match',
        'the registration itself got the fault',
        { trace: `${leased} !answer-lost\nexpire\nLeaseKeepAlive 1\n${end}` },
      ],
    ])('returns "%s" when %s', (category, _, changes) => {
      expect(categorize(lostRegistration, { ...scenario, ...changes })).toBe(category);
    });

    it('holds the test for 6.5 s after the notice', () => {
      const trace = `${renewed}\n@100 Get a !lease-expired\n@400 LeaseKeepAlive 1`;

      expect(getHoldMs(lostRegistration, { ...scenario, trace })).toBe(300 + 6_500);
    });

    it('does not hold the cleanup if the key is normally removed before it', () => {
      const baseline = `${renewed}\n@999 LeaseRevoke 1\n@1000 cleanup`;

      expect(getHoldMs(lostRegistration, { ...scenario, baseline, trace: lost })).toBeUndefined();
    });

    // The fault hits at 500 ms, so the lease must last until 6000 ms. Its TTL is 10 s.
    const control = (steps: string): string =>
      `${renewed}\n@500 LeaseKeepAlive 1\n${steps}\n${end}`;

    it.each<Case>([
      [
        'finding',
        'renews within half of the TTL',
        { heldControl: control('@1000 LeaseKeepAlive 1') },
      ],
      ['undecided', 'stops renewing earlier', { heldControl: control('@999 LeaseKeepAlive 1') }],
      [
        'finding',
        'deregisters after the hold',
        { heldControl: control('@3000 LeaseKeepAlive 1\n@5999 LeaseRevoke 1') },
      ],
      [
        'undecided',
        'deregisters during the hold',
        { heldControl: control('@3000 LeaseKeepAlive 1\n@5998 LeaseRevoke 1') },
      ],
      [
        'undecided',
        'fails to register',
        { heldControl: control('Delete services/a').replace('(lease 1)', '(lease 2)') },
      ],
      ['undecided', 'never registers', { heldControl: control('').replace(put, 'Put other') }],
    ])('returns "%s" when a held run without the fault %s', (category, _, changes) => {
      expect(
        categorize(lostRegistration, { ...scenario, trace: lost, longerRun: scenario, ...changes }),
      ).toBe(category);
    });
  });

  describe('after the renewals have stopped', () => {
    const stopped = `${renewed}\nLeaseKeepAlive 1 !renewal-lost`;
    const trace = `${stopped}\nexpire\n${end}`;
    const processKilled = `${renewed}\nPut a !killed-after\nexpire\n${end}`;

    it.each<Case>([
      ['finding', 'there is one renewal less than usual', {}],
      ['no match', 'there are as many renewals as usual', { baseline: renewed }],
      [
        'no match',
        'the key is normally not registered',
        { baseline: 'LeaseGrant\nLeaseKeepAlive 1' },
      ],
      ['no match', 'the key still exists', { trace: `${stopped}\n${end}` }],
      ['no match', 'the fault has killed the process', { trace: processKilled }],
      [
        'no match',
        'the keys are unknown after such a kill',
        { trace: processKilled, overrides: unread },
      ],
      [
        'no match',
        'the keys are unknown, but the test got the notice as an error',
        {
          trace: `${leased}\nexpire\nLeaseKeepAlive 1\nLeaseKeepAlive 1 !renewal-lost`,
          failure: injectedError,
          overrides: unread,
        },
      ],
      [
        'no match',
        'the application cannot know of the expiry yet',
        { trace: `${renewed}\nGet a !lease-expired\n${end}` },
      ],
      [
        'no match',
        'the application deregisters',
        { trace: `${stopped}\n@10000 LeaseRevoke 1\n${end}` },
      ],
      [
        'no match',
        'the cleanup of a passed test deregisters',
        { trace: `${trace}\nLeaseRevoke 1`, failure: undefined },
      ],
      ['finding', 'the cleanup of a failed test deregisters', { trace: `${trace}\nLeaseRevoke 1` }],
    ])('returns "%s" when %s', (category, _, changes) => {
      expect(categorize(lostRegistration, { ...scenario, trace, ...changes })).toBe(category);
    });
  });

  describe('before the application can notice the expiry', () => {
    const trace = `${renewed}\nGet a !lease-expired`;

    it.each<Case>([
      [
        'undecided',
        'a key without a lease was written first',
        { baseline: `Put a\n${baseline}`, trace: `Put a\n${trace}` },
      ],
      [
        'undecided',
        'the faulted request writes the key too',
        { trace: `${renewed}\nTxn: put services/a !lease-expired` },
      ],
      ['no match', 'the notice has arrived after all', { trace: lost }],
      [
        'no match',
        'the faulted request deregisters',
        { trace: `${renewed}\nLeaseRevoke 1 !lease-expired` },
      ],
      ['no match', 'the test fails, and has no step to hold', { baseline: renewed }],
      [
        'undecided',
        'the test fails in a callback',
        { baseline: renewed, failure: { ...wrongValue, isHoldable: false } },
      ],
    ])('returns "%s" when %s', (category, _, changes) => {
      expect(categorize(unnoticedLostRegistration, { ...scenario, trace, ...changes })).toBe(
        category,
      );
    });

    it.each([
      [30_000, 21_500],
      [30_002, undefined],
      [undefined, undefined],
    ])(
      'holds the test until the next renewal only for a TTL of up to 30 s (%s ms)',
      (ttlMs, holdMs) => {
        const { seen } = recordRun({ trace });
        Object.assign(seen[0]!, { ttlMs });

        expect(
          getHoldMs(unnoticedLostRegistration, { ...scenario, trace, overrides: { seen } }),
        ).toBe(holdMs);
      },
    );
  });
});
