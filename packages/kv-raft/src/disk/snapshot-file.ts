// Reads and writes snapshot files. A file is written chunk by chunk under a temporary name, and is
// only valid once it is complete. The layout is in FORMAT.md.
import { basename, join } from 'node:path';
import type { Clock, DurationHistogram } from '@corral/kit';
import type { SnapshotMeta } from '@corral/raft';
import { extendCrc } from './checksum.js';
import type { Identity, RecoveredState, SnapshotWriter } from './storage.js';
import { listIfExists } from './disk-fs.js';
import type { DiskFile, DiskFs, ReaderFs } from './disk-fs.js';
import { DiskError, NoSpaceError, isOutOfSpace } from './errors.js';

const magic = Buffer.from('CRLS0001', 'ascii');
const chunkHeaderBytes = 9;
const chunkType = { meta: 1, data: 2, end: 3 } as const;
const chunkBytesMax = 64 * 1024 * 1024;
const readBufferBytes = 1024 * 1024;

/** Names a snapshot file like etcd does, by term and index. */
export function snapshotName(meta: { readonly term: number; readonly index: number }): string {
  const hex = (value: number): string => value.toString(16).padStart(16, '0');
  return `${hex(meta.term)}-${hex(meta.index)}.snap`;
}

export function parseSnapshotName(
  name: string,
): { readonly term: number; readonly index: number } | undefined {
  const match = /^([0-9a-f]{16})-([0-9a-f]{16})\.snap$/.exec(name);
  if (match === null) return undefined;
  const [, term = '', index = ''] = match;
  return { term: parseInt(term, 16), index: parseInt(index, 16) };
}

/** Returns the snapshots in `dir`, newest first, without verifying the files. */
export async function listSnapshots(
  fs: ReaderFs,
  dir: string,
): Promise<readonly { readonly term: number; readonly index: number }[]> {
  const names = await listIfExists(fs, dir);
  return names.flatMap((name) => parseSnapshotName(name) ?? []).sort((a, b) => b.index - a.index);
}

export async function createSnapshotFile(options: {
  readonly fs: DiskFs;
  readonly dir: string;
  readonly identity: Identity;
  readonly meta: SnapshotMeta;
  /** Makes the temporary file name unique if the same snapshot is written twice concurrently. */
  readonly token: string;
  /** Records the duration of the final sync in the metrics. */
  readonly timing?: { readonly clock: Clock; readonly fsyncs: DurationHistogram | undefined };
}): Promise<SnapshotWriter> {
  const { fs, dir, identity, meta, token, timing } = options;
  const name = snapshotName(meta);
  const tempPath = join(dir, `${name}.${token}.tmp`);
  const file = await fs.open(tempPath, 'create').catch(rethrowAsNoSpace);
  const writer = new ChunkWriter(file);
  const abandon = async (): Promise<void> => {
    await file.close().catch(() => undefined);
    await fs.remove(tempPath);
  };
  try {
    await writer.start({ identity, meta });
  } catch (error) {
    await abandon().catch(() => undefined);
    rethrowAsNoSpace(error);
  }
  return {
    write: (chunk) => writer.writeChunk(chunkType.data, chunk).catch(rethrowAsNoSpace),
    async finish() {
      await writer.writeChunk(chunkType.end, Buffer.alloc(0)).catch(rethrowAsNoSpace);
      const startedAt = timing?.clock.now() ?? 0;
      await file.sync().catch(rethrowAsNoSpace);
      timing?.fsyncs?.add(timing.clock.now() - startedAt);
      await file.close();
      await fs.rename(tempPath, join(dir, name)).catch(rethrowAsNoSpace);
      await fs.syncDirectory(dir);
    },
    abandon,
  };
}

type SnapshotItem =
  | { readonly meta: SnapshotMeta }
  /** `position` is the offset of the chunk's data in the file. */
  | { readonly chunk: Buffer; readonly position: number };

/**
 * Reads and verifies a snapshot file. Throws DiskError if it is corrupt, or belongs to a cluster other
 * than that of `identity`.
 */
