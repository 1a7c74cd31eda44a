// Inspects and compares files that may be missing or unreadable.
import { statSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { tryOrUndefined } from '@corral/kit';

export function tryStat(path: string): Stats | undefined {
  return tryOrUndefined(() => statSync(path, { throwIfNoEntry: false }));
}

export function isSameFile(a: Stats, b: Stats): boolean {
  return a.dev === b.dev && a.ino === b.ino;
}
