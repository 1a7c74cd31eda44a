// Rules for faults that hit, or may have hit, a request from the test code instead of the operator.
import type { Roles } from '@corral/fault-proxy/kubernetes';
import { applyRules } from '../../classifier/rule.js';
import type { Rule } from '../../classifier/rule.js';
import { identifySender } from '../analysis/sender.js';
import { uncomparedObjects } from './uncompared.js';

const unknownSenderMessage =
  'The test and the operator share one client, so this request may come from the test code.';

export function createTestRequestRule(roles: Roles): Rule {
  return {
    name: 'test-request',
    check(evidence) {
      if (identifySender(evidence, roles).sender !== 'test') return undefined;
      return {
        category: 'test-request',
        message: 'This request comes from the test code.',
        isSenderInDoubt: true,
      };
    },
  };
}

/**
 * Creates the rule for a run in which `harmRules` find a problem, but the sender of the faulted request is unknown.
 * The fault may have hit the test code, so the run is reported for manual review instead of as a finding.
 */
export function createUnknownSenderRule(roles: Roles, harmRules: readonly Rule[]): Rule {
  return {
    name: 'unknown-sender',
    check(evidence) {
      const { sender, probe } = identifySender(evidence, roles);
      const match = sender === 'unknown' ? applyRules(harmRules, evidence) : undefined;
      if (match === undefined) return undefined;
      const { rule: _rule, next, ...harm } = match;
      return {
        ...harm,
        category: 'to-review',
        message: unknownSenderMessage,
        isSenderInDoubt: true,
        isProven: false,
        // The matching rule may request another run. Pass that request on only if it has `isUrgent` set, because
        // such a run often shows that the problem is a false alarm. Other runs only serve to confirm a finding, and
        // this rule never reports one.
        next: probe ?? (next?.isUrgent === true ? next : undefined),
      };
    },
  };
}

/**
 * Creates the rule for a run that showed no problem, but in which the sender of the faulted request is unknown. The
 * run does not count as survived, because the operator may never have seen the fault.
 */
export function createUnattributedRule(roles: Roles): Rule {
  return {
    name: 'unattributed',
    check(evidence) {
      const { sender, probe } = identifySender(evidence, roles);
      if (sender !== 'unknown') return undefined;
      const skippedChecks = uncomparedObjects.check(evidence)?.skippedChecks ?? [];
      return {
        category: 'unattributed',
        message: unknownSenderMessage,
        next: probe,
        skippedChecks,
      };
    },
  };
}
