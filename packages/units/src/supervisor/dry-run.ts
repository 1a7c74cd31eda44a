// A dry run of a boot. It applies the supervisor's rules to a node's unit files and predicts which
// units would start, without starting any.
import { resolveAlias } from '../files/load.js';
import type { JobResult } from '../manager/unit-manager.js';
import { planBoot } from './boot.js';
import type { BootOptions, UnitCommand } from './boot.js';
import { inspectNodeUnit, planStart } from './start-plan.js';
import type { NodeUnitSource } from './start-plan.js';
import { decideStart } from './start-verdict.js';
import type { StartVerdict } from './start-verdict.js';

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
  const verdicts = new Map<string, StartVerdict | undefined>();
  const getVerdict = (name: string): StartVerdict | undefined => {
    if (verdicts.has(name)) return verdicts.get(name);
    // Mark the unit as visited, so that a dependency cycle yields no decision instead of recursing
    // forever.
    verdicts.set(name, undefined);
    const after = plan.get(name)?.After ?? [];
    const verdict = decideStart(node, name, inspectNodeUnit(node, name), {
      resultOf: (other) => (after.includes(other) ? verdictToResult(getVerdict(other)) : undefined),
      isActive: (other) =>
        plan.has(other)
          ? isUp(getVerdict(other))
          : inspectNodeUnit(node, other).kind === 'placeholder',
    });
    verdicts.set(name, verdict);
    return verdict;
  };
  return [...plan.keys()].flatMap((name): DryRunUnit[] => {
    const verdict = getVerdict(name);
    if (verdict === undefined || verdict.kind === 'already-active') return [];
    const { warnings = [] } = inspectNodeUnit(node, name);
    if (verdict.kind === 'start') return [{ name, state: 'starts', warnings }];
    const { kind: state, reason } = verdict;
    return [
      { name, state, reason, warnings: warnings.filter((warning) => !reason.includes(warning)) },
    ];
  });
}

function isUp(verdict: StartVerdict | undefined): boolean {
  return verdict?.kind === 'start' || verdict?.kind === 'already-active';
}

function verdictToResult(verdict: StartVerdict | undefined): JobResult | undefined {
  if (verdict?.kind === 'skipped') return 'skipped';
  return verdict?.kind === 'failed' ? verdict.result : undefined;
}