export async function* readSnapshotFile(
  fs: Pick<ReaderFs, 'open'>,
  path: string,
  identity: Identity | undefined,
): AsyncGenerator<SnapshotItem, void, undefined> {
  const file = await fs.open(path, 'existing');
  const read = createBufferedReader(file);
  try {
    const fileMagic = await read(magic.length);
    if (!fileMagic.equals(magic)) throw corruptionError(path, 'it has no valid snapshot header');
    let offset = magic.length;
    let crc = extendCrc(0, magic);
    for (;;) {
      const header = await read(chunkHeaderBytes);
      if (header.length < chunkHeaderBytes) throw corruptionError(path, 'it is truncated');
      const length = header.readUInt32BE(0);
      const type = header.readUInt8(8);
      if (length > chunkBytesMax)
        throw corruptionError(path, `a chunk of ${length} bytes is not allowed`);
      const body = await read(length);
      crc = extendCrc(extendCrc(crc, header.subarray(8)), body);
      if (body.length < length || crc !== header.readUInt32BE(4)) {
        throw corruptionError(path, `the checksum at offset ${offset} does not match`);
      }
      const position = offset + chunkHeaderBytes;
      offset = position + length;
      if (type === chunkType.end) return;
      if (type === chunkType.meta) yield { meta: readMeta(path, body, identity) };
      else yield { chunk: body, position };
    }
  } finally {
    await file.close();
  }
}

/** Verifies an entire snapshot file, and returns a snapshot that reads its chunks lazily. */
export async function verifySnapshot(
  fs: ReaderFs,
  path: string,
  identity: Identity | undefined,
): Promise<RecoveredState['snapshot']> {
  let meta: SnapshotMeta | undefined;
  const chunkRanges: { readonly length: number; readonly position: number }[] = [];
  let bytes = 0;
  for await (const item of readSnapshotFile(fs, path, identity)) {
    if ('meta' in item) {
      meta = item.meta;
      continue;
    }
    const { length } = item.chunk;
    chunkRanges.push({ length, position: item.position });
    bytes += length;
  }
  if (meta === undefined) return undefined;
  const chunks = {
    // Chunks are read again when the state is restored, so that a large snapshot is never in memory
    // twice.
    *[Symbol.iterator]() {
      for (const { length, position } of chunkRanges) yield fs.readNow(path, length, position);
    },
  };
  return { meta, chunks, bytes };
}

/**
 * Returns a function that reads the next `count` bytes of a file, or fewer at its end. The
 * underlying reads are at least 1 MiB.
 */
function createBufferedReader(file: Pick<DiskFile, 'readAt'>): (count: number) => Promise<Buffer> {
  let block: Buffer = Buffer.alloc(0);
  let offset = 0;
  let cursor = 0;
  return async (count) => {
    if (block.length - cursor < count) {
      offset += cursor;
      block = await file.readAt(Math.max(count, readBufferBytes), offset);
      cursor = 0;
    }
    const bytes = block.subarray(cursor, cursor + count);
    cursor += bytes.length;
    return bytes;
  };
}

class ChunkWriter {
  readonly #file: DiskFile;
  #offset = 0;
  #crc = 0;

  constructor(file: DiskFile) {
    this.#file = file;
  }

  async start(content: {
    readonly identity: Identity;
    readonly meta: SnapshotMeta;
  }): Promise<void> {
    await this.#file.writeAt(magic, 0);
    this.#offset = magic.length;
    this.#crc = extendCrc(0, magic);
    await this.writeChunk(chunkType.meta, Buffer.from(JSON.stringify(content)));
  }

  async writeChunk(type: number, body: Uint8Array): Promise<void> {
    const bytes = Buffer.allocUnsafe(chunkHeaderBytes + body.length);
    bytes.writeUInt32BE(body.length, 0);
    bytes.writeUInt8(type, 8);
    bytes.set(body, chunkHeaderBytes);
    this.#crc = extendCrc(extendCrc(this.#crc, bytes.subarray(8, 9)), body);
    bytes.writeUInt32BE(this.#crc, 4);
    await this.#file.writeAt(bytes, this.#offset);
    this.#offset += bytes.length;
  }
}

function readMeta(path: string, body: Buffer, identity: Identity | undefined): SnapshotMeta {
  let content: { readonly identity: Identity; readonly meta: SnapshotMeta };
  try {
    content = JSON.parse(body.toString('utf8')) as typeof content;
  } catch {
    throw corruptionError(path, 'its metadata is not readable');
  }
  if (identity !== undefined && content.identity.clusterId !== identity.clusterId) {
    throw new DiskError(
      'E_WAL_FOREIGN',
      `${path} belongs to cluster ${content.identity.clusterId}, not to ${identity.clusterId}`,
    );
  }
  if (basename(path) !== snapshotName(content.meta)) {
    throw corruptionError(path, `its original name was ${snapshotName(content.meta)}`);
  }
  return content.meta;
}

function corruptionError(path: string, reason: string): DiskError {
  return new DiskError('E_WAL_DAMAGED', `${path} is damaged: ${reason}`, { details: { path } });
}

function rethrowAsNoSpace(error: unknown): never {
  if (!isOutOfSpace(error)) throw error;
  throw new NoSpaceError('E_NO_SPACE', 'no space left for a snapshot', { cause: error });
}
