// The write-ahead log of a real etcd, read and never changed. FORMAT.md tells its bytes. Whether a bad
// record is a torn tail or damage is judged as etcd does it.
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { MessageType, int, partsOf, uid, uint } from '@corral/etcd3';
import type { MessageOf } from '@corral/etcd3';
import { extendCrc32c } from '@corral/kit';
import { parseSegmentName } from '../disk/segment.js';
import { EtcdDataError, reasonOf } from './errors.js';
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
  /** The last entry that was known to be committed. */
  readonly commit: number;
  /** Without a gap from the asked one on. */
  readonly entries: readonly EtcdEntry[];
  /** Where a crash cut off a record that was never acknowledged. */
  readonly torn: { readonly path: string; readonly offset: number } | undefined;
};

type Segment = { readonly name: string; readonly number: number; readonly firstIndex: number };

const recordHead = new MessageType('Record', { type: int(1), crc: uint(2) });
const recordMetadata = new MessageType('Metadata', { nodeId: uid(1), clusterId: uid(2) });
const recordHardState = new MessageType('HardState', { term: uint(1), commit: uint(3) });
const entryHead = new MessageType('Entry', { type: int(1), term: uint(2), index: uint(3) });

type State = {
  readonly after: number;
  readonly entries: EtcdEntry[];
  metadata: MessageOf<typeof recordMetadata> | undefined;
  hardState: MessageOf<typeof recordHardState> | undefined;
  crc: number;
};

export const recordType = { metadata: 1, entry: 2, state: 3, crc: 4, snapshot: 5 } as const;
const lengthBytes = 8;
const sectorBytes = 512;
const nothing = Buffer.alloc(0);

/** Reads the entries behind `afterIndex`. Throws EtcdDataError on damage. */
export async function readEtcdLog(folder: string, after: number): Promise<EtcdLog> {
  const segments = await segmentsFrom(folder, after);
  const state: State = {
    after,
    entries: [],
    metadata: undefined,
    hardState: undefined,
    crc: 0,
  };
  let torn: EtcdLog['torn'];
  for (const segment of segments) {
    const path = join(folder, segment.name);
    torn = readSegment(
      await readMemberFile(path, advice),
      path,
      state,
      segment === segments.at(-1),
    );
  }
  const { metadata, hardState, entries } = state;
  if (metadata === undefined) {
    throw new EtcdDataError(
      'E_ETCD_DAMAGED',
      `the log in ${folder} has no member metadata${advice}`,
    );
  }
  const commit = hardState?.commit ?? 0;
  const last = entries.at(-1)?.index ?? after;
  if (commit > last) {
    throw new EtcdDataError(
      'E_ETCD_DAMAGED',
      `the log in ${folder} ends at entry ${last}, but entry ${commit} was committed${advice}`,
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

/** What to do about damage. */
export const advice =
  '. Nothing was changed. Use the data directory of another member, or a backup';

/** The segments that hold what comes behind `afterIndex`. */
async function segmentsFrom(folder: string, after: number): Promise<readonly Segment[]> {
  const all = (await readdir(folder)).sort().flatMap((name) => {
    const parsed = parseSegmentName(name);
    return parsed === undefined ? [] : [{ name, ...parsed }];
  });
  const from = all.findLastIndex(({ firstIndex }) => firstIndex <= after + 1);
  const segments = all.slice(Math.max(from, 0));
  const hole = segments.findIndex(
    ({ number }, i) => i > 0 && number !== (segments[i - 1]?.number ?? 0) + 1,
  );
  if (from >= 0 && hole < 0) return segments;
  const where = from < 0 ? `after entry ${after}` : `before ${segments[hole]?.name ?? ''}`;
  throw new EtcdDataError(
    'E_ETCD_DAMAGED',
    `a log file is missing in ${folder} ${where}${advice}`,
    {
      details: { isStartMissing: from < 0 },
    },
  );
}

function readSegment(bytes: Buffer, path: string, state: State, isLast: boolean): EtcdLog['torn'] {
  let offset = 0;
  while (offset < bytes.length) {
    const begin = offset + lengthBytes;
    const { length, padding } = readLength(bytes, offset);
    // Space that was reserved for later records.
    if (length === 0 && begin <= bytes.length) return undefined;
    const end = begin + length + padding;
    try {
      if (end > bytes.length) throw new Error('the record there is truncated');
      applyRecord(bytes.subarray(begin, begin + length), state);
    } catch (error) {
      const isTorn = end > bytes.length || hasEmptySector(bytes, begin, end);
      if (isLast && isTorn) return { path, offset };
      const last = state.entries.at(-1)?.index ?? state.after;
      throw new EtcdDataError(
        'E_ETCD_DAMAGED',
        `${path} is damaged at offset ${offset}: ${reasonOf(error)}. Entries up to ${last} are ` +
          `readable${advice}`,
        { cause: error, details: { path, offset, lastReadableIndex: last } },
      );
    }
    offset = end;
  }
  return undefined;
}

/** The low 56 bits are the length. With the highest bit set, the low three of its byte are padding. */
function readLength(
  bytes: Buffer,
  offset: number,
): { readonly length: number; readonly padding: number } {
  if (offset + lengthBytes > bytes.length) return { length: 0, padding: 0 };
  const top = bytes.readUInt8(offset + 7);
  const length = bytes.readUIntLE(offset, 6) + bytes.readUInt8(offset + 6) * 2 ** 48;
  return { length, padding: top < 0x80 ? 0 : top & 7 };
}

function applyRecord(record: Buffer, state: State): void {
  const { type, crc: wanted } = recordHead.decode(record);
  if (type === recordType.crc) {
    // Begins each segment, with the checksum that the one before ended with.
    if (state.crc !== 0 && wanted !== state.crc)
      throw new Error('it does not continue the previous log file');
    state.crc = wanted;
    return;
  }
  const data = partsOf(record).get(3) ?? nothing;
  const crc = extendCrc32c(state.crc, data);
  if (crc !== wanted) throw new Error('the checksum does not match');
  if (type === recordType.entry) addEntry(data, state);
  else if (type === recordType.state) state.hardState = recordHardState.decode(data);
  else if (type === recordType.metadata) state.metadata = recordMetadata.decode(data);
  else if (type !== recordType.snapshot) throw new Error(`a record has the unknown type ${type}`);
  state.crc = crc;
}

/** A later entry replaces those from its index on: another leader had written them. */
function addEntry(entry: Buffer, state: State): void {
  const { type, term, index } = entryHead.decode(entry);
  const place = index - state.after - 1;
  if (place < 0) return;
  if (place > state.entries.length) throw new Error(`entries before ${index} are missing`);
  state.entries.length = place;
  state.entries.push({ index, term, type, data: partsOf(entry).get(4) ?? nothing });
}

/** A crash leaves whole sectors that were never written: they hold zeros. */
function hasEmptySector(bytes: Buffer, from: number, to: number): boolean {
  for (let at = from; at < to;) {
    const end = Math.min(to, at - (at % sectorBytes) + sectorBytes);
    if (bytes.subarray(at, end).every((byte) => byte === 0)) return true;
    at = end;
  }
  return false;
}
