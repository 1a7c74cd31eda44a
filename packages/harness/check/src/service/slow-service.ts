// Words a timeout so that it does not call a service broken that may only be slow.
import { availableParallelism, loadavg } from 'node:os';
import { pluralize } from '@corral/kit';

export type HostLoad = {
  /** The average number of runnable processes in the last minute. */
  readonly load: number;
  readonly cores: number;
};

/** At this load per core, programs run at half their speed. */
const overloadFactor = 2;

/** Call this right after the timeout, so that the load is that of the wait. */
export function describeSlowness({ load, cores }: HostLoad = readHostLoad()): string {
  const text = 'it may only be slow';
  if (load < overloadFactor * cores) return text;
  return `${text}, because the host was overloaded (load average ${load.toFixed(1)} on ${pluralize(cores, 'core')})`;
}

function readHostLoad(): HostLoad {
  return { load: loadavg()[0] ?? 0, cores: availableParallelism() };
}
