// All rules that can produce a finding. The IDs are stable, because reports, code hosting sites and
// scripts refer to them.
import { adviceRules } from './advice-rules.js';
import { legacyRules } from './legacy-rules.js';
import type { Rule } from './rule.js';

export type RuleId = keyof typeof legacyRules | keyof typeof adviceRules;

export const rules: Readonly<Record<RuleId, Rule>> = { ...legacyRules, ...adviceRules };
