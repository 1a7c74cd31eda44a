// A snapshot of the replicated state as chunks, which keep their bounds on disk and on the way to a
// follower:
//
//   head · chunks of the v2 machine · (empty chunk · tag · chunks of that machine)...
//
// The head is JSON. Without further sections its format is 1, which every release reads.
import { CodedError } from '@corral/kit';
import type { SnapshotInProgress } from '@corral/store';

export class SnapshotContentError extends CodedError<'E_SNAPSHOT_CONTENT'> {}

/** Names a machine in the log and in snapshots, for good. */
export type MachineTag = 'v2' | 'v3';

/** id, low-water mark, index of the last command, sequences applied at or above the mark. */
export type SessionsData = readonly (readonly [number, number, number, readonly number[]])[];

type SnapshotHead = {
  readonly format: number;
  readonly index: number;
  readonly sessions: SessionsData;
};

export type Section = { readonly tag: MachineTag; readonly source: SnapshotInProgress };

const formats = { v2Alone: 1, sections: 2 } as const;
const endOfSection = new Uint8Array(0);

/** The chunks of a snapshot. Cancelling it cancels all that it is made of. */
export function beginStateSnapshot(
  state: { readonly index: number; readonly sessions: SessionsData },
  v2: SnapshotInProgress,
  more: readonly Section[] = [],
): SnapshotInProgress {
  const format = more.length === 0 ? formats.v2Alone : formats.sections;
  const { index, sessions } = state;
  const head: SnapshotHead = { format, index, sessions };
  const marks: Uint8Array[] = [Buffer.from(JSON.stringify(head))];
  let source = v2;
  const left = [...more];
  return {
    next(maxBytes) {
      const mark = marks.shift();
      if (mark !== undefined) return mark;
      const chunk = source.next(maxBytes);
      if (chunk !== undefined) return chunk;
      const section = left.shift();
      if (section === undefined) return undefined;
      source = section.source;
      marks.push(Buffer.from(section.tag));
      return endOfSection;
    },
    cancel() {
      source.cancel();
      for (const section of left) section.source.cancel();
    },
  };
}

/** Does a snapshot that begins with this chunk hold more than versions without the v3 API read? */
export function hasSections(firstChunk: Uint8Array): boolean {
  const begin = `{"format":${formats.sections},`;
  return Buffer.from(firstChunk.subarray(0, begin.length)).toString('latin1') === begin;
}

/** Reads a snapshot section by section. Throws SnapshotContentError. */
export class StateReader {
  readonly head: SnapshotHead;
  readonly #chunks: Iterator<Uint8Array>;
  #ended = false;

  constructor(chunks: Iterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.iterator]();
    this.head = parseHead(this.#chunks.next());
  }

  /** The first section, which is that of v2. */
  first(): Iterable<Uint8Array> {
    return this.#untilEnd();
  }

  /** Each further section; what is not read of one is passed over. */
  *rest(): Generator<{ readonly tag: string; readonly chunks: Iterable<Uint8Array> }> {
    while (!this.#ended) {
      const next = this.#chunks.next();
      if (next.done === true) throw unreadable('it ends before the name of a section');
      const left = this.#untilEnd();
      // Whoever stops reading early must not end the generator: the rest is still to be passed over.
      const chunks = { [Symbol.iterator]: () => ({ next: () => left.next() }) };
      yield { tag: Buffer.from(next.value).toString('utf8'), chunks };
      while (left.next().done !== true) continue;
    }
  }

  *#untilEnd(): Generator<Uint8Array, undefined> {
    for (;;) {
      const next = this.#chunks.next();
      this.#ended = next.done === true;
      if (next.done === true) return;
      if (next.value.length === 0 && this.head.format === formats.sections) return;
      yield next.value;
    }
  }
}

function parseHead(first: IteratorResult<Uint8Array>): SnapshotHead {
  let head: SnapshotHead;
  try {
    if (first.done === true) throw new Error('empty');
    head = JSON.parse(Buffer.from(first.value).toString('utf8')) as SnapshotHead;
  } catch (error) {
    throw unreadable('its header is not readable', error);
  }
  if (head.format === formats.v2Alone || head.format === formats.sections) return head;
  throw unreadable(`its format ${head.format} is from a newer version of Corral: use that version`);
}

function unreadable(why: string, cause?: unknown): SnapshotContentError {
  return new SnapshotContentError('E_SNAPSHOT_CONTENT', `cannot read the snapshot: ${why}`, {
    cause,
  });
}
