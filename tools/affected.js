// Decides whose long tests CI runs: those of the projects that nx finds affected since a base commit. The base has to
// precede every commit of a submission, so it is never HEAD~1. Without a base, CI runs everything.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isSelected, subjects } from './test-subjects.js';

/** @typedef {{ readonly commit: string, readonly source: string }} Base */

/**
 * Prints the decision. Returns filters for vitest, none for all tests, and closing lines about what they leave out.
 *
 * @param {string} clone
 * @param {string | undefined} given the value of CORRAL_CI_BASE
 * @returns {{ readonly filters: readonly string[], readonly leftOut: readonly string[] }}
 */
export function selectAffected(clone, given) {
  const base = chooseBase(clone, given);
  if (base === undefined) {
    process.stdout.write('No base commit: running the long tests of all projects.\n');
    return { filters: [], leftOut: [] };
  }
  const since = `since ${base.commit.slice(0, 8)}`;
  const commits = git(clone, 'rev-list', '--count', `${base.commit}..HEAD`);
  const affected = projectDirectories(clone, '--affected', `--base=${base.commit}`);
  process.stdout.write(
    `Affected ${since} (${base.source}, ${commits} commits back): ${affected.join(', ')}\n`,
  );

  const lines = (/** @type {string[]} */ ...args) => git(clone, ...args)?.split('\n') ?? [];
  const untracked = lines('ls-files', '--others', '--exclude-standard');
  const changed = [...lines('diff', '--name-only', '--no-renames', base.commit), ...untracked];
  const tests = [...lines('ls-files'), ...untracked].filter((file) => file.endsWith('.test.ts'));
  const filters = tests.filter((test) => isSelected(test, { affected, changed }));
  const others = [
    ...projectDirectories(clone).filter((one) => !affected.includes(one)),
    ...Object.keys(subjects).filter((test) => !filters.includes(test)),
  ];
  return {
    filters,
    leftOut:
      others.length === 0
        ? []
        : [`long tests that are not affected ${since}: ${others.join(', ')}`],
  };
}

/**
 * The commit in CORRAL_CI_BASE; else where this branch left origin/main; else the commit in .ci/base, since a clean
 * clone of main cannot tell which of its commits are new. A base that is named but unknown here, as after a force push
 * or in a shallow clone, is no base.
 *
 * @param {string} clone
 * @param {string | undefined} given the value of CORRAL_CI_BASE
 * @returns {Base | undefined}
 */
export function chooseBase(clone, given) {
  /** @param {string} revision @param {string} source */
  const baseAt = (revision, source) => {
    const commit = git(clone, 'merge-base', '--end-of-options', revision, 'HEAD');
    // HEAD as the base would test nothing.
    const isEarlier = commit !== undefined && commit !== git(clone, 'rev-parse', 'HEAD');
    return isEarlier ? { commit, source } : undefined;
  };
  if (given !== undefined) return baseAt(given, 'CORRAL_CI_BASE');
  const file = join(clone, '.ci/base');
  const recorded = existsSync(file) ? /^[0-9a-f]+$/m.exec(readFileSync(file, 'utf8'))?.[0] : '';
  return baseAt('origin/main', 'origin/main') ?? baseAt(recorded ?? '', '.ci/base');
}

/**
 * The directories of the projects that nx selects with these options, such as `--affected --base=COMMIT`.
 *
 * @param {string} clone
 * @param {readonly string[]} options
 * @returns {readonly string[]}
 */
export function projectDirectories(clone, ...options) {
  const nx = join(clone, 'node_modules/.bin/nx');
  const output = execFileSync(nx, ['show', 'projects', '--json', ...options], {
    cwd: clone,
    encoding: 'utf8',
  });
  /** @type {readonly string[]} */
  const names = JSON.parse(output);
  return names
    .map((name) => (existsSync(join(clone, 'packages', name)) ? `packages/${name}` : name))
    .sort();
}

/** Undefined when git fails. @param {string} cwd @param {readonly string[]} args */
function git(cwd, ...args) {
  try {
    return execFileSync('git', args, { cwd, encoding: 'utf8', stdio: 'pipe' }).trim();
  } catch {
    return undefined;
  }
}
