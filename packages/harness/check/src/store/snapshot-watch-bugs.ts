// Works around the known bugs of a real etcd whose watches are open while it installs a snapshot. Corral's
// etcd must not have them, so its watches are checked without these workarounds.
import type { ChangeSource } from './change-source.js';

/**
 * A pending v2 long poll ignores the events in a snapshot, and returns the first event after it. The event
 * history is right, so an event that follows a gap is requested again.
 */
export function withoutSkippedEvents(source: ChangeSource): ChangeSource {
  const readFirst = async (index: number, signal: AbortSignal) => {
    for await (const change of source.watch(index, signal)) return change;
    return undefined;
  };
  return {
    ...source,
    async *watch(fromRevision, signal) {
      for (let next = fromRevision; ;) {
        let change = await readFirst(next, signal);
        if (change !== undefined && change.index > next) change = await readFirst(next, signal);
        if (change === undefined) return;
        yield change;
        next = Math.max(next, change.index) + 1;
      }
    },
  };
}

/**
 * In older releases, a snapshot rewinds a v3 watch to where it started (etcd issue 15271). The watch then
 * repeats its events, or is canceled if they have been compacted.
 */
export function withoutRepeatedEvents(source: ChangeSource): ChangeSource {
  const watch: ChangeSource['watch'] = async function* (fromRevision, signal) {
    const delivered = new Set<string>();
    let next = fromRevision;
    try {
      for await (const change of source.watch(fromRevision, signal)) {
        const id = `${change.index} ${change.key}`;
        if (delivered.has(id)) continue;
        delivered.add(id);
        next = change.index + 1;
        yield change;
      }
    } catch (error) {
      if (next === fromRevision || !source.isHistoryGone(error)) throw error;
      yield* watch(next, signal);
    }
  };
  return { ...source, watch };
}
