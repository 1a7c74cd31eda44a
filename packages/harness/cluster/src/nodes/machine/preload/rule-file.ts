// The file through which the daemon tells a node's programs their faults. A program rereads it
// before it uses a rule that is too old, so even one that was paused never acts on a stale rule.
import { readFileSync } from 'node:fs';
import { healthyMachineRule } from '../../../model/runtime/machine-faults.js';
import type { MachineRule } from '../../../model/runtime/machine-faults.js';

export const ruleFileName = 'rule.json';
/** The file in the undo directory to which the store writes the ID of the rule that it applies. */
export const confirmationFileName = 'confirmed';
/** Makes the store confirm its rule at once. A program that has no handler ignores this signal. */
export const confirmationSignal = 'SIGURG';
export const ruleAgeMaxMs = 50;

/** A rule without an ID needs no confirmation. */
export type IdentifiedRule = MachineRule & { readonly id?: string };

/** Returns a function that returns the current rule. `now` reads the monotonic clock. */
export function createRuleReader(path: string, now: () => number): () => IdentifiedRule {
  let rule: IdentifiedRule = healthyMachineRule;
  let expiresAt = -Infinity;
  return () => {
    const time = now();
    if (time < expiresAt) return rule;
    expiresAt = time + ruleAgeMaxMs;
    try {
      rule = JSON.parse(readFileSync(path, 'utf8')) as IdentifiedRule;
    } catch {
      // Keep the previous rule. Docker does not replace a file atomically.
    }
    return rule;
  };
}
