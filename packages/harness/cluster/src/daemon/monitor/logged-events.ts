// Writes cluster events to the daemon's log and reads them back, so that they outlive the daemon.
import { tryOrUndefined } from '@corral/kit';
import type { Logger } from '@corral/kit';
import type { ClusterEvent } from '../../model/events/events.js';

type LogEntry = { readonly msg: string; readonly event: ClusterEvent };

const eventMessage = 'cluster event';

export function logEvent(logger: Logger, event: ClusterEvent): void {
  logger.info(eventMessage, { event });
}

export function parseLoggedEvents(lines: readonly string[]): readonly ClusterEvent[] {
  return lines.flatMap((line) => {
    const entry = tryOrUndefined(() => JSON.parse(line) as LogEntry);
    return entry?.msg === eventMessage ? [entry.event] : [];
  });
}
