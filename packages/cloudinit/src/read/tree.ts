// YAML 1.1 as a small tree with positions: maps with keys as written, lists, scalars as written and
// as decoded. Sizes, depth and aliases are bounded, so that no input can blow up.
import { readLibraryTree } from './library-tree.js';
import { inMebibytes, limits } from './limits.js';
import { readPlainTree } from './plain-tree.js';
import type { MapEntry, TreeNode } from './tree-node.js';
import { YamlProblem, controlCharacter } from './yaml-problems.js';

export type TreeResult =
  | { readonly ok: true; readonly root: TreeNode }
  | { readonly ok: false; readonly problem: YamlProblem };

/** Reads the first document of `text`; never throws. */
export function readTree(text: string): TreeResult {
  try {
    const problem = beyondLimit(text) ?? controlCharacter(text);
    if (problem !== undefined) return { ok: false, problem };
    return { ok: true, root: readPlainTree(text) ?? readLibraryTree(text) };
  } catch (error) {
    if (error instanceof YamlProblem) return { ok: false, problem: error };
    return { ok: false, problem: new YamlProblem(String(error), { line: 1, column: 1 }) };
  }
}

/** The place where a text grows larger than it may be. */
function beyondLimit(text: string): YamlProblem | undefined {
  // A character has three bytes at most.
  if (text.length * 3 <= limits.textBytes) return undefined;
  const bytes = Buffer.from(text);
  if (bytes.length <= limits.textBytes) return undefined;
  const before = bytes.toString('utf8', 0, limits.textBytes).split('\n');
  const at = { line: before.length, column: (before.at(-1) ?? '').length + 1 };
  const hint = 'have a unit download large files instead of embedding them';
  return new YamlProblem(`larger than ${inMebibytes(limits.textBytes)}`, at, {
    rule: 'limit',
    hint,
  });
}

/** The value of a key. A key that comes again adds to maps and lists, and replaces the rest. */
export function valueOf(node: TreeNode | undefined, key: string): TreeNode | undefined {
  if (node?.kind !== 'map') return undefined;
  // Each key is asked for many times, and hardly any comes twice. An iterator would make an object at each step.
  const { entries } = node;
  let first: MapEntry | undefined;
  let isRepeated = false;
  for (let i = 0; i < entries.length; i += 1) {
    const entry = entries[i];
    if (entry?.key !== key) continue;
    isRepeated = first !== undefined;
    first ??= entry;
  }
  return isRepeated ? joinedValue(entries, key) : first?.value;
}

/** The value of a key that comes several times. */
function joinedValue(entries: readonly MapEntry[], key: string): TreeNode | undefined {
  const all = entries.flatMap((entry) => (entry.key === key ? [entry.value] : []));
  const last = all.findLast(({ kind }) => kind !== 'null') ?? all[0];
  if (last?.kind === 'map') {
    return { ...last, entries: all.flatMap((one) => (one.kind === 'map' ? one.entries : [])) };
  }
  if (last?.kind === 'list') {
    return { ...last, items: all.flatMap((one) => (one.kind === 'list' ? one.items : [])) };
  }
  return last;
}

/** The last entry of a map with this key in underscore form. */
export function entryOf(node: TreeNode | undefined, key: string): MapEntry | undefined {
  return node?.kind === 'map' ? node.entries.findLast((entry) => entry.key === key) : undefined;
}
