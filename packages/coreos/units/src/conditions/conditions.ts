// Evaluates a unit's Condition… and Assert… options against the node's root directory.
// (systemd.unit(5), CONDITIONS AND ASSERTS)
import { tryUnlessExhausted } from '@corral/kit';
import { pathExists, resolveInRoot } from '../files/root-paths.js';
import { expandSpecifiers } from '../files/specifiers.js';
import type { SpecifierValues } from '../files/specifiers.js';
import { UnitError } from '../files/unit-file.js';
import type { Assignment, Unit } from '../files/unit-file.js';
import { supportedConditions, isHostSystemPath, unsupportedConditions } from './checks.js';
import type { BindMount } from '../files/root-paths.js';

export type ConditionContext = {
  readonly root: string;
  readonly mounts?: readonly BindMount[] | undefined;
  readonly specifiers: Omit<SpecifierValues, 'unit'>;
};

const vendorUnitDir = '/usr/lib/systemd/system/';

/**
 * Returns the reason why the unit must not start, or undefined if its checks pass. A "!" prefix
 * negates a check. Of the checks prefixed with "|", at least one must pass. Throws UnitError
 * E_UNIT_UNSUPPORTED if the outcome depends on a check that a process node cannot evaluate.
 */
export function findUnmetCondition(
  unit: Unit,
  kind: 'Condition' | 'Assert',
  context: ConditionContext,
): string | undefined {
  let firstUnmetTrigger: string | UnitError | undefined;
  let isAnyTriggerMet = false;
  const isKnown = (name: string): boolean =>
    supportedConditions.has(name) || unsupportedConditions.has(name);
  const keys = new Set(unit.assignments.map(({ key }) => key));
  for (const key of keys) {
    if (!key.startsWith(kind) || !isKnown(key.slice(kind.length))) continue;
    for (const assignment of unit.list('Unit', key)) {
      const unmet = evaluateAssignment(assignment, unit.name, key.slice(kind.length), context);
      if (!/^[|!]*\|/.test(assignment.value)) {
        if (unmet !== undefined) return reasonOrThrow(unmet);
      } else if (unmet === undefined) isAnyTriggerMet = true;
      else firstUnmetTrigger ??= unmet;
    }
  }
  return isAnyTriggerMet || firstUnmetTrigger === undefined
    ? undefined
    : reasonOrThrow(firstUnmetTrigger);
}

function reasonOrThrow(unmet: string | UnitError): string {
  if (unmet instanceof UnitError) throw unmet;
  return unmet;
}

function evaluateAssignment(
  { key, value, file, line }: Assignment,
  unit: string,
  name: string,
  { root, mounts, specifiers }: ConditionContext,
): string | UnitError | undefined {
  const check = supportedConditions.get(name);
  if (check === undefined) {
    const reason = `${file}:${line}: ${key}= cannot be checked on a process node`;
    return new UnitError('E_UNIT_UNSUPPORTED', `${reason}; use --runtime docker`);
  }
  const [, flags = '', text = ''] = /^([|!]*)\s*(.*)$/.exec(value) ?? [];
  const subject = expandSpecifiers(text, { ...specifiers, unit }, `${file}:${line}`);
  const isNegated = flags.includes('!');
  const isFromVendorUnit = file.startsWith(vendorUnitDir);
  const hostPath = isFromVendorUnit
    ? resolveInRoot(root, subject)
    : resolveWithHostFallback(subject, root, mounts);
  const { hostname } = specifiers;
  const isMet =
    tryUnlessExhausted(() => check.isMet({ hostPath, subject, root, mounts, hostname })) ?? false;
  if (isMet !== isNegated) return undefined;
  const description = check.describe(subject, isNegated ? 'is' : 'is not');
  return isFromVendorUnit
    ? `${description}: this component is not available on the node`
    : `${description}, so ${key}= is not met (${file}:${line})`;
}

/** Whether the unit ships with the node, as opposed to being provided by the user. */
export function isVendorUnit({ assignments }: Unit): boolean {
  return assignments[0]?.file.startsWith(vendorUnitDir) === true;
}

/**
 * Resolves `path` under `root`. A system path that the node lacks falls back to the host, which
 * provides the node's programs.
 */
export function resolveWithHostFallback(
  path: string,
  root: string,
  mounts?: readonly BindMount[],
): string {
  const nodePath = resolveInRoot(root, path, { mounts });
  return pathExists(nodePath) || !isHostSystemPath(path) ? nodePath : path;
}
