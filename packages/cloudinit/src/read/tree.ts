// Parses YAML 1.1 into a small tree with source positions. Maps keep their keys as written, and
// scalars keep both their source text and their decoded value. Size, depth and aliases are limited,
// so that no input can exhaust resources.
import { parseWithYamlLibrary } from './library-tree.js';
import { formatMebibytes, limits } from './limits.js';
import type { MapEntry, TreeNode } from './tree-node.js';
import { YamlError, checkControlCharacters } from './yaml-errors.js';

type TreeResult =
  | { readonly ok: true; readonly root: TreeNode }
  | { readonly ok: false; readonly problem: YamlError };

/** Reads the first document of `text`; never throws. */
export function parseYamlTree(text: string): TreeResult {
  try {
    const problem = checkSizeLimit(text) ?? checkControlCharacters(text);
    if (problem !== undefined) return { ok: false, problem };
    return { ok: true, root: parseWithYamlLibrary(text) };
  } catch (error) {
    if (error instanceof YamlError) return { ok: false, problem: error };
    return { ok: false, problem: new YamlError(String(error), { line: 1, column: 1 }) };
  }
}

/** If the text is too large, returns an error at the position where it exceeds the limit. */
function checkSizeLimit(text: string): YamlError | undefined {
  // Skip encoding a text that is too short to exceed the limit. A UTF-16 code unit takes at most three
  // bytes in UTF-8.
  if (text.length * 3 <= limits.textBytes) return undefined;
  const bytes = Buffer.from(text);
  if (bytes.length <= limits.textBytes) return undefined;
  const linesWithinLimit = bytes.toString('utf8', 0, limits.textBytes).split('\n');
  const position = {
    line: linesWithinLimit.length,
    column: (linesWithinLimit.at(-1) ?? '').length + 1,
  };
  const hint = 'have a unit download large files instead of embedding them';
  return new YamlError(`larger than ${formatMebibytes(limits.textBytes)}`, position, {
    rule: 'limit',
    hint,
  });
}

/**
 * Returns the value of `key` in a map. If the key appears more than once, map values are merged and
 * list values are concatenated. For scalars, the last non-null value wins.
 */
export function getValue(node: TreeNode | undefined, key: string): TreeNode | undefined {
  if (node?.kind !== 'map') return undefined;
  // Use an indexed loop, because this is a hot path and an iterator would allocate at each step.
  // Keys are rarely repeated, so merging is a separate slow path.
  const { entries } = node;
  let first: MapEntry | undefined;
  let isRepeated = false;
  for (let i = 0; i < entries.length; i += 1) {
    const entry = entries[i];
    if (entry?.key !== key) continue;
    isRepeated = first !== undefined;
    first ??= entry;
  }
  return isRepeated ? mergeDuplicateValues(entries, key) : first?.value;
}

function mergeDuplicateValues(entries: readonly MapEntry[], key: string): TreeNode | undefined {
  const values = entries.flatMap((entry) => (entry.key === key ? [entry.value] : []));
  const last = values.findLast(({ kind }) => kind !== 'null') ?? values[0];
  if (last?.kind === 'map') {
    return {
      ...last,
      entries: values.flatMap((value) => (value.kind === 'map' ? value.entries : [])),
    };
  }
  if (last?.kind === 'list') {
    return {
      ...last,
      items: values.flatMap((value) => (value.kind === 'list' ? value.items : [])),
    };
  }
  return last;
}

/** Returns the last entry with this key. Spell `key` with underscores, not hyphens. */
export function getEntry(node: TreeNode | undefined, key: string): MapEntry | undefined {
  return node?.kind === 'map' ? node.entries.findLast((entry) => entry.key === key) : undefined;
}
