// Computes which units a start involves: the requested ones, plus everything that they pull in
// through Requires=, BindsTo= and Wants=. (systemd.unit(5))
import { listLinkedUnits, loadUnit, resolveAlias } from '../files/load.js';
import type { Unit } from '../files/unit-file.js';
import type { JobResult } from '../manager/unit-manager.js';
import { noDependencies, readDependencies } from '../options/dependencies.js';
import type { UnitDependencies } from '../options/dependencies.js';
import type { HostMapping } from '../services/command-builder.js';
import { getLoadInfo, inspectUnit } from './inspect.js';
import type { UnitLoadInfo, InspectContext, UnitInspection, StartableUnit } from './inspect.js';

export type NodeUnitSource = {
  readonly root: string;
  readonly mapping: Pick<HostMapping, 'mounts' | 'specifiers' | 'isOwnServer'>;
};

/** The units that start together, each with its dependencies. */
type Plan = ReadonlyMap<string, UnitDependencies>;

/**
 * Returns the named units and their transitive dependencies. Each unit is inspected again when its
 * job runs, because files and conditions may change in between.
 */
export function planStart(names: readonly string[], node: NodeUnitSource): Plan {
  const plan = new Map<string, UnitDependencies>();
  const missing = new Set<string>();
  /** The units that each target pulls in. */
  const targetMembers = new Map<string, readonly string[]>();
  const pending = [...names];
  for (let name = pending.shift(); name !== undefined; name = pending.shift()) {
    if (plan.has(name)) continue;
    const inspection = inspectNodeUnit(node, name);
    const dependencies = dependenciesForPlan(node, name, inspection);
    plan.set(name, dependencies);
    if (inspection.kind === 'not-found') missing.add(name);
    // A unit with an unmet condition still pulls in its dependencies, because the condition is
    // checked again after they have started.
    if (
      !isStartable(inspection) &&
      inspection.kind !== 'placeholder' &&
      !hasUnmetCondition(inspection)
    )
      continue;
    const linked = (['wants', 'requires'] as const).flatMap((kind) =>
      listLinkedUnits(node.root, name, kind),
    );
    const pulledIn = [...requiredUnits(dependencies), ...dependencies.Wants, ...linked];
    if (name.endsWith('.target')) targetMembers.set(name, pulledIn);
    pending.push(...pulledIn);
  }
  for (const [target, names] of targetMembers)
    plan.set(target, orderTargetAfterMembers(plan, target, names));
  // Drop missing units that nothing requires. A missing Wants= dependency is not an error.
  const needed = new Set([...names, ...[...plan.values()].flatMap(requiredUnits)]);
  for (const name of missing) if (!needed.has(name)) plan.delete(name);
  return plan;
}

/**
 * Orders a target after the units that it pulls in, except those that are explicitly ordered after
 * the target. (systemd.target(5))
 */
function orderTargetAfterMembers(
  plan: Plan,
  target: string,
  members: readonly string[],
): UnitDependencies {
  const dependencies = plan.get(target) ?? noDependencies;
  const earlier = members.filter((name) => plan.get(name)?.After.includes(target) !== true);
  return { ...dependencies, After: [...dependencies.After, ...earlier] };
}

export function isStartable(
  inspection: UnitInspection,
): inspection is UnitInspection & StartableUnit {
  return inspection.kind === 'service' || inspection.kind === 'passive';
}

export function inspectNodeUnit(node: NodeUnitSource, name: string): UnitInspection {
  return inspectUnit(name, toInspectContext(node));
}

export function getNodeUnitLoadInfo(node: NodeUnitSource, name: string): UnitLoadInfo {
  return getLoadInfo(name, toInspectContext(node));
}

function toInspectContext({ root, mapping }: NodeUnitSource): InspectContext {
  const isOwnServer = (path: string): boolean => mapping.isOwnServer(path);
  return {
    root,
    mounts: mapping.mounts,
    specifiers: mapping.specifiers,
    isCorralServer: isOwnServer,
  };
}

export function requiredUnits({ Requires, BindsTo }: UnitDependencies): readonly string[] {
  return [...Requires, ...BindsTo];
}

/**
 * Returns the reason why a required `dependency` blocks a unit from starting, or undefined if it
 * does not. `result` is the outcome of the dependency's job, if that has finished. The job is
 * usually still pending unless the unit is ordered after it, and then only problems in the
 * dependency's files are detected.
 */
export function checkRequirement(
  node: NodeUnitSource,
  dependency: string,
  result: JobResult | undefined,
): { readonly kind: 'skipped' | 'failed'; readonly reason: string } | undefined {
  const inspection = inspectNodeUnit(node, dependency);
  if (inspection.kind === 'not-found')
    return { kind: 'failed', reason: `Unit ${dependency} not found.` };
  if (hasUnmetCondition(inspection)) return undefined;
  if (inspection.kind === 'skipped') {
    return {
      kind: 'skipped',
      reason: `it needs ${dependency}, which is skipped: ${inspection.reason}`,
    };
  }
  if (inspection.kind === 'failed') {
    return { kind: 'failed', reason: `it needs ${dependency}, which failed: ${inspection.reason}` };
  }
  if (result === undefined || result === 'done') return undefined;
  if (result === 'skipped') {
    return { kind: 'skipped', reason: `it needs ${dependency}, which is skipped` };
  }
  return { kind: 'failed', reason: `it needs ${dependency}, which did not start (${result})` };
}

/** Whether a user's unit is skipped because of an unmet condition. Units that require it can still start. */
function hasUnmetCondition(inspection: UnitInspection): boolean {
  return inspection.kind === 'skipped' && inspection.isConditionUnmet === true;
}

/** Returns a unit's dependencies, with aliases resolved to the units' real names. */
export function resolveDependencies(
  { root, mapping }: NodeUnitSource,
  unit: Unit,
): UnitDependencies {
  const dependencies = readDependencies(unit, mapping.specifiers);
  const resolved = Object.entries(dependencies).map(([option, names]) => [
    option,
    names.map((name) => resolveAlias(root, name)),
  ]);
  return Object.fromEntries(resolved) as UnitDependencies;
}

function dependenciesForPlan(
  node: NodeUnitSource,
  name: string,
  inspection: UnitInspection,
): UnitDependencies {
  if (isStartable(inspection)) {
    const dependencies = resolveDependencies(node, inspection.unit);
    const triggeredUnitName =
      inspection.kind === 'passive' ? inspection.config.triggeredUnitName : undefined;
    if (triggeredUnitName === undefined) return dependencies;
    return { ...dependencies, Before: [...dependencies.Before, triggeredUnitName] };
  }
  try {
    const loaded = loadUnit(node.root, name);
    return loaded.kind === 'loaded' ? resolveDependencies(node, loaded.unit) : noDependencies;
  } catch {
    // The error is reported when the unit starts.
    return noDependencies;
  }
}
