// Encodes log entries. The WAL and all peers share one block format, so a batch is encoded once and
// the same Buffer is both written and sent. A follower writes the block it received unchanged.
//
//   block   u32 count · u64 first index · entry[count]     (all integers big endian)
//   entry   u8 kind · u64 term · u32 length · data[length]
//   kind    0 empty · 1 command · 2 membership (data = change)
//   change  u8 kind (0 add, 1 remove, 2 update, 3 add a learner) · u8 length ·
//           node ID (ASCII) · context (the rest)
import type { Entry, MembershipChange, NodeId } from '@corral/raft';
import { CodedError } from '@corral/kit';

export class EntryCodecError extends CodedError<'E_ENTRY_BLOCK'> {}

const blockHeaderBytes = 12;
const entryHeaderBytes = 13;
const entryKinds = ['empty', 'command', 'membership'] as const;
const changeKinds = ['add', 'remove', 'update', 'addLearner'] as const;
const emptyBytes = new Uint8Array(0);

type CachedBlock = {
  readonly count: number;
  readonly last: Entry | undefined;
  readonly block: Buffer;
};
/**
 * Caches the blocks received from peers or read from disk, keyed by their first entry. Caching them
 * costs no extra memory, because each entry's data is already a view into its block.
 */
const receivedBlocks = new WeakMap<Entry, CachedBlock>();
/**
 * Caches locally encoded blocks, so that the WAL and all peers share one encoding. These blocks
 * duplicate the entries' data, so the cache is limited in size. When it is full, it becomes
 * `previousEncodedBlocks`, and a new empty cache is started.
 */
let encodedBlocks = new WeakMap<Entry, CachedBlock>();
let previousEncodedBlocks = encodedBlocks;
let encodedBytes = 0;
const encodedBytesMax = 4 * 1024 * 1024;

/** Encodes `entries` (contiguous, at least one) as a block. The result is cached for the next caller. */
export function encodeEntries(entries: readonly Entry[]): Buffer {
  const first = entries[0];
  const last = entries.at(-1);
  if (first === undefined) {
    throw new EntryCodecError('E_ENTRY_BLOCK', 'a block holds at least one entry');
  }
  for (const cache of [encodedBlocks, previousEncodedBlocks, receivedBlocks]) {
    const cached = cache.get(first);
    if (cached?.count === entries.length && cached.last === last) return cached.block;
  }
  const block = encodeBlock(entries, first.index);
  if (encodedBytes > encodedBytesMax) {
    previousEncodedBlocks = encodedBlocks;
    encodedBlocks = new WeakMap();
    encodedBytes = 0;
  }
  encodedBlocks.set(first, { count: entries.length, last, block });
  encodedBytes += block.length;
  return block;
}

/** Caches `block`, such as one received from a peer, as the encoding of `entries`. */
export function cacheBlock(entries: readonly Entry[], block: Buffer): void {
  const first = entries[0];
  if (first === undefined) return;
  receivedBlocks.set(first, { count: entries.length, last: entries.at(-1), block });
}

/** The entries' data are views into `block`, so the caller must not reuse it. */
export function decodeEntries(block: Buffer): Entry[] {
  const entries: Entry[] = [];
  forEachEntry(block, (index, term, kind, start, end) => {
    entries.push(makeEntry(index, term, kind, block.subarray(start, end)));
  });
  return entries;
}

/** Returns the range of log indexes in a block. Validates the block without creating entries. */
export function readBlockRange(block: Buffer): {
  readonly firstIndex: number;
  readonly count: number;
} {
  return forEachEntry(block, (_index, _term, kind, start, end) => {
    if (kind === 'membership') decodeChange(block.subarray(start, end));
  });
}

/** Calls `visit` for each entry, with the start and end offsets of its data in the block. */
function forEachEntry(
  block: Buffer,
  visit: (index: number, term: number, kind: Entry['kind'], start: number, end: number) => void,
): { readonly firstIndex: number; readonly count: number } {
  if (block.length < blockHeaderBytes) throw malformedError(block, 'shorter than its header');
  const count = block.readUInt32BE(0);
  const firstIndex = readUint64(block, 4);
  let offset = blockHeaderBytes;
  for (let i = 0; i < count; i += 1) {
    if (offset + entryHeaderBytes > block.length)
      throw malformedError(block, 'an entry is truncated');
    const kind = entryKinds[block.readUInt8(offset)];
    const term = readUint64(block, offset + 1);
    const start = offset + entryHeaderBytes;
    const end = start + block.readUInt32BE(offset + 9);
    if (kind === undefined) throw malformedError(block, 'an entry has an unknown kind');
    visit(firstIndex + i, term, kind, start, end);
    offset = end;
  }
  if (offset !== block.length) throw malformedError(block, 'it does not end with its last entry');
  return { firstIndex, count };
}

/** Reads an unsigned 64-bit integer that must be a safe integer. */
export function readUint64(bytes: Buffer, offset: number): number {
  const value = bytes.readUInt32BE(offset) * 4_294_967_296 + bytes.readUInt32BE(offset + 4);
  if (!Number.isSafeInteger(value)) {
    throw new EntryCodecError('E_ENTRY_BLOCK', `the number at byte ${offset} is above 2^53`);
  }
  return value;
}

/** Writes a safe integer as an unsigned 64-bit integer, and returns the offset after it. */
export function writeUint64(bytes: Buffer, value: number, offset: number): number {
  bytes.writeUInt32BE(Math.floor(value / 4_294_967_296), offset);
  return bytes.writeUInt32BE(value % 4_294_967_296, offset + 4);
}

function encodeBlock(entries: readonly Entry[], firstIndex: number): Buffer {
  const parts = entries.map((entry) => ({
    entry,
    data: entry.change === undefined ? entry.data : encodeChange(entry.change),
  }));
  const bodyBytes = parts.reduce((sum, { data }) => sum + entryHeaderBytes + data.length, 0);
  const block = Buffer.allocUnsafe(blockHeaderBytes + bodyBytes);
  block.writeUInt32BE(entries.length, 0);
  let offset = writeUint64(block, firstIndex, 4);
  for (const { entry, data } of parts) {
    block.writeUInt8(entryKinds.indexOf(entry.kind), offset);
    writeUint64(block, entry.term, offset + 1);
    offset = block.writeUInt32BE(data.length, offset + 9);
    block.set(data, offset);
    offset += data.length;
  }
  return block;
}

function makeEntry(index: number, term: number, kind: Entry['kind'], data: Buffer): Entry {
  if (kind !== 'membership') return { index, term, kind, data, change: undefined };
  return { index, term, kind, data: emptyBytes, change: decodeChange(data) };
}

function encodeChange(change: MembershipChange): Buffer {
  const id = Buffer.from(change.node, 'ascii');
  return Buffer.concat([
    Buffer.from([changeKinds.indexOf(change.kind), id.length]),
    id,
    change.context,
  ]);
}

function decodeChange(data: Buffer): MembershipChange {
  const [kindByte = 255, idBytes = 0] = data;
  const kind = changeKinds[kindByte];
  if (kind === undefined || data.length < 2 + idBytes) {
    throw new EntryCodecError('E_ENTRY_BLOCK', 'a membership change is malformed');
  }
  const node: NodeId = data.toString('ascii', 2, 2 + idBytes);
  return { kind, node, context: data.subarray(2 + idBytes) };
}

function malformedError(block: Buffer, reason: string): EntryCodecError {
  return new EntryCodecError('E_ENTRY_BLOCK', `not a block of log entries: ${reason}`, {
    details: { bytes: block.length },
  });
}
