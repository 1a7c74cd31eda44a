// Finds the options of `corral check run` that are valid, but have no effect in this run.
import { readDuration } from '../../options/options.js';
import { isServiceCheck } from './target.js';
import type { CheckFlags } from './target.js';

/** Returns a warning for each such option. `canRerun` is true if the check has booted its cluster. */
export function listIgnoredOptions(flags: CheckFlags, canRerun: boolean): readonly string[] {
  const warnings: string[] = [];
  const hasNoFaults = flags.faults === 'none' && flags.corrupt === undefined;
  // The steps of a check of etcd use the time even in a replay.
  if (flags.time !== undefined && flags.schedule !== undefined && isServiceCheck(flags))
    warnings.push('--time is ignored, because --schedule replays all its rounds');
  if (readDuration('--shrink-time', flags.shrinkTime) > 0) {
    if (!canRerun)
      warnings.push(
        '--shrink-time is ignored, because a check replaces only a cluster that it has booted',
      );
    else if (hasNoFaults) warnings.push('--shrink-time is ignored with --faults none');
  }
  if (flags.loseQuorum === true && hasNoFaults)
    warnings.push('--lose-quorum is ignored with --faults none');
  return warnings;
}
