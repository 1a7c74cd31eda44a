// Names the checks that cannot be made when a run's objects cannot be compared.
import type { MissingObservation } from '@corral/kit';
import type { SkippedCheck } from '../../classifier/outcome.js';
import type { Evidence } from '../../classifier/rule.js';
import { findOmissionReason } from './recorded-changes.js';

export function listSkippedChecks(
  { reason }: MissingObservation,
  { run, repetitions, baselines }: Evidence,
): readonly SkippedCheck[] {
  // Do not list `duplicate` as skipped if the recording only omitted the fields of the objects. That check needs
  // just their names.
  const hasNames = reason === findOmissionReason([run, ...repetitions, ...baselines]);
  const rules = hasNames ? ['changed-state'] : ['duplicate', 'changed-state'];
  return rules.map((rule) => ({ rule, reason }));
}
