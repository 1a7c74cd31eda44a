// Locates the data at a user-supplied path, without modifying it. Accepts a snapshot (optionally
// gzipped), a data directory, or a bare member directory.
import {
  accessSync,
  closeSync,
  constants,
  createReadStream,
  createWriteStream,
  existsSync,
  openSync,
  readSync,
  readdirSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { declaredDatabaseSize } from '@corral/v3-protocol';
import { describeLimit, errorMessage, systemErrorCode } from '@corral/kit';
import { EtcdDataError } from './errors.js';
import { v3SnapshotFileName } from './initial-data.js';

/** Archive formats that the user must extract first, identified by the magic bytes at an offset. */
const archiveFormats = [
  { name: 'zstd', offset: 0, bytes: '28b52ffd' },
  { name: 'xz', offset: 0, bytes: 'fd377a58' },
  { name: 'bzip2', offset: 0, bytes: '425a68' },
  { name: 'zip', offset: 0, bytes: '504b0304' },
  { name: 'tar', offset: 257, bytes: '7573746172' },
] as const;
const gzipMagic = '1f8b';
/** The size of a bbolt page. A valid database has several, so a smaller file cannot be one. */
const pageBytes = 4096;
/** Enough bytes to recognize an archive or a database. */
const headerBytes = 512;
const mebibyte = 1024 * 1024;

/**
 * Locates the snapshot or data directory at `path`, and returns a path that `readInitialData`
 * accepts. The result may point into `workDir`, an empty directory that the caller must keep until
 * the data is read. Rejects with EtcdDataError.
 */
export async function locateImportSource(path: string, workDir: string): Promise<string> {
  try {
    return statSync(path).isDirectory()
      ? findDataDir(path, workDir)
      : await findSnapshot(path, workDir);
  } catch (error) {
    if (error instanceof EtcdDataError) throw error;
    if (systemErrorCode(error) === 'ENOENT') throw noDataError(`${path} does not exist`, path);
    const reason = systemErrorCode(error) === 'EACCES' ? 'permission denied' : errorMessage(error);
    throw new EtcdDataError('E_ETCD_ACCESS', `${path} cannot be read: ${reason}`, {
      cause: error,
      details: { path },
    });
  }
}

async function findSnapshot(path: string, workDir: string): Promise<string> {
  if (!statSync(path).isFile()) {
    const message = `${path} is not a regular file or a directory: save the snapshot to a file first`;
    throw noDataError(message, path);
  }
  const header = readHeader(path);
  const isCompressed = header.toString('hex').startsWith(gzipMagic);
  const snapshot = isCompressed ? join(workDir, v3SnapshotFileName) : path;
  if (isCompressed) await decompress(path, snapshot);
  else rejectEmptyOrArchive(path, header);
  if (statSync(snapshot).size < pageBytes) throw notSnapshotError(path);
  return snapshot;
}

async function decompress(path: string, to: string): Promise<void> {
  await pipeline(
    createReadStream(path),
    createGunzip(),
    (chunks: AsyncIterable<Buffer>) => validateSnapshotStream(path, chunks),
    createWriteStream(to, { mode: 0o600 }),
  ).catch((error: unknown) => {
    if (error instanceof EtcdDataError) throw error;
    throw corruptionError(`${path} cannot be decompressed: ${errorMessage(error)}`, path);
  });
}

/**
 * Passes decompressed chunks through, but throws as soon as they cannot be a snapshot. A small gzip
 * file could otherwise fill the disk.
 */
async function* validateSnapshotStream(
  path: string,
  chunks: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer> {
  let header = Buffer.alloc(0);
  let declaredMebibytes: number | undefined;
  let size = 0;
  for await (const chunk of chunks) {
    size += chunk.length;
    if (declaredMebibytes === undefined) {
      header = Buffer.concat([header, chunk]);
      if (size >= headerBytes) declaredMebibytes = readDeclaredMebibytes(path, header);
    } else {
      rejectOversized(path, size, declaredMebibytes);
    }
    yield chunk;
  }
  if (declaredMebibytes === undefined) rejectEmptyOrArchive(path, header);
}

/**
 * Returns the database size that a snapshot's header declares, rounded up to MiB. Throws if
 * `header` is not a snapshot header.
 */
function readDeclaredMebibytes(path: string, header: Buffer): number {
  rejectEmptyOrArchive(path, header);
  const declared = declaredDatabaseSize(header);
  if (declared === undefined) throw notSnapshotError(path);
  return Math.ceil(declared / mebibyte);
}

/**
 * Throws if `size` is far above the size that the header declares. Some excess is normal: bbolt
 * grows its file in advance, and the header may be one commit old.
 */
function rejectOversized(path: string, size: number, declaredMebibytes: number): void {
  const limit = (2 * declaredMebibytes + 64) * mebibyte;
  if (size <= limit) return;
  throw corruptionError(
    `${path} decompresses to more than the limit of ${describeLimit(limit)} for a snapshot whose ` +
      `header declares ${declaredMebibytes} MiB or less`,
    path,
  );
}

function rejectEmptyOrArchive(path: string, header: Buffer): void {
  if (header.length === 0) throw corruptionError(`${path} is empty`, path);
  const hex = header.toString('hex', 0, headerBytes);
  const archive = archiveFormats.find(({ offset, bytes }) => hex.startsWith(bytes, offset * 2));
  if (archive === undefined) return;
  const article = archive.name === 'xz' ? 'an' : 'a';
  throw noDataError(`${path} is ${article} ${archive.name} archive: extract it first`, path);
}

function readHeader(path: string): Buffer {
  const header = Buffer.alloc(headerBytes);
  const fd = openSync(path, 'r');
  try {
    return header.subarray(0, readSync(fd, header, 0, header.length, 0));
  } finally {
    closeSync(fd);
  }
}

function findDataDir(path: string, workDir: string): string {
  const names = readdirSync(path);
  if (names.includes('member')) return checkMemberReadable(path, join(path, 'member'));
  if (names.includes(v3SnapshotFileName)) return path;
  if (names.includes('snap')) {
    checkMemberReadable(path, path);
    symlinkSync(resolve(path), join(workDir, 'member'));
    return workDir;
  }
  const subdirNames = names.filter((name) => existsSync(join(path, name, 'member')));
  if (subdirNames.length > 0) {
    const dataDirs = subdirNames.map((name) => join(path, name));
    throw noDataError(
      `${path} contains the data directories of members: specify one of them`,
      path,
      dataDirs,
    );
  }
  const reason = names.includes('proxy')
    ? 'is the data directory of a proxy, which has no keys'
    : `contains no etcd data: it has neither a "member" directory nor a ${v3SnapshotFileName} file`;
  throw noDataError(`${path} ${reason}`, path);
}

/** Checks that the member has a WAL and that all of its files are readable. */
function checkMemberReadable(path: string, memberDir: string): string {
  if (!existsSync(join(memberDir, 'wal'))) {
    // The WAL is stored elsewhere if etcd ran with --wal-dir.
    throw corruptionError(
      `${path} has no write-ahead log: ${join(memberDir, 'wal')} does not exist`,
      path,
    );
  }
  for (const dir of ['wal', 'snap'].map((name) => join(memberDir, name)).filter(existsSync)) {
    for (const name of readdirSync(dir)) accessSync(join(dir, name), constants.R_OK);
  }
  return path;
}

function noDataError(
  message: string,
  path: string,
  dataDirs: readonly string[] = [],
): EtcdDataError {
  return new EtcdDataError('E_ETCD_MISSING', message, { details: { path, found: dataDirs } });
}

function notSnapshotError(path: string): EtcdDataError {
  return noDataError(`${path} is not an etcd snapshot`, path);
}

function corruptionError(message: string, path: string): EtcdDataError {
  return new EtcdDataError('E_ETCD_DAMAGED', message, { details: { path } });
}
