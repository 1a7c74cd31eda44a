// Selects the long tests that CI runs. These are the tests of the projects that nx reports as
// affected since a base commit. A push can contain several commits, so `HEAD~1` is not a safe base.
// Without a base, CI runs all tests.
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

/** @typedef {{ readonly commit: string, readonly source: string }} Base */

/**
 * Selects the affected tests and prints the decision. `filters` lists their directories for vitest,
 * and is empty if all tests must run. `skipNotes` describes the skipped tests for the summary.
 *
 * @param {string} clone
 * @param {string | undefined} baseOverride the value of CORRAL_CI_BASE
 * @returns {{ readonly filters: readonly string[], readonly skipNotes: readonly string[] }}
 */
export function selectAffected(clone, baseOverride) {
  const base = chooseBase(clone, baseOverride);
  if (base === undefined) {
    process.stdout.write('No base commit: running the long tests of all projects.\n');
    return { filters: [], skipNotes: [] };
  }
  const since = `since ${base.commit.slice(0, 8)}`;
  const commitCount = git(clone, 'rev-list', '--count', `${base.commit}..HEAD`);
  const affected = listProjectDirs(clone, '--affected', `--base=${base.commit}`);
  process.stdout.write(
    `Affected ${since} (${base.source}, ${commitCount} commits back): ${affected.join(', ')}\n`,
  );

  const filters = affected.map((dir) => join(clone, dir, '/'));
  const unaffected = listProjectDirs(clone).filter((dir) => !affected.includes(dir));
  return {
    filters,
    skipNotes:
      unaffected.length === 0
        ? []
        : [`long tests that are not affected ${since}: ${unaffected.join(', ')}`],
  };
}

/**
 * Chooses the base commit: the one in CORRAL_CI_BASE, or else the one where this branch diverged from
 * origin/main. Returns undefined if that is HEAD, as in a clean clone of main, or if the clone lacks
 * the commit, as after a force push or in a shallow clone.
 *
 * @param {string} clone
 * @param {string | undefined} baseOverride the value of CORRAL_CI_BASE
 * @returns {Base | undefined}
 */
export function chooseBase(clone, baseOverride) {
  const revision = baseOverride ?? 'origin/main';
  const commit = git(clone, 'merge-base', '--end-of-options', revision, 'HEAD');
  // With HEAD as the base, no project would be affected and nothing would be tested.
  if (commit === undefined || commit === git(clone, 'rev-parse', 'HEAD')) return undefined;
  return { commit, source: baseOverride === undefined ? revision : 'CORRAL_CI_BASE' };
}

/**
 * Lists the directories of the projects that nx selects with `options`, such as
 * `--affected --base=COMMIT`.
 *
 * @param {string} clone
 * @param {readonly string[]} options
 * @returns {readonly string[]}
 */
export function listProjectDirs(clone, ...options) {
  const nx = join(clone, 'node_modules/.bin/nx');
  const output = execFileSync(nx, ['show', 'projects', '--json', ...options], {
    cwd: clone,
    encoding: 'utf8',
  });
  /** @type {readonly string[]} */
  const names = JSON.parse(output);
  // The root project has no tests of its own.
  return names
    .filter((name) => name !== 'corral')
    .map((name) => (existsSync(join(clone, 'packages', name)) ? `packages/${name}` : name))
    .sort();
}

/**
 * Runs git and returns its output, or undefined if it fails.
 *
 * @param {string} cwd
 * @param {readonly string[]} args
 */
function git(cwd, ...args) {
  try {
    return execFileSync('git', args, { cwd, encoding: 'utf8', stdio: 'pipe' }).trim();
  } catch {
    return undefined;
  }
}
