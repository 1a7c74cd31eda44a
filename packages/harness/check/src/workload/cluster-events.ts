// Selects the cluster events that belong in a workload's history.
import type { TimelineEvent } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import type { WorkloadEnvironment } from './options.js';

/**
 * Returns the cluster's events, except those that ended before `startedAt`. A fault that is still active gets
 * the current time as its end.
 */
export function listEventsSince(
  startedAt: number,
  environment: Pick<WorkloadEnvironment, 'marks'>,
): readonly TimelineEvent[] {
  const now = systemClock.now();
  return (environment.marks?.() ?? [])
    .map((event) => (event.kind === 'fault' ? { until: now, ...event } : event))
    .filter(({ at, until = at }) => until >= startedAt);
}
