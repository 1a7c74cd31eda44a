import { describe, expect, it } from 'vitest';
import { injectedError, judge, wrongValue } from './scenario.js';

const acquire = 'Txn: if locks/a does not exist: put locks/a';
const release = 'Txn: if locks/a has the same value: delete locks/a';

function createLeak(acquisition = acquire, read = 'Get jobs/a', unlock = release) {
  return {
    baseline: `${acquisition}\n${read}\n${unlock}`,
    trace: `${acquisition}\n${read} !answer-lost`,
    failure: injectedError,
    probe: { trace: `${acquisition} !refused`, failure: injectedError },
  };
}

describe('leaked-lock', () => {
  const leak = createLeak();

  it('asks for a fault in the acquisition, to learn whether one call sent both requests', () => {
    const { baseline, trace, failure } = leak;

    expect(judge({ baseline, trace, failure })).toMatchObject({
      verdict: 'to-review leaked-lock',
      next: { purpose: 'probe', fault: { name: acquire, count: 1, kind: 'refused' } },
    });
  });

  it('flags a call that keeps its lock, although it returns the injected error', () => {
    expect(judge(leak)).toEqual({
      verdict: 'finding leaked-lock',
      proof: [`${acquire} (acquired, and never released)`],
      next: undefined,
    });
  });

  it('flags a lock of the v2 API', () => {
    const scenario = createLeak(
      'PUT /v2/keys/locks/a if it does not exist',
      'GET /v2/keys/jobs/a',
      'DELETE /v2/keys/locks/a if it has the same value',
    );

    expect(judge(scenario).verdict).toBe('finding leaked-lock');
  });

  it('flags a lock that the baseline releases by revoking its lease', () => {
    const acquisition = 'LeaseGrant\nTxn: if busy/a does not exist: put busy/a (lease 1)';

    expect(judge(createLeak(acquisition, 'Get jobs/a', 'LeaseRevoke 1')).verdict).toBe(
      'finding leaked-lock',
    );
  });

  it("does not take the test's cleanup for a release", () => {
    const trace = `${leak.trace}\ncleanup\nDelete all below locks/`;

    expect(judge({ ...leak, trace }).verdict).toBe('finding leaked-lock');
  });

  it('accepts a lock that the aborted test never released', () => {
    const probe = { ...leak.probe, failure: { ...injectedError, line: 12 } };

    expect(judge({ ...leak, probe })).toMatchObject({
      verdict: 'passed-up injected-error',
      next: undefined,
    });
  });

  it.each([
    ['releases the lock after the error', `${leak.trace}\n${release}`],
    ['fails to release the lock', `${acquire}\nGet jobs/a\n${release} !refused`],
    ['never got the lock', `direct: Put locks/a\n${leak.trace}`],
  ])('accepts a call that %s', (_, trace) => {
    expect(judge({ ...leak, trace }).verdict).toBe('passed-up injected-error');
  });

  it('accepts a key that is named after its own lease', () => {
    const key = 'locks/a/{lease}';
    const acquisition = `LeaseGrant\nTxn: if ${key} does not exist: put ${key}; else get ${key} (lease 1)`;

    expect(judge(createLeak(acquisition, 'Get all below locks/a/', `Delete ${key}`)).verdict).toBe(
      'passed-up injected-error',
    );
  });

  it('accepts a key that the baseline keeps too', () => {
    expect(judge({ ...leak, baseline: `${acquire}\nGet jobs/a` }).verdict).toBe(
      'passed-up injected-error',
    );
  });

  it('accepts an ordinary record that was created conditionally', () => {
    const create = 'Txn: if users/ann does not exist: put users/ann';

    expect(judge(createLeak(create, 'Get users/ann', 'Delete users/ann')).verdict).toBe(
      'passed-up injected-error',
    );
  });

  it('does not apply if the failed request was retried', () => {
    const trace = `${leak.trace}\nGet jobs/a`;

    expect(judge({ ...leak, trace, failure: wrongValue }).verdict).not.toContain('leaked-lock');
  });

  it("flags a lock that only the test's cleanup releases", () => {
    const baseline = `${leak.baseline}\ncleanup\n${release}`;
    const trace = `${leak.trace}\nfail\ncleanup\n${release}`;

    expect(judge({ ...leak, baseline, trace }).verdict).toBe('finding leaked-lock');
  });

  it('accepts a release that arrives just after the test has failed', () => {
    const trace = `${leak.trace}\nfail\n${release}`;

    expect(judge({ ...leak, trace }).verdict).toBe('passed-up injected-error');
  });

  it.each([
    ['the acquisition is retried', { probe: { trace: `${acquire} !refused\n${leak.baseline}` } }],
    [
      'the failure has no line number',
      { failure: { kind: 'error', message: injectedError.message } as const },
    ],
  ])('asks for a review if it cannot tell who held the lock, because %s', (_, overrides) => {
    expect(judge({ ...leak, ...overrides }).verdict).toBe('to-review leaked-lock');
  });

  it('is to review if the test passes, but the lock is still in the store', () => {
    const { baseline, trace } = leak;

    expect(judge({ baseline, trace }).verdict).toBe('to-review leaked-lock');
  });

  it('does not apply to an outage, which hides an attempt to release the lock', () => {
    const trace = `${acquire}\nGet jobs/a !unavailable`;

    expect(judge({ ...leak, trace }).verdict).toBe('passed-up injected-error');
  });
});
