// A dry run of a boot. Predicts from the unit files under a root how the supervisor would treat
// each unit, using its rules but starting nothing.
import { realName } from '../files/load.js';
import type { JobResult } from '../manager/unit-manager.js';
import { planBoot } from './boot.js';
import type { BootOptions, UnitCommand } from './boot.js';
import { inspectOn, planStart } from './start-plan.js';
import type { NodeUnits } from './start-plan.js';
import { judgeStart } from './start-verdict.js';
import type { Verdict } from './start-verdict.js';

export type RehearsedUnit = {
  readonly name: string;
  readonly state: 'starts' | 'skipped' | 'failed';
  readonly reason?: string;
  /** The ignored settings in the unit's files, each with its location. */
  readonly warnings: readonly string[];
};

/** Returns the units that a boot would start, including those that they pull in. */
export function rehearseBoot(
  node: NodeUnits,
  commands: readonly UnitCommand[],
  options: BootOptions = {},
): readonly RehearsedUnit[] {
  const { wanted, listed } = planBoot(node.root, commands, options);
  const names = [...new Set([...wanted, ...listed].map((name) => realName(node.root, name)))];
  const plan = planStart(names, node);
  const verdicts = new Map<string, Verdict | undefined>();
  const getVerdict = (name: string): Verdict | undefined => {
    if (verdicts.has(name)) return verdicts.get(name);
    // Break cycles. Units that wait for each other do not affect each other's verdict.
    verdicts.set(name, undefined);
    const after = plan.get(name)?.After ?? [];
    const verdict = judgeStart(node, name, inspectOn(node, name), {
      resultOf: (other) => (after.includes(other) ? verdictToResult(getVerdict(other)) : undefined),
      isThere: (other) =>
        plan.has(other) ? isUp(getVerdict(other)) : inspectOn(node, other).kind === 'stand-in',
    });
    verdicts.set(name, verdict);
    return verdict;
  };
  return [...plan.keys()].flatMap((name): RehearsedUnit[] => {
    const verdict = getVerdict(name);
    if (verdict === undefined || verdict.kind === 'there') return [];
    const { warnings = [] } = inspectOn(node, name);
    if (verdict.kind === 'start') return [{ name, state: 'starts', warnings }];
    const { kind: state, reason } = verdict;
    return [
      { name, state, reason, warnings: warnings.filter((warning) => !reason.includes(warning)) },
    ];
  });
}

function isUp(verdict: Verdict | undefined): boolean {
  return verdict?.kind === 'start' || verdict?.kind === 'there';
}

function verdictToResult(verdict: Verdict | undefined): JobResult | undefined {
  if (verdict?.kind === 'skipped') return 'skipped';
  return verdict?.kind === 'failed' ? verdict.result : undefined;
}
