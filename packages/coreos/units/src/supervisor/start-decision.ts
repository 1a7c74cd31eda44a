// Decides whether a unit can start, based on its files and on the outcome of its dependencies' jobs.
import { unitType } from '../files/unit-name.js';
import type { JobResult } from '../manager/unit-manager.js';
import type { UnitDependencies } from '../options/dependencies.js';
import type { UnitInspection, StartableUnit } from './inspect.js';
import { isStartable, requiredUnits, resolveDependencies, checkRequirement } from './start-plan.js';
import type { NodeUnitSource } from './start-plan.js';

export type StartDecision =
  /** A target without a file, so there is nothing to start. */
  | { readonly kind: 'already-active' }
  | { readonly kind: 'skipped'; readonly reason: string }
  | {
      readonly kind: 'failed';
      readonly reason: string;
      readonly result: 'failed' | 'dependency';
    }
  | {
      readonly kind: 'start';
      readonly startable: StartableUnit;
      readonly relations: UnitDependencies;
    };

type UnitStateLookup = {
  /** The result of another unit's start job. Undefined if it is still running or there is none. */
  readonly resultOf: (name: string) => JobResult | undefined;
  readonly isActive: (name: string) => boolean;
};

/** Decides what to do with a unit whose job is ready to run. `inspection` comes from `inspectNodeUnit`. */
export function decideStart(
  node: NodeUnitSource,
  name: string,
  inspection: UnitInspection,
  lookup: UnitStateLookup,
): StartDecision {
  if (inspection.kind === 'placeholder') return { kind: 'already-active' };
  if (inspection.kind === 'failed')
    return { kind: 'failed', reason: inspection.reason, result: 'failed' };
  if (!isStartable(inspection)) return { kind: 'skipped', reason: inspection.reason };
  const dependencies = resolveDependencies(node, inspection.unit);
  for (const other of requiredUnits(dependencies)) {
    const unmet = checkRequirement(node, other, lookup.resultOf(other));
    if (unmet !== undefined) return toRejection(unmet, 'dependency');
  }
  const missing = dependencies.Requisite.find((other) => !lookup.isActive(other));
  if (missing !== undefined) {
    const reason = `${missing} is not active, but Requisite= requires it`;
    return { kind: 'failed', reason, result: 'dependency' };
  }
  const triggeredUnitName =
    inspection.kind === 'passive' ? inspection.config.triggeredUnitName : undefined;
  const unmet =
    triggeredUnitName === undefined
      ? undefined
      : checkRequirement(node, triggeredUnitName, undefined);
  if (unmet === undefined) return { kind: 'start', startable: inspection, relations: dependencies };
  // A socket whose service is unavailable is skipped instead of failed, because CoreOS has services
  // that process nodes lack, such as sshd@.service.
  if (unitType(name) === 'socket') return { kind: 'skipped', reason: unmet.reason };
  return toRejection(unmet, 'failed');
}

function toRejection(
  { kind, reason }: { readonly kind: 'skipped' | 'failed'; readonly reason: string },
  result: 'failed' | 'dependency',
): StartDecision {
  return kind === 'skipped' ? { kind, reason } : { kind, reason, result };
}
