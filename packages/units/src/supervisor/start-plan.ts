// Computes the units that a start pulls in, which are the requested ones and everything named by
// Requires=, BindsTo= and Wants=. (systemd.unit(5))
import { linkedUnits, loadUnit, realName } from '../files/load.js';
import type { Unit } from '../files/unit-file.js';
import type { JobResult } from '../manager/unit-manager.js';
import { noRelations, relationsOf } from '../options/relations.js';
import type { Relations } from '../options/relations.js';
import type { ProcessMapping } from '../services/command-builder.js';
import { findUnit, inspectUnit } from './inspect.js';
import type { FoundUnit, InspectContext, Inspected, Startable } from './inspect.js';

export type NodeUnits = {
  readonly root: string;
  readonly mapping: Pick<ProcessMapping, 'specifiers' | 'isOwnServer'>;
};

/** The units that start together, each with its relations. */
type Plan = ReadonlyMap<string, Relations>;

/** Each unit is inspected here and again when its job runs, because files and conditions may change in between. */
export function planStart(names: readonly string[], node: NodeUnits): Plan {
  const plan = new Map<string, Relations>();
  const missing = new Set<string>();
  /** The units that each target pulls in. */
  const members = new Map<string, readonly string[]>();
  const pending = [...names];
  for (let name = pending.shift(); name !== undefined; name = pending.shift()) {
    if (plan.has(name)) continue;
    const found = inspectOn(node, name);
    const relations = relationsOn(node, name, found);
    plan.set(name, relations);
    if (found.kind === 'not-found') missing.add(name);
    // Conditions are checked only when the unit starts, which is after its dependencies have started.
    if (!isStartable(found) && found.kind !== 'stand-in' && !isUnmet(found)) continue;
    const linked = (['wants', 'requires'] as const).flatMap((kind) =>
      linkedUnits(node.root, name, kind),
    );
    const pulledIn = [...needs(relations), ...relations.Wants, ...linked];
    if (name.endsWith('.target')) members.set(name, pulledIn);
    pending.push(...pulledIn);
  }
  for (const [target, names] of members) plan.set(target, reachedAfter(plan, target, names));
  // Drop missing units that are only wanted, because their absence is not an error.
  const needed = new Set([...names, ...[...plan.values()].flatMap(needs)]);
  for (const name of missing) if (!needed.has(name)) plan.delete(name);
  return plan;
}

/** A target is reached when its units are up, except those ordered after it. (systemd.target(5)) */
function reachedAfter(plan: Plan, target: string, members: readonly string[]): Relations {
  const relations = plan.get(target) ?? noRelations;
  const earlier = members.filter((name) => plan.get(name)?.After.includes(target) !== true);
  return { ...relations, After: [...relations.After, ...earlier] };
}

export function isStartable(found: Inspected): found is Inspected & Startable {
  return found.kind === 'service' || found.kind === 'passive';
}

export function inspectOn(node: NodeUnits, name: string): Inspected {
  return inspectUnit(name, contextOf(node));
}

export function findOn(node: NodeUnits, name: string): FoundUnit {
  return findUnit(name, contextOf(node));
}

function contextOf({ root, mapping }: NodeUnits): InspectContext {
  const isOwnServer = (path: string): boolean => mapping.isOwnServer(path);
  return { root, specifiers: mapping.specifiers, isOwnServer };
}

export function needs({ Requires, BindsTo }: Relations): readonly string[] {
  return [...Requires, ...BindsTo];
}

/**
 * Returns why a unit that requires `dependency` cannot start, or undefined if it can. `result` is
 * the result of the dependency's job, if that has finished. Without an ordering between the two,
 * only what is known immediately counts.
 */
export function unmetNeed(
  node: NodeUnits,
  other: string,
  result: JobResult | undefined,
): { readonly kind: 'skipped' | 'failed'; readonly reason: string } | undefined {
  const found = inspectOn(node, other);
  if (found.kind === 'not-found') return { kind: 'failed', reason: `Unit ${other} not found.` };
  if (isUnmet(found)) return undefined;
  if (found.kind === 'skipped') {
    return { kind: 'skipped', reason: `it needs ${other}, which is skipped: ${found.reason}` };
  }
  if (found.kind === 'failed') {
    return { kind: 'failed', reason: `it needs ${other}, which failed: ${found.reason}` };
  }
  if (result === undefined || result === 'done') return undefined;
  if (result === 'skipped') {
    return { kind: 'skipped', reason: `it needs ${other}, which is skipped` };
  }
  return { kind: 'failed', reason: `it needs ${other}, which did not start (${result})` };
}

/** Whether a condition in a user's unit is unmet. This does not fail the units that require it. */
function isUnmet(found: Inspected): boolean {
  return found.kind === 'skipped' && found.isUnmet === true;
}

/** Returns a unit's relations, with aliases resolved to the units' real names. */
export function relationsIn({ root, mapping }: NodeUnits, unit: Unit): Relations {
  const relations = relationsOf(unit, mapping.specifiers);
  const named = Object.entries(relations).map(([relation, names]) => [
    relation,
    names.map((name) => realName(root, name)),
  ]);
  return Object.fromEntries(named) as Relations;
}

function relationsOn(node: NodeUnits, name: string, found: Inspected): Relations {
  if (isStartable(found)) {
    const relations = relationsIn(node, found.unit);
    const triggers = found.kind === 'passive' ? found.file.triggers : undefined;
    if (triggers === undefined) return relations;
    return { ...relations, Before: [...relations.Before, triggers] };
  }
  try {
    const loaded = loadUnit(node.root, name);
    return loaded.kind === 'loaded' ? relationsIn(node, loaded.unit) : noRelations;
  } catch {
    // The error is reported when the unit starts.
    return noRelations;
  }
}
