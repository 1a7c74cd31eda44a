// Flattens the key tree into rows, and implements keyboard navigation between them. Pure.
import { join, nameOf, parentOf } from './key-tree.js';
import type { Key, KeyTree } from './key-tree.js';

export type Row = {
  readonly key: Key;
  /** The depth in the tree, starting at 1. */
  readonly level: number;
  /** The position among the key's siblings, starting at 1. */
  readonly position: number;
  readonly count: number;
  /** Whether the directory is expanded. Undefined for a key that is not a directory. */
  readonly isOpen?: boolean;
};

export function rowsOf(
  tree: KeyTree,
  open: ReadonlySet<string>,
  withHidden: boolean,
): readonly Row[] {
  const rows: Row[] = [];
  const add = (folder: string, level: number): void => {
    const all = tree.namesIn(folder) ?? [];
    const names = withHidden ? all : all.filter((name) => !name.startsWith('_'));
    for (const [index, name] of names.entries()) {
      const key = tree.keyAt(join(folder, name));
      if (key === undefined) continue;
      const place = { key, level, position: index + 1, count: names.length };
      if (!key.isFolder) rows.push(place);
      else {
        const isOpen = open.has(key.path);
        rows.push({ ...place, isOpen });
        if (isOpen) add(key.path, level + 1);
      }
    }
  };
  add('/', 1);
  return rows;
}

/** The effect of a key press, following the ARIA tree view pattern. */
export type Step =
  | { readonly go: string }
  | { readonly open: string }
  | { readonly close: string }
  | undefined;

export function stepFor(
  pressed: string,
  rows: readonly Row[],
  selected: string | undefined,
  perPage: number,
): Step {
  const at = rows.findIndex(({ key }) => key.path === selected);
  const row = rows[at];
  const to = (index: number): Step => {
    const target = rows[Math.max(0, Math.min(rows.length - 1, index))];
    return target === undefined ? undefined : { go: target.key.path };
  };
  switch (pressed) {
    case 'ArrowDown':
      return to(at + 1);
    case 'ArrowUp':
      return to(at - 1);
    case 'PageDown':
      return to(at + perPage);
    case 'PageUp':
      return to(at - perPage);
    case 'Home':
      return to(0);
    case 'End':
      return to(rows.length - 1);
    case 'ArrowRight':
      if (row?.isOpen === undefined) return undefined;
      if (!row.isOpen) return { open: row.key.path };
      return (rows[at + 1]?.level ?? 0) > row.level ? to(at + 1) : undefined;
    case 'ArrowLeft':
      if (row === undefined) return undefined;
      if (row.isOpen === true) return { close: row.key.path };
      return row.level > 1 ? { go: parentOf(row.key.path) } : undefined;
    default:
      return undefined;
  }
}

/**
 * Type-ahead search. Returns the path of the next row whose name starts with `prefix`, searching
 * from the selected row and wrapping around.
 */
export function findTyped(
  typed: string,
  rows: readonly Row[],
  selected: string | undefined,
): string | undefined {
  const at = Math.max(
    0,
    rows.findIndex(({ key }) => key.path === selected),
  );
  // A single letter skips the selected row, so that repeating it cycles through the matches.
  const from = typed.length === 1 ? at + 1 : at;
  const fits = ({ key }: Row): boolean =>
    nameOf(key.path).toLowerCase().startsWith(typed.toLowerCase());
  return (rows.slice(from).find(fits) ?? rows.find(fits))?.key.path;
}
