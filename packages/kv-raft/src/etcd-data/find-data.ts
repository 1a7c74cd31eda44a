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
import { declaredDatabaseSize } from '@corral/etcd3';
import { describeLimit, errorMessage, systemErrorCode } from '@corral/kit';
import { EtcdDataError } from './errors.js';
import { snapshotName } from './initial-data.js';

/** Archive formats that the user must extract first, identified by the magic bytes at an offset. */
const archives = [
  { name: 'zstd', at: 0, bytes: '28b52ffd' },
  { name: 'xz', at: 0, bytes: 'fd377a58' },
  { name: 'bzip2', at: 0, bytes: '425a68' },
  { name: 'zip', at: 0, bytes: '504b0304' },
  { name: 'tar', at: 257, bytes: '7573746172' },
] as const;
const gzip = '1f8b';
/** The size of a bbolt page. A valid database has several, so a smaller file cannot be one. */
const pageBytes = 4096;
/** Enough bytes to recognize an archive or a database. */
const startBytes = 512;
const mebibyte = 1024 * 1024;

/**
 * Returns a path that `readInitialData` accepts. `workDir` is an empty directory that must exist
 * until that read is done. Rejects with EtcdDataError.
 */
export async function findData(path: string, work: string): Promise<string> {
  try {
    return statSync(path).isDirectory() ? findFolder(path, work) : await findSnapshot(path, work);
  } catch (error) {
    if (error instanceof EtcdDataError) throw error;
    if (systemErrorCode(error) === 'ENOENT') throw noData(`${path} does not exist`, path);
    const why = systemErrorCode(error) === 'EACCES' ? 'permission denied' : errorMessage(error);
    throw new EtcdDataError('E_ETCD_ACCESS', `${path} cannot be read: ${why}`, {
      cause: error,
      details: { path },
    });
  }
}

async function findSnapshot(path: string, work: string): Promise<string> {
  if (!statSync(path).isFile()) {
    const text = `${path} is not a regular file or a directory: save the snapshot to a file first`;
    throw noData(text, path);
  }
  const start = startOf(path);
  const isCompressed = start.toString('hex').startsWith(gzip);
  const snapshot = isCompressed ? join(work, snapshotName) : path;
  if (isCompressed) await decompress(path, snapshot);
  else refuseEmptyOrArchive(path, start);
  if (statSync(snapshot).size < pageBytes) throw notSnapshot(path);
  return snapshot;
}

async function decompress(path: string, to: string): Promise<void> {
  await pipeline(
    createReadStream(path),
    createGunzip(),
    (chunks: AsyncIterable<Buffer>) => checkedSnapshot(path, chunks),
    createWriteStream(to, { mode: 0o600 }),
  ).catch((error: unknown) => {
    if (error instanceof EtcdDataError) throw error;
    throw damaged(`${path} cannot be decompressed: ${errorMessage(error)}`, path);
  });
}

/** Fails as soon as the stream cannot be a snapshot, because a small gzip file can expand to fill a disk. */
async function* checkedSnapshot(
  path: string,
  chunks: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer> {
  let start = Buffer.alloc(0);
  let declaredMebibytes: number | undefined;
  let size = 0;
  for await (const chunk of chunks) {
    size += chunk.length;
    if (declaredMebibytes === undefined) {
      start = Buffer.concat([start, chunk]);
      if (size >= startBytes) declaredMebibytes = mebibytesOf(path, start);
    } else {
      refuseOverlong(path, size, declaredMebibytes);
    }
    yield chunk;
  }
  if (declaredMebibytes === undefined) refuseEmptyOrArchive(path, start);
}

/** Returns the size that a snapshot's header declares, rounded up. Throws if `header` is not a snapshot header. */
function mebibytesOf(path: string, start: Buffer): number {
  refuseEmptyOrArchive(path, start);
  const declared = declaredDatabaseSize(start);
  if (declared === undefined) throw notSnapshot(path);
  return Math.ceil(declared / mebibyte);
}

/**
 * The limit has slack because a database file is larger than its used pages: bbolt grows the file
 * in advance, and the header may be one commit old.
 */
function refuseOverlong(path: string, size: number, declaredMebibytes: number): void {
  const limit = (2 * declaredMebibytes + 64) * mebibyte;
  if (size <= limit) return;
  throw damaged(
    `${path} decompresses to more than the limit of ${describeLimit(limit)} for a snapshot whose ` +
      `header declares ${declaredMebibytes} MiB or less`,
    path,
  );
}

function refuseEmptyOrArchive(path: string, start: Buffer): void {
  if (start.length === 0) throw damaged(`${path} is empty`, path);
  const digits = start.toString('hex', 0, startBytes);
  const archive = archives.find(({ at, bytes }) => digits.startsWith(bytes, at * 2));
  if (archive === undefined) return;
  const article = archive.name === 'xz' ? 'an' : 'a';
  throw noData(`${path} is ${article} ${archive.name} archive: extract it first`, path);
}

function startOf(path: string): Buffer {
  const start = Buffer.alloc(startBytes);
  const file = openSync(path, 'r');
  try {
    return start.subarray(0, readSync(file, start, 0, start.length, 0));
  } finally {
    closeSync(file);
  }
}

function findFolder(path: string, work: string): string {
  const names = readdirSync(path);
  if (names.includes('member')) return checkMember(path, join(path, 'member'));
  if (names.includes(snapshotName)) return path;
  if (names.includes('snap')) {
    checkMember(path, path);
    symlinkSync(resolve(path), join(work, 'member'));
    return work;
  }
  const below = names.filter((name) => existsSync(join(path, name, 'member')));
  if (below.length > 0) {
    const found = below.map((name) => join(path, name));
    throw noData(
      `${path} contains the data directories of members: specify one of them`,
      path,
      found,
    );
  }
  const why = names.includes('proxy')
    ? 'is the data directory of a proxy, which has no keys'
    : `contains no etcd data: it has neither a "member" directory nor a ${snapshotName} file`;
  throw noData(`${path} ${why}`, path);
}

/** Checks that the member has a WAL and that all of its files are readable. */
function checkMember(path: string, member: string): string {
  if (!existsSync(join(member, 'wal'))) {
    // The WAL is stored elsewhere if etcd ran with --wal-dir.
    throw damaged(`${path} has no write-ahead log: ${join(member, 'wal')} does not exist`, path);
  }
  for (const folder of ['wal', 'snap'].map((name) => join(member, name)).filter(existsSync)) {
    for (const name of readdirSync(folder)) accessSync(join(folder, name), constants.R_OK);
  }
  return path;
}

function noData(message: string, path: string, found: readonly string[] = []): EtcdDataError {
  return new EtcdDataError('E_ETCD_MISSING', message, { details: { path, found } });
}

function notSnapshot(path: string): EtcdDataError {
  return noData(`${path} is not an etcd snapshot`, path);
}

function damaged(message: string, path: string): EtcdDataError {
  return new EtcdDataError('E_ETCD_DAMAGED', message, { details: { path } });
}
