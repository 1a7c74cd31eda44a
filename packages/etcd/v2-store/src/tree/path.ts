// Path helpers for the key tree: normalization, hidden names, key order and string copying. They do
// not depend on tree nodes.

/**
 * The canonical form of a path: one leading slash, no empty, "." or ".." segments, no trailing
 * slash. ".." above the root stays at the root, as in Go's path.Clean on a rooted path.
 */
export function cleanPath(path: string): string {
  if (isClean(path)) return path;
  const segments: string[] = [];
  for (const segment of path.split('/')) {
    if (segment === '' || segment === '.') continue;
    if (segment === '..') segments.pop();
    else segments.push(segment);
  }
  return `/${segments.join('/')}`;
}

/** True for names that start with "_", which listings and recursive watches omit. */
export function isHiddenName(name: string): boolean {
  return name.charCodeAt(0) === 95;
}

/** Returns the key of a child. `parent` must be a clean path. */
export function childKey(parent: string, name: string): string {
  return parent === '/' ? `/${name}` : `${parent}/${name}`;
}

/** Returns the parent directory of a clean path. The root is its own parent. */
export function parentPath(path: string): string {
  const slash = path.lastIndexOf('/');
  return slash <= 0 ? '/' : path.slice(0, slash);
}

/** Returns the last segment of a clean path, or '' for the root. */
export function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** Splits a clean path into its segments. The root has none. */
export function splitPath(path: string): readonly string[] {
  return path === '/' ? [] : path.slice(1).split('/');
}

/**
 * Compares names in UTF-8 byte order, which is also code point order. JavaScript's `<` compares
 * UTF-16 code units, and would put U+1F600 before U+FF5E.
 */
export function compareNames(left: string, right: string): number {
  const length = Math.min(left.length, right.length);
  for (let i = 0; i < length; i += 1) {
    const a = left.charCodeAt(i);
    const b = right.charCodeAt(i);
    if (a !== b) return codePointRank(a) - codePointRank(b);
  }
  return left.length - right.length;
}

/**
 * Returns a copy of `name` that shares no memory with it. In V8, a substring keeps its parent
 * string alive, so a short name could retain the whole request that it came from.
 */
export function copyString(name: string): string {
  // Skip short names, because V8 already copies substrings below 13 code units. Also skip very long
  // ones, which would need a huge argument list.
  if (name.length < 13 || name.length > 1024) return name;
  const units = new Array<number>(name.length);
  for (let i = 0; i < name.length; i += 1) units[i] = name.charCodeAt(i);
  return String.fromCharCode.apply(null, units);
}

function isClean(path: string): boolean {
  if (path.charCodeAt(0) !== 47) return false;
  if (path.length === 1) return true;
  if (path.charCodeAt(path.length - 1) === 47) return false;
  return !path.includes('//') && !path.includes('/.');
}

/**
 * Maps a UTF-16 code unit to a value that sorts in code point order. Surrogates move above
 * U+E000..U+FFFF, because they encode higher code points.
 */
function codePointRank(unit: number): number {
  if (unit < 0xd800) return unit;
  return unit < 0xe000 ? unit + 0x2000 : unit - 0x800;
}
