// Finds the commit that a tree of Corral's sources comes from.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const hashLength = 12;
/** The root package.json is left out, because publishing rewrites it before the build. */
const codePaths = ['packages', 'docker', 'tools/build', 'tsconfig.base.json'];

/**
 * Returns the abbreviated commit, followed by "-dirty" if the code in a clone has uncommitted changes.
 * Returns undefined if the commit is unknown.
 *
 * @param {string} root @param {NodeJS.ProcessEnv} environment
 */
export function findSourceCommit(root, environment) {
  return findCloneCommit(root, environment) ?? readArchivedCommit(root);
}

/** @param {string} root @param {NodeJS.ProcessEnv} environment */
function findCloneCommit(root, environment) {
  // If a git hook installs Corral, variables such as GIT_DIR refer to the user's repository.
  const env = Object.fromEntries(
    Object.entries(environment).filter(([name]) => !/^GIT_(?!CONFIG)/.test(name)),
  );
  /** @param {string[]} args */
  const git = (...args) => {
    const { status, stdout } = spawnSync('git', args, { cwd: root, env, encoding: 'utf8' });
    return status === 0 ? stdout.trim() : undefined;
  };
  // A prefix means that the sources were copied into a subdirectory of another repository.
  if (git('rev-parse', '--show-prefix') !== '') return undefined;
  const commit = git('rev-parse', '--verify', 'HEAD')?.slice(0, hashLength);
  if (commit === undefined) return undefined;
  const changes = git('--no-optional-locks', 'status', '--porcelain', '--', ...codePaths);
  return changes === '' ? commit : `${commit}-dirty`;
}

/**
 * For a git URL on a host such as GitHub, npm downloads a tarball that has no .git directory.
 * `git archive` writes the commit into this file, as .gitattributes requests.
 *
 * @param {string} root
 */
function readArchivedCommit(root) {
  const text = readFileSync(join(root, 'tools/build/archived-commit.txt'), 'utf8');
  return /^[0-9a-f]{40}/.test(text) ? text.slice(0, hashLength) : undefined;
}
