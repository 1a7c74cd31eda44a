// Reads a snapshot into a new keyspace and validates it. Any problem throws an `MvccSnapshotError`
// and leaves the existing store untouched.
import { ByteReader, ChunkSource } from '@corral/v2-store/bytes';
import { MvccSnapshotError } from '../requests/errors.js';
import { hash32 } from './hash32.js';
import { Keyspace } from '../keyspace/keyspace.js';
import type { Incremental } from '../keyspace/incremental.js';
import type { KeyValue } from '../requests/requests.js';
import type { EndRecord } from './snapshot-format.js';
import {
  frameHeaderBytes,
  preamble,
  readEnd,
  readHeader,
  readLease,
  readVersion,
  recordTag,
} from './snapshot-format.js';

/** Parses a snapshot whose chunks may be split at any position. Yields after each frame, which is about 128 KiB. */
export function* readSnapshot(chunks: Iterable<Uint8Array>): Incremental<Keyspace> {
  const source = new ChunkSource(chunks);
  const preambleBytes = source.take(preamble.length) ?? throwTruncated();
  const magicLength = preamble.length - 1;
  if (preamble.some((byte, i) => i < magicLength && preambleBytes[i] !== byte)) {
    return throwDamaged('it has no valid v3 snapshot header');
  }
  if (preambleBytes[magicLength] !== preamble[magicLength]) {
    return throwDamaged(`version ${preambleBytes[magicLength] ?? 0} is not supported`);
  }
  const loader = new KeyspaceLoader();
  while (!loader.isFinished) {
    const header = source.take(frameHeaderBytes) ?? throwTruncated();
    const view = new DataView(header.buffer, header.byteOffset, header.byteLength);
    const payload = source.take(view.getUint32(0, true)) ?? throwTruncated();
    if (hash32(payload) !== view.getUint32(4, true)) {
      return throwDamaged('the hash of a frame does not match');
    }
    const reader = new ByteReader(payload, throwDamaged);
    while (!reader.isAtEnd) loader.read(reader);
    yield;
  }
  if (source.take(1) !== undefined) return throwDamaged('there is data after its end');
  return loader.keyspace;
}

class KeyspaceLoader {
  keyspace = new Keyspace();
  isFinished = false;
  #hasHeader = false;
  #revision = 0;
  #versionCount = 0;

  read(reader: ByteReader): void {
    const tag = reader.byte();
    if (this.isFinished) return throwDamaged('there is a record after its end');
    if ((tag === recordTag.head) === this.#hasHeader) {
      return throwDamaged('its header is misplaced');
    }
    switch (tag) {
      case recordTag.head: {
        const { revision, compactRevision } = readHeader(reader);
        this.#hasHeader = true;
        this.#revision = revision;
        this.keyspace = new Keyspace(compactRevision);
        return;
      }
      case recordTag.lease: {
        const { id, grantedTtl, renewedAt } = readLease(reader);
        this.keyspace.leases.add(id, grantedTtl, renewedAt);
        return;
      }
      case recordTag.version:
        this.#load(readVersion(reader));
        return;
      case recordTag.end:
        this.#finish(readEnd(reader));
        return;
      default:
        return throwDamaged(`it contains a record of unknown kind ${tag}`);
    }
  }

  #load(kv: KeyValue): void {
    const { compactRevision, revision, log, index } = this.keyspace;
    this.#versionCount += 1;
    if (kv.modRevision < compactRevision) {
      const isFirst = index.get(kv.key) === undefined;
      if (!isFirst || kv.version === 0)
        return throwDamaged('a key has versions that should have been compacted');
      this.keyspace.load(kv);
      return;
    }
    // Reject a history that skips a revision, because every revision has at least one change.
    const firstRevision = Math.max(compactRevision, 2);
    const isConsecutive =
      log.end === log.start
        ? kv.modRevision === firstRevision
        : kv.modRevision === revision || kv.modRevision === revision + 1;
    if (!isConsecutive) return throwDamaged('its history has a gap');
    this.keyspace.load(kv);
  }

  #finish(end: EndRecord): void {
    this.isFinished = true;
    this.keyspace.finishLoading();
    const { revision, bytes } = this.keyspace;
    if (revision !== this.#revision) return throwDamaged('its history ends too early');
    if (this.#versionCount !== end.versions || bytes !== end.bytes) {
      return throwDamaged('its content does not match its final record');
    }
  }
}

function throwTruncated(): never {
  return throwDamaged('it is truncated');
}

function throwDamaged(reason: string): never {
  throw new MvccSnapshotError(`cannot restore the v3 store from this snapshot: ${reason}`);
}
