// Decides whether a unit whose job is due can start, based on its files and the outcome of its
// dependencies.
import { typeOf } from '../files/unit-name.js';
import type { JobResult } from '../manager/unit-manager.js';
import type { Relations } from '../options/relations.js';
import type { Inspected, Startable } from './inspect.js';
import { isStartable, needs, relationsIn, unmetNeed } from './start-plan.js';
import type { NodeUnits } from './start-plan.js';

export type Verdict =
  /** A target without a file, so there is nothing to start. */
  | { readonly kind: 'there' }
  | { readonly kind: 'skipped'; readonly reason: string }
  | {
      readonly kind: 'failed';
      readonly reason: string;
      readonly result: 'failed' | 'dependency';
    }
  | { readonly kind: 'start'; readonly found: Startable; readonly relations: Relations };

export type OtherUnits = {
  /** The result of another unit's start job. Undefined if it is still running or there is none. */
  readonly resultOf: (name: string) => JobResult | undefined;
  readonly isThere: (name: string) => boolean;
};

/** `inspection` is the result of `inspectNodeUnit` for the unit. */
export function judgeStart(
  node: NodeUnits,
  name: string,
  inspection: Inspected,
  otherUnits: OtherUnits,
): Verdict {
  if (inspection.kind === 'stand-in') return { kind: 'there' };
  if (inspection.kind === 'failed')
    return { kind: 'failed', reason: inspection.reason, result: 'failed' };
  if (!isStartable(inspection)) return { kind: 'skipped', reason: inspection.reason };
  const relations = relationsIn(node, inspection.unit);
  for (const other of needs(relations)) {
    const unmet = unmetNeed(node, other, otherUnits.resultOf(other));
    if (unmet !== undefined) return toRejection(unmet, 'dependency');
  }
  const missing = relations.Requisite.find((other) => !otherUnits.isThere(other));
  if (missing !== undefined) {
    const reason = `${missing} is not active, but Requisite= requires it`;
    return { kind: 'failed', reason, result: 'dependency' };
  }
  const triggers = inspection.kind === 'passive' ? inspection.file.triggers : undefined;
  const unmet = triggers === undefined ? undefined : unmetNeed(node, triggers, undefined);
  if (unmet === undefined) return { kind: 'start', found: inspection, relations };
  // Skip the socket, because CoreOS has services that process nodes lack, such as sshd@.service.
  if (typeOf(name) === 'socket') return { kind: 'skipped', reason: unmet.reason };
  return toRejection(unmet, 'failed');
}

function toRejection(
  { kind, reason }: { readonly kind: 'skipped' | 'failed'; readonly reason: string },
  result: 'failed' | 'dependency',
): Verdict {
  return kind === 'skipped' ? { kind, reason } : { kind, reason, result };
}
