// Streams the store as an etcd database file, which `etcdctl snapshot restore` accepts.
import type { SnapshotResponse } from '@corral/v3-protocol';
import { storageVersion } from '../../../config/version.js';
import type { StreamClient, StreamHandler } from './calls.js';
import { buildDatabaseFile } from '../machine/snapshot-file.js';
import type { V3Member } from './v3-member.js';

export class SnapshotStream implements StreamHandler<object> {
  readonly #member: V3Member;
  readonly #client: StreamClient<SnapshotResponse>;
  #chunks: Iterator<Buffer> | undefined;
  #remainingBytes = 0;
  #startedAt = 0;
  #isDone = false;

  constructor(member: V3Member, client: StreamClient<SnapshotResponse>) {
    this.#member = member;
    this.#client = client;
  }

  receive(): void {
    if (this.#chunks !== undefined) return;
    this.#start().catch((error: unknown) => this.#client.fail(error));
  }

  /** Sends chunks until the client applies backpressure. */
  resume(): void {
    while (!this.#isDone && this.#chunks !== undefined) {
      const next = this.#chunks.next();
      if (next.done === true) {
        this.#isDone = true;
        this.#client.end();
        const { durations } = this.#member;
        durations.snapshots.add(durations.now() - this.#startedAt);
        return;
      }
      this.#remainingBytes = Math.max(0, this.#remainingBytes - next.value.length);
      const blob = next.value.toString('latin1');
      if (
        !this.#client.send({ remainingBytes: this.#remainingBytes, blob, version: storageVersion })
      )
        return;
    }
  }

  onClose(): void {
    this.#isDone = true;
  }

  async #start(): Promise<void> {
    const { machine, backend, durations } = this.#member;
    this.#startedAt = durations.now();
    const { appliedIndex, term: appliedTerm } = backend.raft;
    const pause = (): Promise<void> => this.#member.yieldToEventLoop();
    const file = await buildDatabaseFile(machine, { appliedIndex, appliedTerm }, pause);
    this.#remainingBytes = file.databaseBytes;
    this.#chunks = file.chunks();
    this.resume();
  }
}
