// Words a timeout so that it does not call a service broken that may only be slow.
import { availableParallelism, loadavg } from 'node:os';
import { ClusterError, pluralize } from '@corral/kit';

type HostLoad = {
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

export function addSlownessAdvice(
  error: ClusterError | undefined,
  slowness = describeSlowness(),
): ClusterError | undefined {
  if (error?.code !== 'E_TIMEOUT' || 'isFinal' in error.details) return error;
  const message = `${error.message}; ${slowness}: increase --recovery-time to find out`;
  return new ClusterError(error.code, message, { cause: error, details: error.details });
}

function readHostLoad(): HostLoad {
  return { load: loadavg()[0] ?? 0, cores: availableParallelism() };
}
