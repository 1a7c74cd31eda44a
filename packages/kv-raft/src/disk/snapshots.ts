// Reads and writes snapshot files. A file is written chunk by chunk under a temporary name, and is
// only valid once it is complete. The layout is in FORMAT.md.
import { basename, join } from 'node:path';
import type { Clock, Durations } from '@corral/kit';
import type { SnapshotMeta } from '@corral/raft';
import { extendCrc } from './checksum.js';
import type { Identity, SnapshotWriter } from './storage.js';
import type { DiskFile, DiskFs, ReadingFs } from './disk-fs.js';
import { DiskError, NoSpaceError, lacksSpace } from './errors.js';

const magic = Buffer.from('CRLS0001', 'ascii');
const chunkHeadBytes = 9;
const chunkType = { meta: 1, data: 2, end: 3 } as const;
const chunkBytesMax = 64 * 1024 * 1024;
const blockBytes = 1024 * 1024;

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

export async function createSnapshotFile(options: {
  readonly fs: DiskFs;
  readonly folder: string;
  readonly identity: Identity;
  readonly meta: SnapshotMeta;
  /** Makes the temporary file name unique if the same snapshot is written twice concurrently. */
  readonly token: string;
  /** Records the duration of the final sync in the metrics. */
  readonly timing?: { readonly clock: Clock; readonly fsyncs: Durations | undefined };
}): Promise<SnapshotWriter> {
  const { fs, folder, identity, meta, token, timing } = options;
  const name = snapshotName(meta);
  const temporary = join(folder, `${name}.${token}.tmp`);
  const file = await fs.open(temporary, 'create').catch(spaceError);
  const writer = new ChunkWriter(file);
  const abandon = async (): Promise<void> => {
    await file.close().catch(() => undefined);
    await fs.remove(temporary);
  };
  try {
    await writer.start({ identity, meta });
  } catch (error) {
    await abandon().catch(() => undefined);
    spaceError(error);
  }
  return {
    write: (chunk) => writer.chunk(chunkType.data, chunk).catch(spaceError),
    async finish() {
      await writer.chunk(chunkType.end, Buffer.alloc(0)).catch(spaceError);
      const startedAt = timing?.clock.now() ?? 0;
      await file.sync().catch(spaceError);
      timing?.fsyncs?.add(timing.clock.now() - startedAt);
      await file.close();
      await fs.rename(temporary, join(folder, name)).catch(spaceError);
      await fs.syncDirectory(folder);
    },
    abandon,
  };
}

type SnapshotPart =
  | { readonly meta: SnapshotMeta }
  /** `position` is the offset of the chunk's data in the file. */
  | { readonly chunk: Buffer; readonly position: number };

/** Reads and verifies a snapshot file. Throws DiskError if it is corrupt. */
export async function* readSnapshotFile(
  fs: Pick<ReadingFs, 'open'>,
  path: string,
  identity: Identity,
): AsyncGenerator<SnapshotPart, void, undefined> {
  const file = await fs.open(path, 'existing');
  const next = inBlocks(file);
  try {
    const start = await next(magic.length);
    if (!start.equals(magic)) throw damaged(path, 'it has no valid snapshot header');
    let offset = magic.length;
    let crc = extendCrc(0, magic);
    for (;;) {
      const head = await next(chunkHeadBytes);
      if (head.length < chunkHeadBytes) throw damaged(path, 'it is truncated');
      const length = head.readUInt32BE(0);
      const type = head.readUInt8(8);
      if (length > chunkBytesMax) throw damaged(path, `a chunk of ${length} bytes is not allowed`);
      const body = await next(length);
      crc = extendCrc(extendCrc(crc, head.subarray(8)), body);
      if (body.length < length || crc !== head.readUInt32BE(4)) {
        throw damaged(path, `the checksum at offset ${offset} does not match`);
      }
      const position = offset + chunkHeadBytes;
      offset = position + length;
      if (type === chunkType.end) return;
      if (type === chunkType.meta) yield { meta: readMeta(path, body, identity) };
      else yield { chunk: body, position };
    }
  } finally {
    await file.close();
  }
}

/**
 * Returns a function that reads the next `count` bytes of a file, or fewer at its end. The
 * underlying reads are at least 1 MiB.
 */
function inBlocks(file: Pick<DiskFile, 'readAt'>): (count: number) => Promise<Buffer> {
  let block: Buffer = Buffer.alloc(0);
  let offset = 0;
  let at = 0;
  return async (count) => {
    if (block.length - at < count) {
      offset += at;
      block = await file.readAt(Math.max(count, blockBytes), offset);
      at = 0;
    }
    const bytes = block.subarray(at, at + count);
    at += bytes.length;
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
    await this.chunk(chunkType.meta, Buffer.from(JSON.stringify(content)));
  }

  async chunk(type: number, body: Uint8Array): Promise<void> {
    const bytes = Buffer.allocUnsafe(chunkHeadBytes + body.length);
    bytes.writeUInt32BE(body.length, 0);
    bytes.writeUInt8(type, 8);
    bytes.set(body, chunkHeadBytes);
    this.#crc = extendCrc(extendCrc(this.#crc, bytes.subarray(8, 9)), body);
    bytes.writeUInt32BE(this.#crc, 4);
    await this.#file.writeAt(bytes, this.#offset);
    this.#offset += bytes.length;
  }
}

function readMeta(path: string, body: Buffer, identity: Identity): SnapshotMeta {
  let content: { readonly identity: Identity; readonly meta: SnapshotMeta };
  try {
    content = JSON.parse(body.toString('utf8')) as typeof content;
  } catch {
    throw damaged(path, 'its metadata is not readable');
  }
  if (content.identity.clusterId !== identity.clusterId) {
    throw new DiskError(
      'E_WAL_FOREIGN',
      `${path} belongs to cluster ${content.identity.clusterId}, not to ${identity.clusterId}`,
    );
  }
  if (basename(path) !== snapshotName(content.meta)) {
    throw damaged(path, `its original name was ${snapshotName(content.meta)}`);
  }
  return content.meta;
}

function damaged(path: string, why: string): DiskError {
  return new DiskError('E_WAL_DAMAGED', `${path} is damaged: ${why}`, { details: { path } });
}

function spaceError(error: unknown): never {
  if (!lacksSpace(error)) throw error;
  throw new NoSpaceError('E_NO_SPACE', 'no space left for a snapshot', { cause: error });
}
