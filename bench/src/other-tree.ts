// Builds another commit of this repository in a separate directory, so that one run can compare a
// change with its parent.
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageNames } from '@corral/kit';

const ownRepository = join(import.meta.dirname, '../..');

/** Builds `commit` in `dir`, with the dependencies in that commit's lock file. */
export function buildCommit(commit: string, folder: string, repository = ownRepository): void {
  mkdirSync(folder, { recursive: true });
  const archive = execFileSync('git', ['archive', commit], {
    cwd: repository,
    maxBuffer: 2 ** 30,
  });
  execFileSync('tar', ['-x', '-C', folder], { input: archive });
  const npm = (...words: readonly string[]): void => {
    execFileSync('npm', words, { cwd: folder, stdio: 'inherit' });
  };
  const lockOf = (tree: string): string => readFileSync(join(tree, 'package-lock.json'), 'utf8');
  if (lockOf(folder) === lockOf(repository)) copyInstalled(repository, folder);
  else npm('ci', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error');
  npm('run', '--silent', 'build');
}

/** Copying is faster than `npm ci` and needs no registry. */
function copyInstalled(repository: string, folder: string): void {
  const places = ['.', ...packageNames(repository).map((name) => `packages/${name}`)];
  for (const place of places) {
    const installed = join(repository, place, 'node_modules');
    // The workspace symlinks are relative, so in the copy they point to that commit's packages.
    if (!existsSync(installed) || !existsSync(join(folder, place))) continue;
    cpSync(installed, join(folder, place, 'node_modules'), {
      recursive: true,
      verbatimSymlinks: true,
    });
  }
}

/** Returns a commit's short hash. Throws a user-facing error if the commit does not exist. */
export function nameOf(commit: string): string {
  try {
    const words = ['rev-parse', '--short', '--verify', '--quiet', `${commit}^{commit}`];
    return execFileSync('git', words, { cwd: ownRepository, encoding: 'utf8' }).trim();
  } catch (error) {
    throw new Error(`--against ${commit}: this repository has no such commit`, { cause: error });
  }
}
