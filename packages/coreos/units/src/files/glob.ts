// Matches glob patterns against the paths under a root directory. (glob(7))
import { readdirSync } from 'node:fs';
import { tryUnlessExhausted } from '@corral/kit';
import { pathExists, resolveInRoot } from './root-paths.js';
import type { BindMount } from './root-paths.js';

export function globMatchesInRoot(
  root: string,
  pattern: string,
  mounts?: readonly BindMount[],
): boolean {
  const segments = pattern.split('/').filter((segment) => segment !== '');
  const search = (dir: string, [segment, ...rest]: readonly string[]): boolean => {
    if (segment === undefined)
      return pathExists(resolveInRoot(root, dir, { followLast: false, mounts }));
    return matchingNames(root, dir, segment, mounts).some((name) => search(`${dir}/${name}`, rest));
  };
  return search('', segments);
}

function matchingNames(
  root: string,
  dir: string,
  segment: string,
  mounts: readonly BindMount[] | undefined,
): readonly string[] {
  if (!/[*?[\\]/.test(segment)) return [segment];
  const regExp = globToRegExp(segment);
  const names = tryUnlessExhausted(() => readdirSync(resolveInRoot(root, dir, { mounts }))) ?? [];
  return names.filter(
    (name) => regExp.test(name) && name.startsWith('.') === segment.startsWith('.'),
  );
}

/** Converts a glob pattern to a regular expression that matches entire names. */
export function globToRegExp(pattern: string): RegExp {
  return new RegExp(`^${globToRegExpSource(pattern)}$`, 'su');
}

function globToRegExpSource(pattern: string): string {
  return pattern.replace(
    /\\(.)|\[([!^]?)(\]?[^\]]*)\]|[\s\S]/gu,
    (match, escaped?: string, negation?: string, set?: string) => {
      if (set !== undefined)
        return `[${negation === '' ? '' : '^'}${set.replace(/[\\[\]]/g, '\\$&')}]`;
      if (match === '*') return '.*';
      if (match === '?') return '.';
      return (escaped ?? match).replace(/[\\^$.*+?()[\]{}|/]/, '\\$&');
    },
  );
}
