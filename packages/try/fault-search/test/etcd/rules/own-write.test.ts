import { describe, expect, it } from 'vitest';
import { ownWrite } from '../../../src/etcd/rules/own-write.js';
import {
  categorize,
  checkRule,
  classifyRun,
  failedCommand,
  injectedError,
  timeout,
  wrongValue,
} from './scenario.js';
import type { Case } from './scenario.js';

const create = 'Txn: if users/ann does not exist: put users/ann';

function retryAfterLostResponse(request: string, setUp = '') {
  return {
    baseline: `${setUp}\n${request}`,
    trace: `${setUp}\n${request} !answer-lost\n${request}`,
    failure: wrongValue,
  };
}

describe('the own-write rule, which detects a retry that conflicts with its own first attempt', () => {
  const scenario = retryAfterLostResponse(create);

  it('reports a bug when the retry fails because the first attempt has already created the key', () => {
    expect(classifyRun(scenario)).toEqual({
      verdict: 'finding own-write',
      proof: [`${create} (retry)`],
      next: undefined,
    });
  });

  it.each([
    ['PUT /v2/keys/users/ann if it does not exist', ''],
    ['Delete users/ann', 'Put users/ann'],
    ['DELETE /v2/keys/users/ann', 'PUT /v2/keys/users/ann'],
  ])('reports a bug when the retried request is %j', (request, setUp) => {
    expect(classifyRun(retryAfterLostResponse(request, setUp)).verdict).toBe('finding own-write');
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
  ])('still reports the bug when the test %s', (_, result) => {
    expect(classifyRun({ ...scenario, ...result }).verdict).toBe('finding own-write');
  });

  it('reports no bug when the application reads the key back and recognizes its own write', () => {
    expect(
      classifyRun({ baseline: create, trace: `${scenario.trace}\nGet users/ann` }).verdict,
    ).toBe('survived');
  });

  it('does not match when the key is named after its lease ID', () => {
    const lock = 'Txn: if locks/{lease} does not exist: put locks/{lease} (lease 1)';

    expect(classifyRun(retryAfterLostResponse(lock, 'LeaseGrant')).verdict).not.toContain(
      'own-write',
    );
  });

  it('does not match when the key existed before the first attempt', () => {
    expect(classifyRun(retryAfterLostResponse(create, 'B: Put users/ann')).verdict).not.toContain(
      'own-write',
    );
  });

  it('does not mistake the same request from another client for a retry', () => {
    const scripts = {
      baseline: `${create}\nB: ${create}`,
      trace: `${create} !answer-lost\nB: ${create}`,
    };

    expect(classifyRun({ ...scripts, failure: injectedError }).verdict).toBe(
      'propagated injected-error',
    );
  });

  it("does not mistake the same request in the test's cleanup for a retry", () => {
    const scripts = {
      baseline: 'Put users/ann\nDelete users/ann\ncleanup\nDelete users/ann',
      trace: 'Put users/ann\nDelete users/ann !answer-lost\ncleanup\nDelete users/ann',
    };

    expect(classifyRun({ ...scripts, failure: injectedError }).verdict).toBe(
      'propagated injected-error',
    );
  });

  it('reports no bug when the test deliberately sends the request twice to provoke a conflict', () => {
    const scripts = {
      baseline: `${create}\n${create}\nGet users/ann`,
      trace: `${create} !answer-lost\n${create}`,
    };

    expect(classifyRun({ ...scripts, failure: injectedError }).verdict).toBe(
      'propagated injected-error',
    );
  });
});

describe('the own-write rule alone', () => {
  it.each<Case>([
    ['no match', 'the client got the first response', { trace: `${create} !no-leader\n${create}` }],
    [
      'finding',
      'the retry of a new client gets the second fault',
      {
        baseline: `${create}\nB: ${create}`,
        trace: `${create} !answer-lost\nB: ${create} !answer-lost`,
      },
    ],
    ['finding', 'the test gets the first error after the retry', { failure: injectedError }],
  ])('returns "%s" when %s', (category, _, changes) => {
    expect(categorize(ownWrite, { ...retryAfterLostResponse(create), ...changes })).toBe(category);
  });

  it.each([
    [create, '', 'mistook its own write'],
    ['Delete users/ann', 'Put users/ann', 'retried a delete'],
  ])('explains the conflict of `%s`', (request, setUp, message) => {
    expect(checkRule(ownWrite, retryAfterLostResponse(request, setUp))?.message).toContain(message);
  });
});
