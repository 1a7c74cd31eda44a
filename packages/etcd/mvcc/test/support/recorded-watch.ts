// A watcher that records its notifications.
import type { Event, MvccStore, WatchOptions, Watcher } from '@corral/mvcc';

export type RecordedWatch = {
  readonly watcher: Watcher;
  readonly batches: (readonly Event[])[];
  /** One line per notification, such as "5: put a=x, delete b". */
  readonly lines: string[];
};

export function watch(store: MvccStore, options: Partial<WatchOptions>): RecordedWatch {
  const batches: (readonly Event[])[] = [];
  const lines: string[] = [];
  const defaults = { key: '', rangeEnd: '\0', startRevision: 0, filters: [], prevKv: false };
  const watcher = store.watch(
    { ...defaults, ...options },
    {
      onEvents: (events, revision) => {
        batches.push(events);
        lines.push(`${revision}: ${formatEvents(events)}`);
      },
      onBehind: () => lines.push('behind'),
    },
  );
  return { watcher, batches, lines };
}

export function formatEvents(events: readonly Event[]): string {
  return events
    .map(({ type, kv }) => (type === 1 ? `delete ${kv.key}` : `put ${kv.key}=${kv.value}`))
    .join(', ');
}
