// Matches glob patterns against the paths under a root directory. (glob(7))
import { readdirSync } from 'node:fs';
import { pathExists, resolveInRoot } from './root-paths.js';

/** Whether any path under `root` matches `pattern`. */
export function globMatchesInRoot(root: string, pattern: string): boolean {
  const parts = pattern.split('/').filter((part) => part !== '');
  const search = (dir: string, [part, ...rest]: readonly string[]): boolean => {
    if (part === undefined) return pathExists(resolveInRoot(root, dir, { followLast: false }));
    return matchingNames(root, dir, part).some((name) => search(`${dir}/${name}`, rest));
  };
  return search('', parts);
}

function matchingNames(root: string, dir: string, part: string): readonly string[] {
  if (!/[*?[\\]/.test(part)) return [part];
  const regExp = globToRegExp(part);
  try {
    const names = readdirSync(resolveInRoot(root, dir));
    return names.filter(
      (name) => regExp.test(name) && name.startsWith('.') === part.startsWith('.'),
    );
  } catch {
    return [];
  }
}

/** Converts a glob pattern to a regular expression that matches entire names. */
export function globToRegExp(part: string): RegExp {
  return new RegExp(`^${globToRegExpSource(part)}$`, 'su');
}

function globToRegExpSource(part: string): string {
  return part.replace(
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
