// Rules for faults that hit, or may have hit, a request from the test code instead of the operator.
import type { Roles } from '@corral/witness/kubernetes';
import { applyRules } from '../../classifier/rule.js';
import type { Rule } from '../../classifier/rule.js';
import { identifySender } from '../analysis/sender.js';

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

/** Downgrades the harm that one of `harmRules` finds, because the operator may not be to blame. */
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
        // Urgent runs often show that there is no harm. The others could only confirm a finding.
        next: probe ?? (next?.isUrgent === true ? next : undefined),
      };
    },
  };
}

/** A harmless fault does not count as survived if the operator may never have seen it. */
export function createUnattributedRule(roles: Roles): Rule {
  return {
    name: 'unattributed',
    check(evidence) {
      const { sender, probe } = identifySender(evidence, roles);
      if (sender !== 'unknown') return undefined;
      return { category: 'unattributed', message: unknownSenderMessage, next: probe };
    },
  };
}
