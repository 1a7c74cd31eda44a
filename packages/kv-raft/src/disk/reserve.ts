// Reserves disk space in a file that is deleted when the WAL runs out of space. The file holds
// incompressible random bytes, because zeros take almost no space on a compressing file system.
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { allocateFileBuffer } from './disk-fs.js';
import type { DiskFs } from './disk-fs.js';

/**
 * The size of the random pattern that fills the file. File systems compress each block separately,
 * and blocks are at most this large (Btrfs and ZFS).
 */
const patternBytes = 128 * 1024;

export class ReserveFile {
  readonly #fs: DiskFs;
  readonly #dir: string;
  readonly #bytes: number;
  #filling: Promise<boolean> | undefined;

  constructor(fs: DiskFs, memberDir: string, bytes: number) {
    this.#fs = fs;
    this.#dir = memberDir;
    this.#bytes = bytes;
  }

  /** Creates the reserve file if it does not exist. Resolves to false if there is no space for it. */
  fill(): Promise<boolean> {
    this.#filling ??= this.#fill().finally(() => {
      this.#filling = undefined;
    });
    return this.#filling;
  }

  /** Deletes the reserve file. Resolves to false if no space was freed. */
  async release(): Promise<boolean> {
    await this.#filling;
    const path = join(this.#dir, 'reserve');
    if (!(await this.#fs.exists(path))) return false;
    return this.#fs.remove(path).then(
      () => true,
      () => false,
    );
  }

  async #fill(): Promise<boolean> {
    const path = join(this.#dir, 'reserve');
    const exists = await this.#fs.exists(path);
    const isUsable = exists && !(await this.#isZeroFilled(path).catch(() => false));
    if (this.#bytes === 0 || isUsable) return true;
    const tempPath = join(this.#dir, 'reserve.tmp');
    try {
      await this.#fs.remove(tempPath);
      const file = await this.#fs.open(tempPath, 'create');
      try {
        const pattern = randomBytes(patternBytes);
        await file.writeAt(allocateFileBuffer(this.#bytes).fill(pattern), 0);
        await file.sync();
      } finally {
        await file.close();
      }
      await this.#fs.rename(tempPath, path);
      return true;
    } catch {
      await this.#fs.remove(tempPath).catch(() => undefined);
      return exists;
    }
  }

  /** Detects a reserve written by an older version, which filled it with zeros. */
  async #isZeroFilled(path: string): Promise<boolean> {
    const file = await this.#fs.open(path, 'existing');
    try {
      return (await file.readAt(16, 0)).every((byte) => byte === 0);
    } finally {
      await file.close();
    }
  }
}
