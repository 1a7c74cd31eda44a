import { describe, expect, it } from 'vitest';
import { injectedError, judge, wrongValue } from './scenario.js';

const put = 'Put services/a';
const registerAgain = `LeaseGrant\n${put} (lease 2)`;

function createScripts(write = put) {
  const start = `LeaseGrant\n${write} (lease 1)\nLeaseKeepAlive 1`;
  return {
    baseline: `${start}\n@500 LeaseKeepAlive 1\n@1000 cleanup\nLeaseRevoke 1`,
    lost: `${start}\n@500 LeaseKeepAlive 1 !lease-expired`,
    // The client renews in the background, so the test does not notice a closed stream.
    probe: { trace: `${start} !renewal-lost\n@500 LeaseKeepAlive 1\n@1000 cleanup` },
  };
}

describe('lost-registration', () => {
  const { baseline, lost, probe } = createScripts();
  const scenario = { baseline, trace: `${lost}\n@10000 cleanup`, failure: wrongValue };

  it('asks for a lost renewal, to learn whether the test renews the lease itself', () => {
    expect(judge(scenario)).toMatchObject({
      verdict: 'to-review lost-registration',
      next: { purpose: 'probe', fault: { name: 'LeaseKeepAlive {lease}', kind: 'renewal-lost' } },
    });
  });

  it('flags a key that was never written again', () => {
    expect(judge({ ...scenario, probe })).toEqual({
      verdict: 'finding lost-registration',
      proof: [`${put} (registered)`, 'LeaseKeepAlive 1 (never registered again)'],
      next: undefined,
    });
  });

  it('flags it although the client logged the loss', () => {
    const output = ['{"level":"warn","msg":"lease keepalive","error":"requested lease not found"}'];

    expect(judge({ ...scenario, probe, output }).verdict).toBe('finding lost-registration');
  });

  it('flags a client that stops renewing when its stream is closed', () => {
    const trace = `LeaseGrant\n${put} (lease 1)\nLeaseKeepAlive 1 !renewal-lost\n@2000 expire\n@10000 cleanup`;

    expect(judge({ ...scenario, trace }).verdict).toBe('finding lost-registration');
  });

  it('accepts a test that renews the lease itself', () => {
    const failedProbe = { ...probe, failure: injectedError };

    expect(judge({ ...scenario, trace: lost, probe: failedProbe }).verdict).toBe(
      'expected fault-effect',
    );
  });

  it('accepts an application that reports the loss', () => {
    const failure = { ...injectedError, message: 'etcdserver: requested lease not found' };

    expect(judge({ ...scenario, failure }).verdict).toBe('passed-up injected-error');
  });

  it('accepts an application that registers again', () => {
    expect(judge({ baseline, trace: `${lost}\n${registerAgain}` }).verdict).toBe('survived');
  });

  it('accepts a leader that gives up', () => {
    const election = createScripts('Txn: if leader/a does not exist: put leader/a');
    const trace = `${election.lost}\n@1000 cleanup`;

    expect(judge({ ...election, trace, failure: wrongValue }).verdict).toBe(
      'expected fault-effect',
    );
  });

  describe('in a test that ends soon', () => {
    const brief = { ...scenario, probe, trace: `${lost}\n@1000 cleanup` };

    it('asks for a held run', () => {
      expect(judge(brief)).toMatchObject({
        verdict: 'to-review lost-registration',
        next: { purpose: 'repetition', hold: {} },
      });
    });

    it('flags a key that stays missing in the held run', () => {
      const held = { trace: `${lost}\n@7000 cleanup`, failure: wrongValue };

      expect(judge({ ...brief, held }).verdict).toBe('finding lost-registration');
    });

    it('accepts a recovery after a backoff', () => {
      const held = { trace: `${lost}\n@5500 ${registerAgain}\ncleanup`, failure: wrongValue };

      expect(judge({ ...brief, held })).toMatchObject({
        verdict: 'expected lost-registration',
        next: undefined,
      });
    });
  });

  it('stays undecided if the test passes before the next renewal', () => {
    const registered = `LeaseGrant\n${put} (lease 1)\nLeaseKeepAlive 1\nGet config/a`;

    expect(judge({ baseline: registered, trace: `${registered} !lease-expired` })).toMatchObject({
      verdict: 'undecided lost-registration',
      next: undefined,
    });
  });
});
