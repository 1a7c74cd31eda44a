// Adds the etcd-specific details to the records of a run: responses, writes and the life cycle of
// watches.
import type { Connection } from '../../injection/client-registry.js';
import type { RequestEntry } from '../../injection/request-entry.js';
import type { KeyRange } from '../../requests/key-ranges.js';
import type { EtcdRequestRecord, KeyWrite } from '../requests/request-record.js';
import { formatLeaseId } from '../requests/v3-requests.js';

type Details = {
  readonly [Field in keyof EtcdRequestRecord]?: EtcdRequestRecord[Field] | undefined;
};

export class DetailRecorder {
  readonly #getElapsedMs: () => number;
  readonly #openWatches = new Map<RequestEntry, Connection>();
  #watchCount = 0;

  constructor(getElapsedMs: () => number) {
    this.#getElapsedMs = getElapsedMs;
  }

  /** Records when the response arrived, and its revision. A `revision` of 0 means that the response has none. */
  onResponse(entry: RequestEntry, revision = 0): void {
    const { respondedAt = this.#getElapsedMs() }: EtcdRequestRecord = entry;
    addDetails(entry, { respondedAt, revision: revision > 0 ? revision : undefined });
  }

  onWritten(entry: RequestEntry, writes: readonly KeyWrite[]): void {
    addDetails(entry, { writes });
  }

  setLease(entry: RequestEntry, id: bigint): void {
    addDetails(entry, { lease: formatLeaseId(id) });
  }

  onGranted(entry: RequestEntry, { id, ttl }: { id: bigint; ttl: number }): void {
    addDetails(entry, { lease: formatLeaseId(id), ttlMs: ttl * 1000 });
  }

  /**
   * Records the start of a watch, and gives the watch a number. A `startRevision` of 0 means the current
   * revision.
   */
  startWatch(entry: RequestEntry, connection: Connection, startRevision: number): void {
    this.#openWatches.set(entry, connection);
    addDetails(entry, {
      watch: ++this.#watchCount,
      startRevision: startRevision > 0 ? startRevision : undefined,
    });
  }

  onEvent(entry: RequestEntry, { watch }: EtcdRequestRecord, key: KeyRange, revision = 0): void {
    this.onResponse(entry, revision);
    addDetails(entry, { watch, eventKey: key });
  }

  /**
   * Records the end of a watch. Later calls for the same watch are ignored, because they only report
   * consequences of what ended it.
   */
  endWatch(entry: RequestEntry, isInterrupted: boolean): void {
    if (!this.#openWatches.delete(entry)) return;
    addDetails(entry, { endedAt: this.#getElapsedMs(), ...(isInterrupted && { isInterrupted }) });
  }

  endWatchesOn(connection: Connection, isInterrupted: boolean): void {
    for (const [entry, watchConnection] of this.#openWatches) {
      if (watchConnection === connection) this.endWatch(entry, isInterrupted);
    }
  }

  endAllWatches(): void {
    for (const entry of this.#openWatches.keys()) this.endWatch(entry, false);
  }
}

function addDetails(entry: RequestEntry, details: Details): void {
  const definedFields = Object.entries(details).filter(([, value]) => value !== undefined);
  Object.assign(entry, Object.fromEntries(definedFields));
}
