// Reads and parses the mount table of this process.
import { existsSync, readFileSync } from 'node:fs';

export type MountEntry = { readonly path: string; readonly options: readonly string[] };

/** Returns the content of /proc/self/mountinfo, or an empty text on a system without it. */
export function readMountTable(): string {
  const file = '/proc/self/mountinfo';
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}

/** Returns the entries newest first, because later mounts hide earlier ones. See mountinfo in proc(5). */
export function parseMountTable(mountInfo: string): readonly MountEntry[] {
  return mountInfo
    .split('\n')
    .map((text) => text.split(' '))
    .filter((fields) => fields.length > 5)
    .map((fields) => ({ path: unescape(fields[4] ?? ''), options: (fields[5] ?? '').split(',') }))
    .reverse();
}

/** The table writes spaces and backslashes as octal escapes. */
function unescape(text: string): string {
  return text.replace(/\\([0-7]{3})/g, (_, digits: string) =>
    String.fromCharCode(parseInt(digits, 8)),
  );
}
