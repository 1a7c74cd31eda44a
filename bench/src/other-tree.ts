// Another commit of this repository, built beside it: what a change costs is measured against its parent
// in the same run.
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageNames } from '@corral/kit';

const ownRepository = join(import.meta.dirname, '../..');

/** Builds `commit` in `dir`; it gets the packages that it names. */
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

/** It is quicker than an installation, and needs no registry. */
function copyInstalled(repository: string, folder: string): void {
  const places = ['.', ...packageNames(repository).map((name) => `packages/${name}`)];
  for (const place of places) {
    const installed = join(repository, place, 'node_modules');
    // Links to our own packages are relative: in the copy they lead to that commit's.
    if (!existsSync(installed) || !existsSync(join(folder, place))) continue;
    cpSync(installed, join(folder, place, 'node_modules'), {
      recursive: true,
      verbatimSymlinks: true,
    });
  }
}

/** The short name of a commit; throws with a message for people when there is none. */
export function nameOf(commit: string): string {
  try {
    const words = ['rev-parse', '--short', '--verify', '--quiet', `${commit}^{commit}`];
    return execFileSync('git', words, { cwd: ownRepository, encoding: 'utf8' }).trim();
  } catch (error) {
    throw new Error(`--against ${commit}: this repository has no such commit`, { cause: error });
  }
}
