// Heals the fault of a command that is interrupted, and leaves all other faults as they were.
import { nameFlag } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import { describeDataReport, getAffectedNodes, takesDown } from '@corral/check/faults';
import type { FaultRecord } from '@corral/check/faults';
import { ClusterError, systemClock } from '@corral/kit';
import type { Hint } from '@corral/kit';
import type { Context } from '../context/context.js';
import { printErr } from '../context/context.js';
import { createProgress } from '../options/options.js';
import type { CommonOptions } from '../options/output-format.js';

type FaultCommandSteps = {
  /** Injects the fault. Resolves with undefined for a one-shot fault, which leaves nothing to heal. */
  readonly inject: () => Promise<FaultRecord | undefined>;
  /** Runs the rest of the command after the injection, such as waiting and printing the result. */
  readonly report: (record: FaultRecord | undefined) => Promise<void>;
};

/**
 * Runs `inject` and then `report`. If `context.signal` aborts before both have finished, heals the injected
 * fault and rejects. `inject` is never cut short, because only its result identifies the fault to heal.
 */
export async function healOnInterrupt(
  cluster: Cluster,
  flags: CommonOptions,
  context: Context,
  { inject, report }: FaultCommandSteps,
): Promise<void> {
  const { signal } = context;
  const earlierFaults = await cluster.faults();
  signal.throwIfAborted();
  const hint: Hint = `the fault may be active; to list the faults: corral fault ls${nameFlag(cluster.name)}`;
  context.onLeave({ undoing: 'Healing the fault', hint });
  const progress = createProgress(flags, context, 'corral fault', 'finishing');
  try {
    const record = await progress.during('injecting', inject());
    try {
      signal.throwIfAborted();
      await report(record);
    } finally {
      if (signal.aborted) {
        const lastingEffect = describeLastingEffect(record);
        if (lastingEffect !== undefined) printErr(context, `${lastingEffect}\n`);
        if (record !== undefined)
          await progress.during('healing', undoFault(cluster, record, earlierFaults));
      }
    }
  } catch (error) {
    // Print a warning here, because the CLI does not report the error of an interrupted command.
    if (signal.aborted && error instanceof ClusterError)
      printErr(context, `warning: ${error.message}\n${hint}\n`);
    throw error;
  }
  signal.throwIfAborted();
}

/** Describes what healing cannot undo. */
function describeLastingEffect(record: FaultRecord | undefined): string | undefined {
  if (record === undefined) return 'the fault has already happened, and left nothing to heal';
  const dataText = describeDataReport(record);
  if (record.damage !== undefined)
    return `the fault has already ${dataText}, and healing does not repair that`;
  if (record.spec.kind !== 'power-loss') return undefined;
  const text = `the power of ${record.spec.node} was already cut, and healing does not bring back unsynced data`;
  return dataText === undefined ? text : `${text} · ${dataText}`;
}

/**
 * Heals the fault `record`, and restores the earlier faults that it replaced. A fault that takes a node down
 * replaces any fault that already kept the node down. Where possible, the earlier fault is injected again
 * before `record` is healed, so that the node does not start in between.
 */
async function undoFault(
  cluster: Cluster,
  record: FaultRecord,
  earlierFaults: readonly FaultRecord[],
): Promise<void> {
  const restore = async ({ spec, until }: FaultRecord): Promise<void> => {
    const nodes = getAffectedNodes(spec).filter(
      (node) => takesDown(spec, node) && takesDown(record.spec, node),
    );
    const forMs = until === null ? 0 : Date.parse(until) - systemClock.wallTime();
    if (!('node' in spec) || nodes.length === 0 || (until !== null && forMs <= 0)) return;
    const node = nodes.join(',');
    // Restore these faults as a kill, because they would otherwise damage a second file or move the node again.
    const hasLastingEffect = spec.kind === 'corrupt' || spec.kind === 'ip-change';
    await cluster.inject(hasLastingEffect ? { kind: 'kill', node } : { ...spec, node }, {
      forMs,
      onReach: () => undefined,
      allowMisses: true,
    });
  };
  // Restore pauses after the healing, because only a running node can be paused.
  const pauses = earlierFaults.filter(({ spec }) => spec.kind === 'pause');
  for (const fault of earlierFaults) if (!pauses.includes(fault)) await restore(fault);
  await cluster.heal({ id: record.id });
  for (const fault of pauses) await restore(fault);
}
