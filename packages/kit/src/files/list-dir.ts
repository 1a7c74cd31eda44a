// Lists a directory that may be missing or unreadable.
import { readdirSync } from 'node:fs';
import { tryOrUndefined } from '../errors/try-or-undefined.js';

export function listDirOrEmpty(dir: string): readonly string[] {
  return tryOrUndefined(() => readdirSync(dir)) ?? [];
}
