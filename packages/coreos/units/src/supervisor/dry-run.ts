// A dry run of a boot. It applies the supervisor's rules to a node's unit files and predicts which
// units would start, without starting any.
import { resolveAlias } from '../files/load.js';
import type { JobResult } from '../manager/unit-manager.js';
import { planBoot } from './boot.js';
import type { BootOptions, UnitCommand } from './boot.js';
import { inspectNodeUnit, planStart } from './start-plan.js';
import type { NodeUnitSource } from './start-plan.js';
import { decideStart } from './start-decision.js';
import type { StartDecision } from './start-decision.js';

export type DryRunUnit = {
  readonly name: string;
  readonly state: 'starts' | 'skipped' | 'failed';
  readonly reason?: string;
  /** Warnings about ignored settings in the unit's files, each with its location. */
  readonly warnings: readonly string[];
};

/** Predicts the outcome for each unit that a boot would try to start, including dependencies. */
export function dryRunBoot(
  node: NodeUnitSource,
  commands: readonly UnitCommand[],
  options: BootOptions = {},
): readonly DryRunUnit[] {
  const { wanted, sequential } = planBoot(node.root, commands, options);
  const names = [
    ...new Set([...wanted, ...sequential].map((name) => resolveAlias(node.root, name))),
  ];
  const plan = planStart(names, node);
  const decisions = new Map<string, StartDecision | undefined>();
  const getDecision = (name: string): StartDecision | undefined => {
    if (decisions.has(name)) return decisions.get(name);
    // Mark the unit as visited, so that a dependency cycle yields no decision instead of recursing
    // forever.
    decisions.set(name, undefined);
    const after = plan.get(name)?.After ?? [];
    const decision = decideStart(node, name, inspectNodeUnit(node, name), {
      resultOf: (other) =>
        after.includes(other) ? decisionToResult(getDecision(other)) : undefined,
      isActive: (other) =>
        plan.has(other)
          ? isUp(getDecision(other))
          : inspectNodeUnit(node, other).kind === 'placeholder',
    });
    decisions.set(name, decision);
    return decision;
  };
  return [...plan.keys()].flatMap((name): DryRunUnit[] => {
    const decision = getDecision(name);
    if (decision === undefined || decision.kind === 'already-active') return [];
    const { warnings = [] } = inspectNodeUnit(node, name);
    if (decision.kind === 'start') return [{ name, state: 'starts', warnings }];
    const { kind: state, reason } = decision;
    return [
      { name, state, reason, warnings: warnings.filter((warning) => !reason.includes(warning)) },
    ];
  });
}

function isUp(decision: StartDecision | undefined): boolean {
  return decision?.kind === 'start' || decision?.kind === 'already-active';
}

function decisionToResult(decision: StartDecision | undefined): JobResult | undefined {
  if (decision?.kind === 'skipped') return 'skipped';
  return decision?.kind === 'failed' ? decision.result : undefined;
}
