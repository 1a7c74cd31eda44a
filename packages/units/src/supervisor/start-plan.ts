// What a start pulls in: the units that are asked for, and all that Requires=, BindsTo= and Wants=
// name. (systemd.unit(5))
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

/** The units that start together, and what each says of others. */
type Plan = ReadonlyMap<string, Relations>;

/** Each is looked at once, and again when its turn has come: files and conditions may change. */
export function planStart(names: readonly string[], node: NodeUnits): Plan {
  const plan = new Map<string, Relations>();
  const missing = new Set<string>();
  /** What each target pulls in. */
  const members = new Map<string, readonly string[]>();
  const pending = [...names];
  for (let name = pending.shift(); name !== undefined; name = pending.shift()) {
    if (plan.has(name)) continue;
    const found = inspectOn(node, name);
    const relations = relationsOn(node, name, found);
    plan.set(name, relations);
    if (found.kind === 'not-found') missing.add(name);
    // A condition is checked when the unit starts, and what it needs starts before it.
    if (!isStartable(found) && found.kind !== 'stand-in' && !isUnmet(found)) continue;
    const linked = (['wants', 'requires'] as const).flatMap((kind) =>
      linkedUnits(node.root, name, kind),
    );
    const pulledIn = [...needs(relations), ...relations.Wants, ...linked];
    if (name.endsWith('.target')) members.set(name, pulledIn);
    pending.push(...pulledIn);
  }
  for (const [target, names] of members) plan.set(target, reachedAfter(plan, target, names));
  // What is only wanted and not there is nobody's loss.
  const needed = new Set([...names, ...[...plan.values()].flatMap(needs)]);
  for (const name of missing) if (!needed.has(name)) plan.delete(name);
  return plan;
}

/** A target is reached when its units are up, but for those that come after it. (systemd.target(5)) */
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
 * Why a unit that needs `dependency` cannot start; `result` is that of the other's job, as far as it has ended.
 * Without an order between the two only what can be told at once counts.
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

/** A condition of the user's own does not hold: that is no failure for those who need the unit. */
function isUnmet(found: Inspected): boolean {
  return found.kind === 'skipped' && found.isUnmet === true;
}

/** What a unit says of others, by their own names where it uses an alias. */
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
    // The reason is told when the unit starts.
    return noRelations;
  }
}
