import { inferRoles } from '@corral/witness/kubernetes';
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

function shareClient(onError: Script): Script {
  return (run) => {
    run.isInspected = false;
    if (!startOrder(run)) onError(run);
  };
}

const hidesError = shareClient(() => undefined);
const logsError = shareClient((run) => run.output.push(reconcilerErrorLine));
const failsWithError = shareClient((run) => run.fail(injectedError));
const roles = inferRoles(getRequests(recordBaseline(hidesError)), { usesDirect: false });
const probe = { purpose: 'probe', fault, isUrgent: true };

/** A lost response carries no error text, so only a probe can reveal the sender. */
function loseResponse(findProbe: Evidence['findProbe']): Evidence {
  const run = record(hidesError, { failure: { ...fault, kind: 'answer-lost' } });
  return createEvidence(hidesError, { run, findProbe });
}

describe('test-request', () => {
  const rule = createTestRequestRule(roles);

  it('matches if the test fails with the injected error', () => {
    expect(rule.check(createEvidence(failsWithError))?.category).toBe('test-request');
  });

  it('matches if the test fails with the error of the probe', () => {
    expect(rule.check(loseResponse(() => recordFaulted(failsWithError)))?.category).toBe(
      'test-request',
    );
  });

  it('does not match if the operator has written the error into a status', () => {
    const script = shareClient((run) => {
      run.write('operator', 'update', 'Order tea', { status: { error: injectedError } });
      run.fail(injectedError);
    });

    expect(rule.check(createEvidence(script))).toBeUndefined();
  });

  it('does not match a fault that the user has selected', () => {
    expect(rule.check(createEvidence(failsWithError, { isSelected: true }))).toBeUndefined();
  });
});

describe('unattributed', () => {
  const rule = createUnattributedRule(roles);

  it('matches if the injected error appears nowhere', () => {
    expect(rule.check(createEvidence(hidesError))).toMatchObject({
      category: 'unattributed',
      next: undefined,
    });
  });

  it('asks for a probe if the fault has no error text', () => {
    expect(rule.check(loseResponse(() => undefined))?.next).toEqual(probe);
  });

  it('asks for nothing more if the probe does not reveal the sender', () => {
    expect(rule.check(loseResponse(() => recordFaulted(hidesError)))).toMatchObject({
      category: 'unattributed',
      next: undefined,
    });
  });

  it('does not match if the operator logs the error of the probe', () => {
    expect(rule.check(loseResponse(() => recordFaulted(logsError)))).toBeUndefined();
  });

  it('does not match if the operator logs the error', () => {
    expect(rule.check(createEvidence(logsError))).toBeUndefined();
  });

  it('does not match if Ginkgo has identified the sender', () => {
    expect(rule.check(createEvidence(startOrder))).toBeUndefined();
  });

  it('does not match a stale cache, which only affects the operator', () => {
    const run = record(hidesError, { failure: { ...fault, kind: 'stale-cache' } });

    expect(rule.check(createEvidence(hidesError, { run }))).toBeUndefined();
  });
});

describe('unknown-sender', () => {
  const createRule = (next?: FollowUp): Rule =>
    createUnknownSenderRule(roles, [
      {
        name: 'harm',
        check: () => ({ category: 'finding', message: 'Harm.', occurrences: 2, next }),
      },
    ]);

  it('downgrades a finding to a run to review, and keeps its details', () => {
    expect(createRule().check(createEvidence(hidesError))).toMatchObject({
      category: 'to-review',
      message: expect.stringContaining('may come from the test code') as string,
      occurrences: 2,
    });
  });

  it('asks only for the urgent runs of the rule that found the harm', () => {
    const urgent = { purpose: 'control', isUrgent: true } as const;
    const evidence = createEvidence(hidesError);

    expect(createRule(urgent).check(evidence)?.next).toEqual(urgent);
    expect(createRule({ purpose: 'control' }).check(evidence)?.next).toBeUndefined();
  });

  it('asks for the probe before any other run', () => {
    const rule = createRule({ purpose: 'control', isUrgent: true });

    expect(rule.check(loseResponse(() => undefined))?.next).toEqual(probe);
  });

  it('does not match without harm', () => {
    expect(createUnknownSenderRule(roles, []).check(createEvidence(hidesError))).toBeUndefined();
  });

  it('does not match if the sender is known', () => {
    expect(createRule().check(createEvidence(logsError))).toBeUndefined();
  });
});
