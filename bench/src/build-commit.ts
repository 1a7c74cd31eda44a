// Builds another commit of this repository in a separate directory, so that one run can compare a
// change with its parent.
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageNames } from '@corral/kit';

const repoRoot = join(import.meta.dirname, '../..');

/** Uses the dependencies in that commit's lock file. */
export function buildCommit(commit: string, dir: string, repository = repoRoot): void {
  mkdirSync(dir, { recursive: true });
  const archive = execFileSync('git', ['archive', commit], {
    cwd: repository,
    maxBuffer: 2 ** 30,
  });
  execFileSync('tar', ['-x', '-C', dir], { input: archive });
  const npm = (...args: readonly string[]): void => {
    execFileSync('npm', args, { cwd: dir, stdio: 'inherit' });
  };
  const readLockFile = (tree: string): string =>
    readFileSync(join(tree, 'package-lock.json'), 'utf8');
  if (readLockFile(dir) === readLockFile(repository)) copyNodeModules(repository, dir);
  else npm('ci', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error');
  npm('run', '--silent', 'build');
}

/** Faster than `npm ci`, and needs no registry. */
function copyNodeModules(repository: string, dir: string): void {
  const packageDirs = ['.', ...packageNames(repository).map((name) => `packages/${name}`)];
  for (const packageDir of packageDirs) {
    const nodeModules = join(repository, packageDir, 'node_modules');
    // Copy the relative workspace symlinks verbatim, so that they point to the packages in `dir`.
    if (!existsSync(nodeModules) || !existsSync(join(dir, packageDir))) continue;
    cpSync(nodeModules, join(dir, packageDir, 'node_modules'), {
      recursive: true,
      verbatimSymlinks: true,
    });
  }
}

/** Returns a commit's short hash. Throws a user-facing error if the commit does not exist. */
export function resolveCommit(commit: string): string {
  try {
    const args = ['rev-parse', '--short', '--verify', '--quiet', `${commit}^{commit}`];
    return execFileSync('git', args, { cwd: repoRoot, encoding: 'utf8' }).trim();
  } catch (error) {
    throw new Error(
      `--against ${commit}: this repository has no such commit, and it is not the directory of a built clone`,
      { cause: error },
    );
  }
}
