// Reads a member's data directory without modifying it, so the member may be running.
import { errorMessage, systemErrorCode } from '@corral/kit';
import type { Logger } from '@corral/kit';
import type { MemberDirs } from './data-dir.js';
import { realDiskFs } from './disk-fs.js';
import type { DiskFs, ReaderFs } from './disk-fs.js';
import { DiskError } from './errors.js';
import { resolveMemberPaths } from './member-paths.js';
import { salvageState } from './salvage.js';
import type { RecoveredState } from './storage.js';
import { readStoredState } from './stored-state.js';

/** A failed read is retried, because a running member may have deleted a file or been in the middle of a write. */
const attemptsMax = 3;

type ReadOptions = {
  readonly from: MemberDirs;
  readonly fs?: DiskFs | undefined;
  /** Whether to return what is readable of a damaged member, instead of rejecting. */
  readonly salvage?: boolean | undefined;
};

/** Returns the hard state, snapshot and log entries of a possibly running member. Rejects with DiskError. */
export async function readMember(
  { from, fs = realDiskFs, salvage = false }: ReadOptions,
  logger: Logger,
): Promise<Omit<RecoveredState, 'identity'>> {
  const readerFs = createReadOnlyFs(fs);
  const paths = resolveMemberPaths(from);
  for (let attempt = 1; ; attempt += 1) {
    try {
      const { replay, snapshot } = await readStoredState(readerFs, paths, logger);
      return { hardState: replay.hardState, snapshot, entries: replay.entries.after(0) };
    } catch (error) {
      if (attempt < attemptsMax) continue;
      if (error instanceof DiskError) {
        if (!salvage) throw error;
        return salvageState(readerFs, paths, logger);
      }
      const reason =
        systemErrorCode(error) === 'ENOENT' ? 'it contains no member' : 'it is not readable';
      throw new DiskError(
        'E_DATA_DIR_ACCESS',
        `cannot back up ${from.dataDir}: ${reason} (${errorMessage(error)}). Pass the data ` +
          'directory of a member with --data-dir, and use --wal-dir if its log is stored ' +
          'elsewhere',
        { cause: error, details: { path: from.dataDir } },
      );
    }
  }
}

/** Wraps `fs` so that files are opened without write access. */
function createReadOnlyFs(fs: DiskFs): ReaderFs {
  // The contents of the last opened snapshot file. They stay in memory because the running member
  // may delete the file after it has been verified.
  let lastOpened: Buffer = Buffer.alloc(0);
  return {
    async open(path) {
      const { bytes } = await fs.readFile(path);
      lastOpened = bytes;
      return {
        readAt: (length, position) => Promise.resolve(bytes.subarray(position, position + length)),
        close: () => Promise.resolve(),
      };
    },
    readFile: (path) => fs.readFile(path),
    readNow: (_path, length, position) => lastOpened.subarray(position, position + length),
    list: (path) => fs.list(path),
  };
}
