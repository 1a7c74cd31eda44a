// The rule file, through which the daemon tells a node's programs which disk and clock faults are active. A
// program rereads the file whenever its cached rule is older than `ruleAgeMaxMs`, so even a program that was
// paused never acts on a stale rule.
import { readFileSync } from 'node:fs';
import { healthyMachineRule } from '../../../model/runtime/machine-faults.js';
import type { MachineRule } from '../../../model/runtime/machine-faults.js';

export const ruleFileName = 'rule.json';
/** The file in the undo directory to which the store writes the ID of the rule that it applies. */
export const confirmationFileName = 'confirmed';
/** Makes the store confirm its rule at once. A program that has no handler ignores this signal. */
export const confirmationSignal = 'SIGURG';
export const ruleAgeMaxMs = 50;

/** A fault rule with the ID that the store writes to confirm it. A rule without an ID needs no confirmation. */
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
      // Keep the previous rule. The file may be missing or incomplete, because Docker does not replace it
      // atomically.
    }
    return rule;
  };
}
