// Finds the data that somebody names, as people save them: a snapshot, also one that gzip has packed, or the folder of
// a member with or without what is around it. Nothing there is changed.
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
import { errorMessage, systemErrorCode } from '@corral/kit';
import { EtcdDataError } from './errors.js';
import { snapshotName } from './initial-data.js';

/** Archives, by the bytes at a place of theirs, and what makes files or folders of them. */
const archives = [
  { name: 'zstd', at: 0, bytes: '28b52ffd' },
  { name: 'xz', at: 0, bytes: 'fd377a58' },
  { name: 'bzip2', at: 0, bytes: '425a68' },
  { name: 'zip', at: 0, bytes: '504b0304' },
  { name: 'tar', at: 257, bytes: '7573746172' },
] as const;
const gzip = '1f8b';
/** A database has several pages. */
const pageBytes = 4096;

/** Gives what `readInitialData` takes. `work` is an empty folder, for as long as that reads. Rejects with EtcdDataError. */
export async function findData(path: string, work: string): Promise<string> {
  try {
    return statSync(path).isDirectory() ? findFolder(path, work) : await findSnapshot(path, work);
  } catch (error) {
    if (error instanceof EtcdDataError) throw error;
    if (systemErrorCode(error) === 'ENOENT') throw noData(`${path} does not exist`, path);
    const why =
      systemErrorCode(error) === 'EACCES' ? 'permission denied' : errorMessage(error);
    throw new EtcdDataError('E_ETCD_ACCESS', `${path} cannot be read: ${why}`, {
      cause: error,
      details: { path },
    });
  }
}

async function findSnapshot(path: string, work: string): Promise<string> {
  let snapshot = path;
  if (beginOf(path).startsWith(gzip)) {
    snapshot = join(work, snapshotName);
    const target = createWriteStream(snapshot, { mode: 0o600 });
    await pipeline(createReadStream(path), createGunzip(), target).catch((error: unknown) => {
      throw damaged(`${path} cannot be decompressed: ${errorMessage(error)}`, path);
    });
  }
  const begin = beginOf(snapshot);
  if (begin === '') throw damaged(`${path} is empty`, path);
  const archive = archives.find(({ at, bytes }) => begin.startsWith(bytes, at * 2));
  if (archive !== undefined) {
    throw noData(`${path} is a ${archive.name} archive: extract it first`, path);
  }
  if (statSync(snapshot).size < pageBytes) throw noData(`${path} is not an etcd snapshot`, path);
  return snapshot;
}

/** In hexadecimal digits. */
function beginOf(path: string): string {
  const begin = Buffer.alloc(512);
  const file = openSync(path, 'r');
  try {
    return begin.subarray(0, readSync(file, begin, 0, begin.length, 0)).toString('hex');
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
    throw noData(`${path} contains the data directories of members: specify one of them`, path, found);
  }
  const why = names.includes('proxy')
    ? 'is the data directory of a proxy, which has no keys'
    : `contains no etcd data: it has neither a "member" directory nor a ${snapshotName} file`;
  throw noData(`${path} ${why}`, path);
}

/** All of its files can be read. */
function checkMember(path: string, member: string): string {
  if (!existsSync(join(member, 'wal'))) {
    // It lies elsewhere where etcd has --wal-dir.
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

function damaged(message: string, path: string): EtcdDataError {
  return new EtcdDataError('E_ETCD_DAMAGED', message, { details: { path } });
}
