// Checks that a clone can be checked out and installed on macOS, on Windows and on arm64.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { packageNames } from '@corral/kit';
import { expect, it } from 'vitest';

type Lockfile = {
  readonly packages: Readonly<Record<string, { readonly optionalDependencies?: object }>>;
};

const root = join(import.meta.dirname, '../..');

it.each(['darwin-arm64', 'darwin-x64', 'linux-arm64', 'linux-x64'])(
  'locks a build of every native package for %s',
  (platform) => {
    const { packages } = JSON.parse(
      readFileSync(join(root, 'package-lock.json'), 'utf8'),
    ) as Lockfile;
    const nativePackages = Object.entries(packages)
      .map(([path, entry]) => ({ path, builds: Object.keys(entry.optionalDependencies ?? {}) }))
      .filter(({ builds }) => builds.some((name) => name.includes('linux-x64')));

    const incomplete = nativePackages.filter(({ path, builds }) => {
      const build = builds.find((name) => name.includes(platform) && !name.endsWith('musl'));
      return (
        build === undefined ||
        !withParents(path).some((dir) => join(dir, 'node_modules', build) in packages)
      );
    });

    expect(nativePackages.map(({ path }) => path)).toContain('node_modules/typescript');
    expect(incomplete.map(({ path }) => path)).toEqual([]);
  },
);

it('has no tracked or built paths that differ only in case', () => {
  const builtPaths = ['dist', ...packageNames(root).map((name) => `packages/${name}/dist`)]
    .filter((dir) => existsSync(join(root, dir)))
    .flatMap((dir) =>
      readdirSync(join(root, dir), { recursive: true, encoding: 'utf8' }).map((path) =>
        join(dir, path),
      ),
    );
  const paths = [...new Set([...listTrackedFiles(), ...builtPaths].flatMap(withParents))];

  const lastSpellings = new Map(paths.map((path) => [path.toLowerCase(), path]));

  expect(paths.filter((path) => lastSpellings.get(path.toLowerCase()) !== path)).toEqual([]);
});

it('checks out every file with LF line endings, whatever core.autocrlf says', () => {
  expect(listTrackedFiles('--eol').filter((line) => !line.includes(' eol=lf'))).toEqual([]);
});

function listTrackedFiles(...flags: readonly string[]): readonly string[] {
  const output = execFileSync('git', ['ls-files', ...flags], { cwd: root, encoding: 'utf8' });
  return output.trimEnd().split('\n');
}

function withParents(path: string): readonly string[] {
  return path === '.' ? [path] : [path, ...withParents(dirname(path))];
}
