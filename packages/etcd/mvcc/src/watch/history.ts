// Reads past events from the revision log for lagging watchers.
import type { Keyspace } from '../keyspace/keyspace.js';
import type { StepBudget, Incremental } from '../keyspace/incremental.js';
import type { Event } from '../requests/requests.js';
import type { WatchFilter } from './watch-filter.js';
import { createEvent, matchesFilter } from './watch-filter.js';

type HistoryBatch = {
  readonly events: readonly Event[];
  /** All revisions before this one have been scanned. */
  readonly nextRevision: number;
};

/** A change that does not match the filter counts as this many bytes toward `maxBytes`. */
const bytesPerSkip = 32;

/**
 * Reads the matching events from `fromRevision` on. Stops at the first revision boundary after
 * about `maxBytes` of work.
 */
export function* readHistory(
  keyspace: Keyspace,
  filter: WatchFilter,
  fromRevision: number,
  maxBytes: number,
  budget: StepBudget,
): Incremental<HistoryBatch> {
  const events: Event[] = [];
  let work = 0;
  let revision = fromRevision;
  for (let position = keyspace.log.find(fromRevision); ; position += 1) {
    const version = keyspace.log.at(position);
    if (version === undefined) return { events, nextRevision: keyspace.revision + 1 };
    if (version.modRevision !== revision && work >= maxBytes) {
      return { events, nextRevision: version.modRevision };
    }
    revision = version.modRevision;
    if (matchesFilter(filter, version)) {
      const event = createEvent(keyspace, version, filter.prevKv);
      events.push(event);
      work += version.bytes + (event.prevKv?.value.length ?? 0);
    } else work += bytesPerSkip;
    if (budget.step()) yield;
  }
}
