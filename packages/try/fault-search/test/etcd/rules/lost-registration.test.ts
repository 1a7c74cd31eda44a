import { describe, expect, it } from 'vitest';
import { injectedError, classifyRun, killed, wrongValue } from './scenario.js';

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
