// The file system interface used by the WAL and snapshots. `realDiskFs` wraps node:fs. Tests inject
// a fake that loses unsynced writes, tears sectors and runs out of space.
import { closeSync, constants, promises as fs, openSync, readSync, write } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { systemErrorCode } from '@corral/kit';

/** An open file. All reads and writes are positional, and a write that cannot be completed is an error. */
export interface DiskFile {
  writeAt(bytes: Uint8Array, position: number): Promise<void>;
  readAt(length: number, position: number): Promise<Buffer>;
  /** Flushes the file's data to disk with fdatasync(2). */
  sync(): Promise<void>;
  size(): Promise<number>;
  close(): Promise<void>;
}

/**
 * - `create` creates a new file (mode 0600), and fails if it exists.
 * - `existing` opens an existing file.
 * - `durable` opens an existing file, and syncs each write before it resolves.
 */
export type OpenMode = 'create' | 'existing' | 'durable';

/**
 * A file's contents. `used` is the length without trailing zeros, which make up most of a
 * preallocated WAL segment.
 */
export type FileContent = { readonly bytes: Buffer; readonly used: number };

/** The operations needed to read a member's files. */
export interface ReaderFs {
  open(path: string, mode: 'existing'): Promise<Pick<DiskFile, 'readAt' | 'close'>>;
  readFile(path: string): Promise<FileContent>;
  readNow(path: string, length: number, position: number): Buffer;
  list(path: string): Promise<string[]>;
}

export interface DiskFs extends ReaderFs {
  /** Opens for reading and writing. */
  open(path: string, mode: OpenMode): Promise<DiskFile>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  makeDirectory(path: string): Promise<void>;
  copy(from: string, to: string): Promise<void>;
  /** Makes creations, renames and removals in a directory durable. */
  syncDirectory(path: string): Promise<void>;
  exists(path: string): Promise<boolean>;
}

/**
 * The open(2) flags for each mode. `durable` uses O_DSYNC, so that a save needs one thread pool
 * task instead of two (write and sync). Each task costs two thread wakeups, which is significant
 * for a small save on a fast disk.
 */
const openFlags = {
  create: 'wx+',
  existing: 'r+',
  durable: constants.O_RDWR | constants.O_DSYNC,
} as const;
const scanChunkBytes = 256 * 1024;

export const realDiskFs: DiskFs = {
  async open(path, mode) {
    const handle = await fs.open(path, openFlags[mode], 0o600);
    return {
      writeAt: (bytes, position) => writeAll(handle.fd, bytes, position),
      async readAt(length, position) {
        const buffer = Buffer.allocUnsafeSlow(length);
        const { bytesRead } = await handle.read(buffer, 0, length, position);
        return buffer.subarray(0, bytesRead);
      },
      sync: () => handle.datasync(),
      size: async () => (await handle.stat()).size,
      close: () => handle.close(),
    };
  },
  async readFile(path) {
    const handle = await fs.open(path);
    try {
      const { size } = await handle.stat();
      const end = await findZeroTail(handle, size);
      // A full-size buffer is cheap: the OS allocates no memory for the trailing zeros unless they
      // are accessed.
      const bytes = Buffer.alloc(size);
      let offset = 0;
      // Read the file in one call if possible. Node's `readFile` makes a thread pool round trip
      // every 512 KiB.
      for (let bytesRead = -1; bytesRead !== 0 && offset < end; offset += bytesRead) {
        bytesRead = (await handle.read(bytes, offset, end - offset, offset)).bytesRead;
      }
      return toFileContent(offset < end ? bytes.subarray(0, offset) : bytes, offset);
    } finally {
      await handle.close();
    }
  },
  readNow(path, length, position) {
    const fd = openSync(path, 'r');
    try {
      const bytes = Buffer.allocUnsafeSlow(length);
      return bytes.subarray(0, readSync(fd, bytes, 0, length, position));
    } finally {
      closeSync(fd);
    }
  },
  list: (path) => fs.readdir(path),
  rename: (from, to) => fs.rename(from, to),
  remove: (path) => fs.rm(path, { recursive: true, force: true }),
  makeDirectory: async (path) => {
    await fs.mkdir(path, { recursive: true, mode: 0o700 });
  },
  copy: (from, to) => fs.copyFile(from, to),
  async syncDirectory(path) {
    const handle = await fs.open(path, 'r');
    try {
      await handle.sync();
    } finally {
      await handle.close();
    }
  },
  exists: (path) =>
    fs.access(path).then(
      () => true,
      () => false,
    ),
};

/**
 * Allocates zeroed memory for a write that fills a whole file. It uses shared memory, which V8 does not count
 * toward its heap limit. A plain buffer of several MiB makes a new member run a full garbage collection.
 */
export function allocateFileBuffer(bytes: number): Buffer {
  return Buffer.from(new SharedArrayBuffer(bytes));
}

/** Lists a directory. A missing one counts as empty. */
export async function listIfExists(reader: ReaderFs, dir: string): Promise<string[]> {
  try {
    return await reader.list(dir);
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return [];
    throw error;
  }
}

/**
 * Wraps `bytes` as a FileContent. If all bytes from some offset on are known to be zero, pass that
 * offset as `end` to speed up the search for trailing zeros.
 */
export function toFileContent(bytes: Buffer, end = bytes.length): FileContent {
  return { bytes, used: lengthWithoutTrailingZeros(bytes.subarray(0, end)) };
}

const zeros = Buffer.alloc(4096);

function lengthWithoutTrailingZeros(bytes: Buffer): number {
  let end = bytes.length;
  while (end >= zeros.length && zeros.equals(bytes.subarray(end - zeros.length, end))) {
    end -= zeros.length;
  }
  while (end > 0 && bytes[end - 1] === 0) end -= 1;
  return end;
}

/** Returns an offset after which the file contains only zeros. */
async function findZeroTail(handle: FileHandle, size: number): Promise<number> {
  const chunk = Buffer.allocUnsafeSlow(Math.min(size, scanChunkBytes));
  let end = size;
  while (end > 0) {
    const start = Math.max(0, end - chunk.length);
    const { bytesRead } = await handle.read(chunk, 0, end - start, start);
    if (bytesRead < end - start || lengthWithoutTrailingZeros(chunk.subarray(0, bytesRead)) > 0)
      break;
    end = start;
  }
  return end;
}

function writeAll(fd: number, bytes: Uint8Array, position: number): Promise<void> {
  return new Promise((resolve, reject) => {
    write(fd, bytes, 0, bytes.length, position, (error, written) => {
      if (error !== null) reject(error);
      else if (written === bytes.length) resolve();
      else if (written === 0) reject(new Error('nothing could be written'));
      else writeAll(fd, bytes.subarray(written), position + written).then(resolve, reject);
    });
  });
}
