// Plants a bug by replacing text in the sources as they are loaded for a bundle or a test run. No
// file of the working tree is modified, so the bug can never be shipped.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { CodedError } from '@corral/kit';
import type { Bug, Edit } from '../catalog/mutant.js';

/** The text to replace is missing from the source file, or occurs more than once. */
export class PlantError extends CodedError<'E_MUTANT_TEXT'> {}

export const repoRoot = findRepoRoot(import.meta.dirname);
const packagesDir = join(repoRoot, 'packages');

/**
 * Searches upward for the repository root, because this module may run from its source or from a
 * bundle elsewhere in the repository.
 */
function findRepoRoot(dir: string): string {
  if (dir === dirname(dir)) throw new Error('corral-mutants must be run from a clone of Corral');
  return existsSync(join(dir, 'package-lock.json')) ? dir : findRepoRoot(dirname(dir));
}

export function listEdits(bug: Bug): readonly Edit[] {
  const { file, from, to, also = [] } = bug;
  return [{ file, from, to }, ...also];
}

/**
 * Throws a `PlantError` unless the text of each edit occurs exactly once in its file, after the
 * earlier edits.
 */
export function assertPlantable(bug: Bug): void {
  const edits = listEdits(bug);
  for (const [i, { file, from }] of edits.entries()) {
    const path = join(packagesDir, file);
    const source = existsSync(path) ? readFileSync(path, 'utf8') : undefined;
    const text = applyEdits(path, source ?? '', edits.slice(0, i)) ?? source ?? '';
    const occurrences = text.split(from).length - 1;
    if (occurrences === 1) continue;
    const reason =
      source === undefined
        ? `packages/${file} does not exist`
        : `its snippet occurs ${occurrences} times in packages/${file}; expected once`;
    const remedy =
      'does' in bug
        ? 'The source has changed, so update the mutant in packages/testing/mutants/src/catalog'
        : 'Correct it in the file of --bugs';
    throw new PlantError(
      'E_MUTANT_TEXT',
      `cannot apply mutant "${bug.name}": ${reason}. ${remedy}`,
    );
  }
}

/** Returns undefined if no edit applies to the file. */
export function applyEdits(id: string, text: string, edits: readonly Edit[]): string | undefined {
  const file = relative(packagesDir, id).split(sep).join('/');
  const fileEdits = edits.filter((edit) => edit.file === file);
  if (fileEdits.length === 0) return undefined;
  return fileEdits.reduce((changed, { from, to }) => changed.replace(from, () => to), text);
}
