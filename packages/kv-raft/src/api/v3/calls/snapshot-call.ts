// Streams the store as an etcd database file, which `etcdctl snapshot restore` accepts.
import type { SnapshotResponse } from '@corral/etcd3';
import { storageVersion } from '../../../config/version.js';
import type { Client, OpenStream } from './calls.js';
import { databaseOf } from '../machine/snapshot-file.js';
import type { V3Member } from './v3-member.js';

export class SnapshotStream implements OpenStream<object> {
  readonly #member: V3Member;
  readonly #client: Client<SnapshotResponse>;
  #chunks: Iterator<Buffer> | undefined;
  #left = 0;
  #beganAt = 0;
  #isOver = false;

  constructor(member: V3Member, client: Client<SnapshotResponse>) {
    this.#member = member;
    this.#client = client;
  }

  take(): void {
    if (this.#chunks !== undefined) return;
    this.#begin().catch((error: unknown) => this.#client.fail(error));
  }

  /** Sends chunks until the client applies backpressure. */
  goOn(): void {
    while (!this.#isOver && this.#chunks !== undefined) {
      const next = this.#chunks.next();
      if (next.done === true) {
        this.#isOver = true;
        this.#client.end();
        const { times } = this.#member;
        times.snapshots.add(times.now() - this.#beganAt);
        return;
      }
      this.#left = Math.max(0, this.#left - next.value.length);
      const blob = next.value.toString('latin1');
      if (!this.#client.send({ remainingBytes: this.#left, blob, version: storageVersion })) return;
    }
  }

  closed(): void {
    this.#isOver = true;
  }

  async #begin(): Promise<void> {
    const { machine, backend, times } = this.#member;
    this.#beganAt = times.now();
    const { appliedIndex, term: appliedTerm } = backend.raft;
    const pause = (): Promise<void> => this.#member.pause();
    const file = await databaseOf(machine, { appliedIndex, appliedTerm }, pause);
    this.#left = file.databaseBytes;
    this.#chunks = file.chunks();
    this.goOn();
  }
}
