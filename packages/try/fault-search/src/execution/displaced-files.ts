// Keeps a copy of each file that Corral overwrites or removes when it restores reports and snapshots. The file
// may contain edits that the user made during the search.
import { constants, copyFileSync, mkdirSync, mkdtempSync } from 'node:fs';
import { basename, join, relative } from 'node:path';

/**
 * The maximum number of characters that a copy takes from the original file name. Even at four bytes per
 * character, the name and its suffix stay within the file system's limit.
 */
const nameLengthMax = 60;

export class DisplacedFiles {
  readonly #parentDir: string;
  readonly #cwd: string;
  readonly #lines: string[] = [];
  #dir: string | undefined;
  #copyCount = 0;

  /** The copies are stored in a new directory inside `parentDir`. `formatNotice` shows paths relative to `cwd`. */
  constructor(parentDir: string, cwd: string) {
    this.#parentDir = parentDir;
    this.#cwd = cwd;
  }

  /**
   * Copies `source`, a version of the file at `path`, and returns the path of the copy. The copy is named like a
   * numbered backup of GNU cp, so that no pattern such as `*.snap` matches it. File system errors are thrown
   * unchanged.
   */
  keep(path: string, source = path): string {
    mkdirSync(this.#parentDir, { recursive: true, mode: 0o700 });
    this.#dir ??= mkdtempSync(join(this.#parentDir, 'corral-displaced-'));
    this.#copyCount += 1;
    const name = `${basename(path).slice(-nameLengthMax)}.~${this.#copyCount}~`;
    const copy = join(this.#dir, name);
    copyFileSync(source, copy, constants.COPYFILE_EXCL);
    return copy;
  }

  /** Records what has happened to a file, so that `formatNotice` lists it. */
  record(outcome: 'restored' | 'removed' | 'not restored', path: string, detail: string): void {
    const name = path.startsWith(join(this.#cwd, '/')) ? relative(this.#cwd, path) : path;
    this.#lines.push(`  ${outcome}: ${name} (${detail})\n`);
  }

  /**
   * Returns the message that tells the user which files were restored or removed. Returns undefined if no file
   * was recorded.
   */
  formatNotice(): string | undefined {
    if (this.#lines.length === 0) return undefined;
    return `Corral undoes changes to reports and snapshots, because the search may have caused them\n${this.#lines.join('')}`;
  }
}
