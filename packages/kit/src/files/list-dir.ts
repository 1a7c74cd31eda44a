// Lists a directory that may be missing or unreadable.
import { readdirSync } from 'node:fs';
import { tryUnlessExhausted } from '../machine/descriptors.js';

/** Throws if no file descriptor is free. */
export function listDirOrEmpty(dir: string): readonly string[] {
  return tryUnlessExhausted(() => readdirSync(dir)) ?? [];
}
