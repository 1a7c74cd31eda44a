// Reads the write-ahead log of a real etcd without modifying it. FORMAT.md describes the format. A
// bad record is classified as a torn tail or as corruption by the same rules as in etcd.
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { MessageType, int, readDelimitedFields, uid, uint } from '@corral/v3-protocol';
import type { MessageOf } from '@corral/v3-protocol';
import { extendCrc32c } from '@corral/kit';
import { parseSegmentName } from '../disk/segment.js';
import { EtcdDataError, describeDecodeError } from './errors.js';
import { readMemberFile } from './member-file.js';

export type EtcdEntry = {
  readonly index: number;
  readonly term: number;
  readonly type: number;
  readonly data: Buffer;
};

export type EtcdLog = {
  readonly memberId: string;
  readonly clusterId: string;
  readonly term: number;
  /** The index of the last entry known to be committed. */
  readonly commit: number;
  /** The contiguous entries after the requested index. */
  readonly entries: readonly EtcdEntry[];
  /** The location of a record that was torn by a crash and never acknowledged, if there is one. */
  readonly torn: { readonly path: string; readonly offset: number } | undefined;
};

type Segment = { readonly name: string; readonly number: number; readonly firstIndex: number };

const recordHeader = new MessageType('Record', { type: int(1), crc: uint(2) });
const recordMetadata = new MessageType('Metadata', { nodeId: uid(1), clusterId: uid(2) });
const recordHardState = new MessageType('HardState', { term: uint(1), commit: uint(3) });
const entryHeader = new MessageType('Entry', { type: int(1), term: uint(2), index: uint(3) });

type ReadState = {
  readonly afterIndex: number;
  readonly entries: EtcdEntry[];
  metadata: MessageOf<typeof recordMetadata> | undefined;
  hardState: MessageOf<typeof recordHardState> | undefined;
  crc: number;
};

export const recordType = { metadata: 1, entry: 2, state: 3, crc: 4, snapshot: 5 } as const;
const lengthBytes = 8;
const sectorBytes = 512;
const emptyBuffer = Buffer.alloc(0);

/** Reads the entries after `afterIndex`. Throws EtcdDataError if the log is corrupt. */
export async function readEtcdLog(walDir: string, afterIndex: number): Promise<EtcdLog> {
  const segments = await listSegmentsAfter(walDir, afterIndex);
  const state: ReadState = {
    afterIndex,
    entries: [],
    metadata: undefined,
    hardState: undefined,
    crc: 0,
  };
  let torn: EtcdLog['torn'];
  for (const segment of segments) {
    const path = join(walDir, segment.name);
    torn = readSegment(
      await readMemberFile(path, corruptionAdvice),
      path,
      state,
      segment === segments.at(-1),
    );
  }
  const { metadata, hardState, entries } = state;
  if (metadata === undefined) {
    throw new EtcdDataError(
      'E_ETCD_DAMAGED',
      `the log in ${walDir} has no member metadata${corruptionAdvice}`,
    );
  }
  const commit = hardState?.commit ?? 0;
  const lastIndex = entries.at(-1)?.index ?? afterIndex;
  if (commit > lastIndex) {
    throw new EtcdDataError(
      'E_ETCD_DAMAGED',
      `the log in ${walDir} ends at entry ${lastIndex}, but entry ${commit} was committed${corruptionAdvice}`,
    );
  }
  return {
    memberId: metadata.nodeId.toString(16),
    clusterId: metadata.clusterId.toString(16),
    term: hardState?.term ?? 0,
    commit,
    entries,
    torn,
  };
}

/** Recovery advice that is appended to error messages about corrupt data. */
export const corruptionAdvice =
  '. Nothing was changed. Use the data directory of another member, or a backup';

async function listSegmentsAfter(walDir: string, afterIndex: number): Promise<readonly Segment[]> {
  const allSegments = (await readdir(walDir)).sort().flatMap((name) => {
    const parsed = parseSegmentName(name);
    return parsed === undefined ? [] : [{ name, ...parsed }];
  });
  const firstNeeded = allSegments.findLastIndex(({ firstIndex }) => firstIndex <= afterIndex + 1);
  const segments = allSegments.slice(Math.max(firstNeeded, 0));
  const gapIndex = segments.findIndex(
    ({ number }, i) => i > 0 && number !== (segments[i - 1]?.number ?? 0) + 1,
  );
  if (firstNeeded >= 0 && gapIndex < 0) return segments;
  const location =
    firstNeeded < 0 ? `after entry ${afterIndex}` : `before ${segments[gapIndex]?.name ?? ''}`;
  throw new EtcdDataError(
    'E_ETCD_DAMAGED',
    `a log file is missing in ${walDir} ${location}${corruptionAdvice}`,
    {
      details: { isStartMissing: firstNeeded < 0 },
    },
  );
}

