// Builds and filters the tar archives that the Docker API uses to copy files into and out of
// containers. (POSIX pax, "ustar Interchange Format")
import { ClusterError } from '@corral/kit';
import { extract, pack } from '@corral/images/tar';

export type PutFile = {
  /** An absolute path. */
  readonly path: string;
  readonly text: string;
  readonly mode?: number;
  readonly uid?: number;
};

/** Builds an archive to extract at `/` with `putArchive`. */
export async function tarOf(files: readonly PutFile[]): Promise<Buffer> {
  const archive = pack();
  for (const { path, text, mode = 0o644, uid = 0 } of files) {
    archive.entry({ name: path.replace(/^\//, ''), mode, uid, gid: uid }, text);
  }
  archive.finalize();
  const chunks: Buffer[] = [];
  for await (const chunk of archive) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

/** Returns the contents of an archive that holds a single file. */
export async function fileIn(archive: NodeJS.ReadableStream): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const entry of archive.pipe(extract())) {
    for await (const chunk of entry) chunks.push(chunk as Buffer);
  }
  return Buffer.concat(chunks).toString('utf8');
}

const block = 512;

/**
 * The entry types whose contents describe the next entry: pax headers, and GNU long names and long
 * link targets.
 */
const [paxHead, longName, longLink] = ['x', 'L', 'K'];

/** Turns entries, which may come from several archives, into one archive by appending the end marker. */
export async function* archiveOf(entries: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void> {
  yield* entries;
  yield Buffer.alloc(2 * block);
}

/**
 * Yields the raw bytes of the entries whose path is in `paths`, and stops reading after the last
 * one. Copying raw bytes preserves owners, times, links and capabilities without parsing them, and
 * is fast even for hundreds of megabytes. Directories in `paths` have no trailing slash.
 */
export async function* pickEntries(
  archive: AsyncIterable<Buffer>,
  wanted: ReadonlySet<string>,
): AsyncGenerator<Buffer, void> {
  const missing = new Set(wanted);
  const source = new Source(archive);
  try {
    let before: Buffer[] = [];
    let told: { path?: string | undefined; size?: string | undefined } = {};
    while (missing.size > 0) {
      const head = await source.whole(block);
      if (head.every((byte) => byte === 0)) break;
      const kind = String.fromCharCode(head[156] ?? 0);
      const size = Number(told.size ?? sizeOf(head));
      const padded = Math.ceil(size / block) * block;
      if ([paxHead, longName, longLink].includes(kind)) {
        const content = await source.whole(padded);
        before.push(head, content);
        const text = content.subarray(0, size);
        if (kind === paxHead) told = { ...told, ...paxOf(text) };
        if (kind === longName) told.path = textOf(text);
        continue;
      }
      const path = (told.path ?? pathOf(head)).replace(/\/+$/, '');
      const isWanted = missing.delete(path);
      if (isWanted) yield* [...before, head];
      for await (const bytes of source.pieces(padded)) if (isWanted) yield bytes;
      before = [];
      told = {};
    }
  } finally {
    await source.end();
  }
}

/** Reads exact numbers of bytes from a stream. */
class Source {
  readonly #stream: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(stream: AsyncIterable<Buffer>) {
    this.#stream = stream[Symbol.asyncIterator]();
  }

  async *pieces(size: number): AsyncGenerator<Buffer, void> {
    for (let left = size; left > 0;) {
      if (this.#rest.length === 0) {
        const next = await this.#stream.next();
        if (next.done === true) throw new ClusterError('E_FAILED', 'the archive is truncated');
        this.#rest = next.value;
      }
      const piece = this.#rest.subarray(0, left);
      this.#rest = this.#rest.subarray(piece.length);
      left -= piece.length;
      if (piece.length > 0) yield piece;
    }
  }

  async whole(size: number): Promise<Buffer> {
    const pieces: Buffer[] = [];
    for await (const piece of this.pieces(size)) pieces.push(piece);
    return Buffer.concat(pieces);
  }

  async end(): Promise<void> {
    await this.#stream.return?.();
  }
}

function textOf(bytes: Buffer): string {
  const end = bytes.indexOf(0);
  return bytes.subarray(0, end === -1 ? bytes.length : end).toString();
}

function pathOf(head: Buffer): string {
  const name = textOf(head.subarray(0, 100));
  const isPosix = head.subarray(257, 263).equals(Buffer.from('ustar\0'));
  const prefix = isPosix ? textOf(head.subarray(345, 500)) : '';
  return prefix === '' ? name : `${prefix}/${name}`;
}

/** Parses the size field. It is octal, or binary if the first bit is set (a GNU extension for large sizes). */
function sizeOf(head: Buffer): number {
  const field = head.subarray(124, 136);
  if (((field[0] ?? 0) & 0x80) !== 0) return field.readUIntBE(6, 6);
  return Number.parseInt(textOf(field).trim(), 8) || 0;
}

/**
 * Parses pax records such as `20 path=some/where
 * `, where the number is the record's length in bytes.
 */
function paxOf(bytes: Buffer): { path?: string | undefined; size?: string | undefined } {
  const records = new Map<string, string>();
  for (let at = 0; at < bytes.length;) {
    const length = Number.parseInt(bytes.subarray(at, at + 20).toString('latin1'), 10);
    if (!(length > 0)) break;
    const record = bytes.subarray(bytes.indexOf(' ', at) + 1, at + length - 1).toString();
    const equals = record.indexOf('=');
    records.set(record.slice(0, equals), record.slice(equals + 1));
    at += length;
  }
  const [path, size] = [records.get('path'), records.get('size')];
  return { ...(path !== undefined && { path }), ...(size !== undefined && { size }) };
}
