import { inferRoles } from '@corral/fault-proxy/kubernetes';
import { notObserved } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { Evidence, FollowUp, Rule } from '../../../src/classifier/rule.js';
import {
  createTestRequestRule,
  createUnattributedRule,
  createUnknownSenderRule,
} from '../../../src/kubernetes/rules/sender.js';
import { getRequests } from '../../../src/kubernetes/analysis/timeline.js';
import { injectedError, reconcilerErrorLine } from '../scripted-run.js';
import type { Script } from '../scripted-run.js';
import {
  createEvidence,
  fault,
  record,
  recordBaseline,
  recordFaulted,
  startOrder,
} from './evidence.js';

function createSharedClientScript(onError: Script): Script {
  return (run) => {
    run.isInspected = false;
    if (!startOrder(run)) onError(run);
  };
}

const hidesError = createSharedClientScript(() => undefined);
const logsError = createSharedClientScript((run) => run.output.push(reconcilerErrorLine));
const failsWithError = createSharedClientScript((run) => run.fail(injectedError));
const roles = inferRoles(getRequests(recordBaseline(hidesError)), { usesDirect: false });
const rejectionRun = { purpose: 'probe', fault, isUrgent: true };

/**
 * Returns evidence for a run in which a response is lost. That fault leaves no error text in the
 * logs, so the rule needs a second run that rejects the request to learn who sent it.
 */
function createLostResponseEvidence(findProbe: Evidence['findProbe']): Evidence {
  const run = record(hidesError, { failure: { ...fault, kind: 'answer-lost' } });
  return createEvidence(hidesError, { run, findProbe });
}

describe('the test-request rule, which recognizes a fault that hit the test instead of the operator', () => {
  const rule = createTestRequestRule(roles);

  it('matches when the test fails with the injected error', () => {
    expect(rule.check(createEvidence(failsWithError))).toMatchObject({
      category: 'test-request',
      isSenderInDoubt: true,
    });
  });

  it('attributes a lost response to the test when the test fails in an extra run that rejects the same request', () => {
    expect(
      rule.check(createLostResponseEvidence(() => recordFaulted(failsWithError)))?.category,
    ).toBe('test-request');
  });

  it('does not match when the operator has written the error into the status of an object', () => {
    const script = createSharedClientScript((run) => {
      run.write('operator', 'update', 'Order tea', { status: { error: injectedError } });
      run.fail(injectedError);
    });

    expect(rule.check(createEvidence(script))).toBeUndefined();
  });

  it('does not match when the user has selected the fault explicitly', () => {
    expect(rule.check(createEvidence(failsWithError, { isSelected: true }))).toBeUndefined();
  });
});

describe('the unattributed rule, which recognizes a faulted request whose sender is unknown', () => {
  const rule = createUnattributedRule(roles);

  it('matches when neither the test nor the operator reports the injected error', () => {
    expect(rule.check(createEvidence(hidesError))).toMatchObject({
      category: 'unattributed',
      next: undefined,
      skippedChecks: [],
    });
  });

  it('names the skipped checks if the objects were not recorded', () => {
    const run = { ...recordFaulted(hidesError), objectChanges: notObserved('lost') };

    expect(rule.check(createEvidence(hidesError, { run }))?.skippedChecks).toHaveLength(2);
  });

  it('asks for an extra run with a rejected request, because a lost response leaves no trace in the logs', () => {
    expect(rule.check(createLostResponseEvidence(() => undefined))?.next).toEqual(rejectionRun);
  });

  it('gives up when the extra run does not identify the sender either', () => {
    expect(rule.check(createLostResponseEvidence(() => recordFaulted(hidesError)))).toMatchObject({
      category: 'unattributed',
      next: undefined,
    });
  });

  it('does not match when an extra run shows that the operator sent the request, because it logs the error', () => {
    expect(rule.check(createLostResponseEvidence(() => recordFaulted(logsError)))).toBeUndefined();
  });

  it('does not match when the operator logs the injected error', () => {
    expect(rule.check(createEvidence(logsError))).toBeUndefined();
  });

  it("does not match when Ginkgo's stack traces have identified the sender", () => {
    expect(rule.check(createEvidence(startOrder))).toBeUndefined();
  });

  it('does not match a stale-cache fault, which can only affect the operator', () => {
    const run = record(hidesError, { failure: { ...fault, kind: 'stale-cache' } });

    expect(rule.check(createEvidence(hidesError, { run }))).toBeUndefined();
  });
});

describe('the unknown-sender rule, which handles a possible bug when the sender of the request is unknown', () => {
  const createRule = (next?: FollowUp): Rule =>
    createUnknownSenderRule(roles, [
      {
        name: 'harm',
        check: () => ({ category: 'finding', message: 'Harm.', occurrences: 2, next }),
      },
    ]);

  it('asks for a manual review instead of reporting a bug, and keeps the details', () => {
    expect(createRule().check(createEvidence(hidesError))).toMatchObject({
      category: 'to-review',
      message: expect.stringContaining('may come from the test code') as string,
      occurrences: 2,
      isSenderInDoubt: true,
      isProven: false,
    });
  });

  it('passes on the extra run that the wrapped rule asks for, but only if that run is urgent', () => {
    const urgent = { purpose: 'control', isUrgent: true } as const;
    const evidence = createEvidence(hidesError);

    expect(createRule(urgent).check(evidence)?.next).toEqual(urgent);
    expect(createRule({ purpose: 'control' }).check(evidence)?.next).toBeUndefined();
  });

  it('tries to identify the sender before it requests any other run', () => {
    const rule = createRule({ purpose: 'control', isUrgent: true });

    expect(rule.check(createLostResponseEvidence(() => undefined))?.next).toEqual(rejectionRun);
  });

  it('does not match when no other rule has found a problem', () => {
    expect(createUnknownSenderRule(roles, []).check(createEvidence(hidesError))).toBeUndefined();
  });

  it('does not match when the sender is known', () => {
    expect(createRule().check(createEvidence(logsError))).toBeUndefined();
  });
});