function readSegment(
  bytes: Buffer,
  path: string,
  state: ReadState,
  isLast: boolean,
): EtcdLog['torn'] {
  let offset = 0;
  while (offset < bytes.length) {
    const start = offset + lengthBytes;
    const { length, padding } = readLength(bytes, offset);
    // A length of zero marks the end of the records. The rest of the file is preallocated space.
    if (length === 0 && start <= bytes.length) return undefined;
    const end = start + length + padding;
    try {
      if (end > bytes.length) throw new Error('the record there is truncated');
      applyRecord(bytes.subarray(start, start + length), state);
    } catch (error) {
      const isTorn = end > bytes.length || hasZeroedSector(bytes, start, end);
      if (isLast && isTorn) return { path, offset };
      const lastIndex = state.entries.at(-1)?.index ?? state.afterIndex;
      throw new EtcdDataError(
        'E_ETCD_DAMAGED',
        `${path} is damaged at offset ${offset}: ${describeDecodeError(error)}. Entries up to ${lastIndex} are ` +
          `readable${corruptionAdvice}`,
        { cause: error, details: { path, offset, lastReadableIndex: lastIndex } },
      );
    }
    offset = end;
  }
  return undefined;
}

/**
 * Decodes a record's length field. The low 56 bits are the length. If the top bit is set, the low
 * three bits of the top byte are the number of padding bytes.
 */
function readLength(
  bytes: Buffer,
  offset: number,
): { readonly length: number; readonly padding: number } {
  if (offset + lengthBytes > bytes.length) return { length: 0, padding: 0 };
  const topByte = bytes.readUInt8(offset + 7);
  const length = bytes.readUIntLE(offset, 6) + bytes.readUInt8(offset + 6) * 2 ** 48;
  return { length, padding: topByte < 0x80 ? 0 : topByte & 7 };
}

function applyRecord(record: Buffer, state: ReadState): void {
  const { type, crc: expectedCrc } = recordHeader.decode(record);
  if (type === recordType.crc) {
    // Each segment starts with a CRC record that holds the final checksum of the previous segment.
    if (state.crc !== 0 && expectedCrc !== state.crc)
      throw new Error('it does not continue the previous log file');
    state.crc = expectedCrc;
    return;
  }
  const data = readDelimitedFields(record).get(3) ?? emptyBuffer;
  const crc = extendCrc32c(state.crc, data);
  if (crc !== expectedCrc) throw new Error('the checksum does not match');
  if (type === recordType.entry) addEntry(data, state);
  else if (type === recordType.state) state.hardState = recordHardState.decode(data);
  else if (type === recordType.metadata) state.metadata = recordMetadata.decode(data);
  else if (type !== recordType.snapshot) throw new Error(`a record has the unknown type ${type}`);
  state.crc = crc;
}

/**
 * Appends an entry. If the log already has an entry at that index, it came from an earlier leader.
 * That entry and all later ones are then discarded.
 */
function addEntry(entry: Buffer, state: ReadState): void {
  const { type, term, index } = entryHeader.decode(entry);
  const position = index - state.afterIndex - 1;
  if (position < 0) return;
  if (position > state.entries.length) throw new Error(`entries before ${index} are missing`);
  state.entries.length = position;
  state.entries.push({ index, term, type, data: readDelimitedFields(entry).get(4) ?? emptyBuffer });
}

/** Detects a torn write. A crash leaves entire sectors unwritten, and those contain only zeros. */
function hasZeroedSector(bytes: Buffer, from: number, to: number): boolean {
  for (let offset = from; offset < to;) {
    const end = Math.min(to, offset - (offset % sectorBytes) + sectorBytes);
    if (bytes.subarray(offset, end).every((byte) => byte === 0)) return true;
    offset = end;
  }
  return false;
}
