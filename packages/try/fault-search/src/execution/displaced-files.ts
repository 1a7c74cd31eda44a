// Keeps the versions of files that a search's restores overwrite or remove, because they may hold the user's own edits.
import { constants, copyFileSync, mkdirSync, mkdtempSync } from 'node:fs';
import { basename, join, relative } from 'node:path';

/** Even with four bytes for each character, this leaves room for the suffix in a file name. */
const nameLengthMax = 60;

export class DisplacedFiles {
  readonly #parentDir: string;
  readonly #cwd: string;
  readonly #lines: string[] = [];
  #dir: string | undefined;
  #copyCount = 0;

  /** The copies go into a new directory in `parentDir`. The notice shows paths relative to `cwd`. */
  constructor(parentDir: string, cwd: string) {
    this.#parentDir = parentDir;
    this.#cwd = cwd;
  }

  /**
   * Copies `source`, a version of the file at `path`, and returns the path of the copy. The copy is named like a
   * numbered backup of GNU cp, so that no pattern such as `*.snap` matches it. Throws the system's error.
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

  /** Adds a file to the notice. */
  record(outcome: 'restored' | 'removed' | 'not restored', path: string, detail: string): void {
    const name = path.startsWith(join(this.#cwd, '/')) ? relative(this.#cwd, path) : path;
    this.#lines.push(`  ${outcome}: ${name} (${detail})\n`);
  }

  /** Returns undefined if no file was recorded. */
  formatNotice(): string | undefined {
    if (this.#lines.length === 0) return undefined;
    return `Corral undoes changes to reports and snapshots, because the search may have caused them\n${this.#lines.join('')}`;
  }
}
