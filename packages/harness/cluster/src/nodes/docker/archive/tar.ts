// Builds and filters the tar archives that the Docker API uses to copy files into and out of
// containers. (POSIX pax, "ustar Interchange Format")
import { finished } from 'node:stream';
import { ClusterError } from '@corral/kit';
import { extract, pack } from '@corral/images/tar';

export type ArchiveFile = {
  /** An absolute path. */
  readonly path: string;
  readonly text: string;
  readonly mode?: number;
};

/** Builds an archive to extract at `/` with `putArchive`. */
export async function createTar(files: readonly ArchiveFile[]): Promise<Buffer> {
  const archive = pack();
  for (const { path, text, mode = 0o644 } of files) {
    archive.entry({ name: path.replace(/^\//, ''), mode, uid: 0, gid: 0 }, text);
  }
  archive.finalize();
  return Buffer.concat((await Array.fromAsync(archive)) as Buffer[]);
}

export async function readSingleFile(archive: NodeJS.ReadableStream): Promise<string> {
  const chunks: Buffer[] = [];
  const entries = extract();
  finished(archive, (error) => error && entries.destroy(error));
  for await (const entry of archive.pipe(entries)) {
    for await (const chunk of entry) chunks.push(chunk as Buffer);
  }
  return Buffer.concat(chunks).toString('utf8');
}

const blockSize = 512;

/**
 * The entry types whose contents describe the next entry: pax headers, and GNU long names and long
 * link targets.
 */
const [paxHeaderType, longNameType, longLinkType] = ['x', 'L', 'K'];

/** Appends tar's end-of-archive marker. The entries may come from several archives. */
export async function* terminateArchive(
  entries: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer, void> {
  yield* entries;
  yield Buffer.alloc(2 * blockSize);
}

/**
 * Yields the entries whose path is in `paths`, and stops reading after the last match. Write
 * directories in `paths` without a trailing slash. Entries are copied byte for byte, which
 * preserves owners, times, links and capabilities, and is fast even for hundreds of megabytes.
 */
export async function* pickEntries(
  archive: AsyncIterable<Buffer>,
  paths: ReadonlySet<string>,
): AsyncGenerator<Buffer, void> {
  const remaining = new Set(paths);
  const reader = new ByteReader(archive);
  try {
    let extendedHeaders: Buffer[] = [];
    let overrides: { path?: string | undefined; size?: string | undefined } = {};
    while (remaining.size > 0) {
      const header = await reader.read(blockSize);
      if (header.every((byte) => byte === 0)) break;
      const kind = String.fromCharCode(header[156] ?? 0);
      const size = Number(overrides.size ?? parseSize(header));
      const paddedSize = Math.ceil(size / blockSize) * blockSize;
      if ([paxHeaderType, longNameType, longLinkType].includes(kind)) {
        const content = await reader.read(paddedSize);
        extendedHeaders.push(header, content);
        const text = content.subarray(0, size);
        if (kind === paxHeaderType) overrides = { ...overrides, ...parsePaxRecords(text) };
        if (kind === longNameType) overrides.path = readCString(text);
        continue;
      }
      const path = (overrides.path ?? parsePath(header)).replace(/\/+$/, '');
      const isSelected = remaining.delete(path);
      if (isSelected) yield* [...extendedHeaders, header];
      for await (const bytes of reader.readChunks(paddedSize)) if (isSelected) yield bytes;
      extendedHeaders = [];
      overrides = {};
    }
  } finally {
    await reader.close();
  }
}

/** Reads exact numbers of bytes from a stream. */
class ByteReader {
  readonly #stream: AsyncIterator<Buffer>;
  #buffered: Buffer = Buffer.alloc(0);

  constructor(stream: AsyncIterable<Buffer>) {
    this.#stream = stream[Symbol.asyncIterator]();
  }

  async *readChunks(size: number): AsyncGenerator<Buffer, void> {
    for (let remainingBytes = size; remainingBytes > 0;) {
      if (this.#buffered.length === 0) {
        const next = await this.#stream.next();
        if (next.done === true) throw new ClusterError('E_FAILED', 'the archive is truncated');
        this.#buffered = next.value;
      }
      const chunk = this.#buffered.subarray(0, remainingBytes);
      this.#buffered = this.#buffered.subarray(chunk.length);
      remainingBytes -= chunk.length;
      if (chunk.length > 0) yield chunk;
    }
  }

  async read(size: number): Promise<Buffer> {
    return Buffer.concat(await Array.fromAsync(this.readChunks(size)));
  }

  async close(): Promise<void> {
    await this.#stream.return?.();
  }
}

function readCString(bytes: Buffer): string {
  const end = bytes.indexOf(0);
  return bytes.subarray(0, end === -1 ? bytes.length : end).toString();
}

function parsePath(header: Buffer): string {
  const name = readCString(header.subarray(0, 100));
  const isPosix = header.subarray(257, 263).equals(Buffer.from('ustar\0'));
  const prefix = isPosix ? readCString(header.subarray(345, 500)) : '';
  return prefix === '' ? name : `${prefix}/${name}`;
}

/** The size field is octal, or binary if its first bit is set (a GNU extension for large sizes). */
function parseSize(header: Buffer): number {
  const field = header.subarray(124, 136);
  if (((field[0] ?? 0) & 0x80) !== 0) return field.readUIntBE(6, 6);
  return Number.parseInt(readCString(field).trim(), 8) || 0;
}

/**
 * Parses the records of a pax header, such as `19 path=some/where` followed by a newline. The
 * number is the record's length in bytes.
 */
function parsePaxRecords(bytes: Buffer): { path?: string | undefined; size?: string | undefined } {
  const records = new Map<string, string>();
  for (let offset = 0; offset < bytes.length;) {
    const length = Number.parseInt(bytes.subarray(offset, offset + 20).toString('latin1'), 10);
    if (!(length > 0)) break;
    const record = bytes.subarray(bytes.indexOf(' ', offset) + 1, offset + length - 1).toString();
    const equalsIndex = record.indexOf('=');
    records.set(record.slice(0, equalsIndex), record.slice(equalsIndex + 1));
    offset += length;
  }
  const [path, size] = [records.get('path'), records.get('size')];
  return { ...(path !== undefined && { path }), ...(size !== undefined && { size }) };
}
