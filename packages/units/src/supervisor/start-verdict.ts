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

export type Others = {
  /** The result of another unit's start job. Undefined if it is still running or there is none. */
  readonly resultOf: (name: string) => JobResult | undefined;
  readonly isThere: (name: string) => boolean;
};

/** `inspection` is the result of `inspectNodeUnit` for the unit. */
export function judgeStart(
  node: NodeUnits,
  name: string,
  found: Inspected,
  others: Others,
): Verdict {
  if (found.kind === 'stand-in') return { kind: 'there' };
  if (found.kind === 'failed') return { kind: 'failed', reason: found.reason, result: 'failed' };
  if (!isStartable(found)) return { kind: 'skipped', reason: found.reason };
  const relations = relationsIn(node, found.unit);
  for (const other of needs(relations)) {
    const unmet = unmetNeed(node, other, others.resultOf(other));
    if (unmet !== undefined) return refused(unmet, 'dependency');
  }
  const missing = relations.Requisite.find((other) => !others.isThere(other));
  if (missing !== undefined) {
    const reason = `${missing} is not active, but Requisite= requires it`;
    return { kind: 'failed', reason, result: 'dependency' };
  }
  const triggers = found.kind === 'passive' ? found.file.triggers : undefined;
  const unmet = triggers === undefined ? undefined : unmetNeed(node, triggers, undefined);
  if (unmet === undefined) return { kind: 'start', found, relations };
  // Skip the socket, because CoreOS has services that process nodes lack, such as sshd@.service.
  if (typeOf(name) === 'socket') return { kind: 'skipped', reason: unmet.reason };
  return refused(unmet, 'failed');
}

function refused(
  { kind, reason }: { readonly kind: 'skipped' | 'failed'; readonly reason: string },
  result: 'failed' | 'dependency',
): Verdict {
  return kind === 'skipped' ? { kind, reason } : { kind, reason, result };
}
