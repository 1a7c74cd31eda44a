// Matches glob patterns against the paths under a root directory. (glob(7))
import { readdirSync } from 'node:fs';
import { isThere, resolveBelow } from './rooted.js';

/** Whether any path under `root` matches `pattern`. */
export function matchesBelow(root: string, pattern: string): boolean {
  const parts = pattern.split('/').filter((part) => part !== '');
  const search = (folder: string, [part, ...rest]: readonly string[]): boolean => {
    if (part === undefined) return isThere(resolveBelow(root, folder, { followLast: false }));
    return namesLike(root, folder, part).some((name) => search(`${folder}/${name}`, rest));
  };
  return search('', parts);
}

function namesLike(root: string, folder: string, part: string): readonly string[] {
  if (!/[*?[\\]/.test(part)) return [part];
  const like = patternOf(part);
  try {
    const names = readdirSync(resolveBelow(root, folder));
    return names.filter((name) => like.test(name) && name.startsWith('.') === part.startsWith('.'));
  } catch {
    return [];
  }
}

/** The returned expression must match the entire name. */
export function patternOf(part: string): RegExp {
  return new RegExp(`^${expression(part)}$`, 'su');
}

function expression(part: string): string {
  return part.replace(
    /\\(.)|\[([!^]?)(\]?[^\]]*)\]|[\s\S]/gu,
    (all, escaped?: string, not?: string, set?: string) => {
      if (set !== undefined) return `[${not === '' ? '' : '^'}${set.replace(/[\\[\]]/g, '\\$&')}]`;
      if (all === '*') return '.*';
      if (all === '?') return '.';
      return (escaped ?? all).replace(/[\\^$.*+?()[\]{}|/]/, '\\$&');
    },
  );
}
