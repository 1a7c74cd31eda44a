// Incrementally writes a snapshot of the store as of the writer's creation, while writes continue.
import { ByteWriter } from '@corral/v2-store/bytes';
import { VersionWalker } from './version-walker.js';
import { hash32 } from './hash32.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import {
  frameHeaderBytes,
  preamble,
  writeEnd,
  writeHeader,
  writeLease,
  writeVersion,
} from './snapshot-format.js';
import type { Version } from '../keyspace/version.js';

/** A key that has nothing to write counts as this many bytes toward `maxBytes`. */
const bytesPerSkip = 16;

export class SnapshotWriter {
  readonly #walk: VersionWalker;
  readonly #bytes: number;
  readonly #writer = new ByteWriter();
  readonly #releaseCompaction: () => void;
  #versionCount = 0;
  #isStarted = false;
  #isFinished = false;

  constructor(keyspace: Keyspace) {
    this.#walk = new VersionWalker(keyspace, keyspace.revision);
    this.#bytes = keyspace.bytes;
    writeHeader(this.#writer, this.#walk);
    for (const lease of keyspace.leases.all()) writeLease(this.#writer, lease);
    this.#releaseCompaction = keyspace.holdCompaction();
  }

  /** Does about `maxBytes` of work and returns the next chunk, or undefined when finished. */
  next(maxBytes: number): Uint8Array | undefined {
    if (this.#isFinished) return undefined;
    let skipped = 0;
    const write = (version?: Version): boolean => {
      if (version === undefined) skipped += bytesPerSkip;
      else {
        writeVersion(this.#writer, version);
        this.#versionCount += 1;
      }
      return this.#writer.length + skipped < maxBytes;
    };
    if (!this.#walk.resume(write)) {
      writeEnd(this.#writer, { versions: this.#versionCount, bytes: this.#bytes });
      this.finish();
    }
    return this.#takeFrame();
  }

  /** Ends the snapshot, whether or not it is complete, and lets compaction continue. */
  finish(): void {
    this.#releaseCompaction();
    this.#isFinished = true;
  }

  /** Returns the buffered records as one frame. The first frame is preceded by the preamble. */
  #takeFrame(): Uint8Array {
    const payload = this.#writer.written();
    const head = this.#isStarted ? [] : preamble;
    const frame = new Uint8Array(head.length + frameHeaderBytes + payload.length);
    const view = new DataView(frame.buffer, head.length);
    frame.set(head);
    view.setUint32(0, payload.length, true);
    view.setUint32(4, hash32(payload), true);
    frame.set(payload, head.length + frameHeaderBytes);
    this.#isStarted = true;
    this.#writer.clear();
    return frame;
  }
}
