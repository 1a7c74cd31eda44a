// Serializes the replicated state as a sequence of chunks, with one section per state machine.
// Chunk boundaries are preserved on disk and when sent to a follower.
//
//   header · v2 machine chunks · (empty chunk · tag · that machine's chunks)...
//
// The header is JSON. A snapshot with only the v2 section has format 1, which every release can
// read.
import { CodedError } from '@corral/kit';
import type { SnapshotInProgress } from '@corral/v2-store';

export class SnapshotContentError extends CodedError<'E_SNAPSHOT_CONTENT'> {}

/** Identifies a state machine in the log and in snapshots. These values must never change. */
export type MachineTag = 'v2' | 'v3';

/**
 * The state used to detect duplicate requests. Each tuple describes one session:
 * - its ID
 * - its low-water mark
 * - the log index of its last command
 * - the applied sequence numbers at or above the low-water mark
 */
export type SessionsData = readonly (readonly [number, number, number, readonly number[]])[];

type SnapshotHeader = {
  readonly format: number;
  readonly index: number;
  readonly sessions: SessionsData;
};

type Section = { readonly tag: MachineTag; readonly source: SnapshotInProgress };

const formats = { v2Only: 1, sections: 2 } as const;
const endOfSection = new Uint8Array(0);

/** Starts producing the chunks of a snapshot. Canceling it cancels all of its sources. */
export function startStateSnapshot(
  state: { readonly index: number; readonly sessions: SessionsData },
  v2: SnapshotInProgress,
  extraSections: readonly Section[] = [],
): SnapshotInProgress {
  const format = extraSections.length === 0 ? formats.v2Only : formats.sections;
  const { index, sessions } = state;
  const header: SnapshotHeader = { format, index, sessions };
  const pendingChunks: Uint8Array[] = [Buffer.from(JSON.stringify(header))];
  let source = v2;
  const remainingSections = [...extraSections];
  return {
    next(maxBytes) {
      const pending = pendingChunks.shift();
      if (pending !== undefined) return pending;
      const chunk = source.next(maxBytes);
      if (chunk !== undefined) return chunk;
      const section = remainingSections.shift();
      if (section === undefined) return undefined;
      source = section.source;
      pendingChunks.push(Buffer.from(section.tag));
      return endOfSection;
    },
    cancel() {
      source.cancel();
      for (const section of remainingSections) section.source.cancel();
    },
  };
}

/**
 * Whether a snapshot has sections other than v2, based on its first chunk. Versions without the v3
 * API cannot read such a snapshot.
 */
export function hasExtraSections(firstChunk: Uint8Array): boolean {
  const prefix = `{"format":${formats.sections},`;
  return Buffer.from(firstChunk.subarray(0, prefix.length)).toString('latin1') === prefix;
}

/** Reads a snapshot section by section. Throws SnapshotContentError. */
export class StateSnapshotReader {
  readonly header: SnapshotHeader;
  readonly #chunks: Iterator<Uint8Array>;
  #isExhausted = false;

  constructor(chunks: Iterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.iterator]();
    this.header = parseHeader(this.#chunks.next());
  }

  /** Returns the first section, which belongs to the v2 machine. */
  firstSection(): Iterable<Uint8Array> {
    return this.#readSection();
  }

  /** Yields the remaining sections. Chunks that the caller does not read are skipped. */
  *remainingSections(): Generator<{ readonly tag: string; readonly chunks: Iterable<Uint8Array> }> {
    while (!this.#isExhausted) {
      const next = this.#chunks.next();
      if (next.done === true) throw unreadableError('it ends before the name of a section');
      const section = this.#readSection();
      // Hide the generator's `return`, so that a caller that stops early does not close it. The
      // unread chunks still have to be skipped.
      const chunks = { [Symbol.iterator]: () => ({ next: () => section.next() }) };
      yield { tag: Buffer.from(next.value).toString('utf8'), chunks };
      while (section.next().done !== true) continue;
    }
  }

  *#readSection(): Generator<Uint8Array, undefined> {
    for (;;) {
      const next = this.#chunks.next();
      this.#isExhausted = next.done === true;
      if (next.done === true) return;
      if (next.value.length === 0 && this.header.format === formats.sections) return;
      yield next.value;
    }
  }
}

function parseHeader(first: IteratorResult<Uint8Array>): SnapshotHeader {
  let header: SnapshotHeader;
  try {
    if (first.done === true) throw new Error('empty');
    header = JSON.parse(Buffer.from(first.value).toString('utf8')) as SnapshotHeader;
  } catch (error) {
    throw unreadableError('its header is not readable', error);
  }
  if (header.format === formats.v2Only || header.format === formats.sections) return header;
  throw unreadableError(
    `its format ${header.format} is from a newer version of Corral: use that version`,
  );
}

function unreadableError(reason: string, cause?: unknown): SnapshotContentError {
  return new SnapshotContentError('E_SNAPSHOT_CONTENT', `cannot read the snapshot: ${reason}`, {
    cause,
  });
}
