import { describe, expect, it } from 'vitest';
import { failedCommand, injectedError, judge, timeout, wrongValue } from './scenario.js';

const create = 'Txn: if users/ann does not exist: put users/ann';

function retryAfterLostResponse(request: string, setUp = '') {
  return {
    baseline: `${setUp}\n${request}`,
    trace: `${setUp}\n${request} !answer-lost\n${request}`,
    failure: wrongValue,
  };
}

describe('own-write', () => {
  const scenario = retryAfterLostResponse(create);

  it('flags a retry that takes its first attempt for a conflict', () => {
    expect(judge(scenario)).toEqual({
      verdict: 'finding own-write',
      proof: [`${create} (retry)`],
      next: undefined,
    });
  });

  it.each([
    ['PUT /v2/keys/users/ann if it does not exist', ''],
    ['Delete users/ann', 'Put users/ann'],
    ['DELETE /v2/keys/users/ann', 'PUT /v2/keys/users/ann'],
  ])('flags the retry of %j', (request, setUp) => {
    expect(judge(retryAfterLostResponse(request, setUp)).verdict).toBe('finding own-write');
  });

  it.each([
    ['times out', { failure: timeout }],
    ['logs the injected error', { output: ['warn: retrying after ECONNRESET'] }],
    [
      'fails with a message that resembles the injected error',
      { failure: { ...wrongValue, message: 'the name is unavailable: taken by B' } },
    ],
    [
      'is a script that prints the injected error last',
      { output: [injectedError.message], overrides: failedCommand },
    ],
  ])('flags it if the test %s', (_, result) => {
    expect(judge({ ...scenario, ...result }).verdict).toBe('finding own-write');
  });

  it('accepts an application that recognizes its own write', () => {
    expect(judge({ baseline: create, trace: `${scenario.trace}\nGet users/ann` }).verdict).toBe(
      'survived',
    );
  });

  it('does not apply to a key that is named after its own lease', () => {
    const lock = 'Txn: if locks/{lease} does not exist: put locks/{lease} (lease 1)';

    expect(judge(retryAfterLostResponse(lock, 'LeaseGrant')).verdict).not.toContain('own-write');
  });

  it('does not apply if the key existed before the first attempt', () => {
    expect(judge(retryAfterLostResponse(create, 'B: Put users/ann')).verdict).not.toContain(
      'own-write',
    );
  });

  it("does not take another client's attempt for a retry", () => {
    const scripts = {
      baseline: `${create}\nB: ${create}`,
      trace: `${create} !answer-lost\nB: ${create}`,
    };

    expect(judge({ ...scripts, failure: injectedError }).verdict).toBe('passed-up injected-error');
  });

  it("does not take the test's cleanup for a retry", () => {
    const scripts = {
      baseline: 'Put users/ann\nDelete users/ann\ncleanup\nDelete users/ann',
      trace: 'Put users/ann\nDelete users/ann !answer-lost\ncleanup\nDelete users/ann',
    };

    expect(judge({ ...scripts, failure: injectedError }).verdict).toBe('passed-up injected-error');
  });

  it('accepts a second attempt that the test makes to provoke a conflict', () => {
    const scripts = {
      baseline: `${create}\n${create}\nGet users/ann`,
      trace: `${create} !answer-lost\n${create}`,
    };

    expect(judge({ ...scripts, failure: injectedError }).verdict).toBe('passed-up injected-error');
  });
});
