// Restores the paths in a command line that was split at every space, by looking for them in the file system.
import { existsSync } from 'node:fs';

const spacesPerNameMax = 8;

/** A relative path is only restored if it is relative to this process's working directory. */
export function joinSplitPaths(words: readonly string[]): readonly string[] {
  const args: string[] = [];
  for (let next = 0; next < words.length;) {
    const count = countRestOfName(args.at(-1), words.slice(next, next + spacesPerNameMax));
    const start = count === 0 ? [] : args.splice(-1);
    const end = next + Math.max(count, 1);
    args.push([...start, ...words.slice(next, end)].join(' '));
    next = end;
  }
  return args;
}

/** Returns how many of the words complete the name of a file or directory that starts at the end of `arg`. */
function countRestOfName(arg: string | undefined, words: readonly string[]): number {
  if (arg === undefined) return 0;
  // Strip what precedes the path: an option's `name=`, the earlier entries of a class path, or the `@` of a
  // Java argument file.
  const path = arg.replace(/^.*[=:]|^@/s, '');
  let count = 0;
  let candidate = path;
  for (const [index, word] of words.entries()) {
    const [namePart = ''] = word.split(/[/:]/);
    candidate += ` ${namePart}`;
    if (existsSync(candidate)) count = index + 1;
    if (namePart !== word) break;
  }
  return count;
}
