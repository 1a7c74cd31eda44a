// The disk of a member in a scenario. A write that needs no sync stays in the page cache until the
// next sync, so a power loss can undo it.
import type { Entry, HardState, Ready, Recovered, SnapshotMeta } from '../index.js';
import type { DurableLog } from '../testing/index.js';

export class Disk implements DurableLog {
  hardState: HardState;
  snapshot: SnapshotMeta | undefined;
  entries: readonly Entry[];
  unsynced: Ready[] = [];

  constructor({ hardState, snapshot, entries }: Recovered) {
    this.hardState = hardState;
    this.snapshot = snapshot;
    this.entries = entries;
  }

  get lastIndex(): number {
    return this.entries.at(-1)?.index ?? this.snapshot?.index ?? 0;
  }

  at(index: number): Entry | undefined {
    return this.entries[index - (this.entries[0]?.index ?? 0)];
  }

  holds(index: number, term: number): boolean {
    return index <= (this.snapshot?.index ?? 0) || this.at(index)?.term === term;
  }

  write(ready: Ready): void {
    this.unsynced.push(ready);
    if (ready.mustSync) this.sync();
  }

  sync(): void {
    for (const { hardState, snapshot, entries } of this.unsynced.splice(0)) {
      this.hardState = hardState ?? this.hardState;
      if (snapshot !== undefined) [this.snapshot, this.entries] = [snapshot, []];
      const first = entries[0];
      if (first === undefined) continue;
      this.entries = this.entries.filter(({ index }) => index < first.index).concat(entries);
    }
  }
}
