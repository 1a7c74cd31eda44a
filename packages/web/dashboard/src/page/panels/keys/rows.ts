// Flattens the key tree into rows, and implements keyboard navigation between them. Does no I/O.
import { joinPath, basename, dirname } from './key-tree.js';
import type { Key, KeyTree } from './key-tree.js';

export type Row = {
  readonly key: Key;
  /** The depth in the tree, starting at 1. */
  readonly level: number;
  /** The position among the key's siblings, starting at 1. */
  readonly position: number;
  readonly siblingCount: number;
  /** Undefined for a key that is not a directory. */
  readonly isExpanded?: boolean;
};

export function flattenTree(
  tree: KeyTree,
  expanded: ReadonlySet<string>,
  includeHidden: boolean,
): readonly Row[] {
  const rows: Row[] = [];
  const addRows = (directory: string, level: number): void => {
    const allNames = tree.listNames(directory) ?? [];
    const names = includeHidden ? allNames : allNames.filter((name) => !name.startsWith('_'));
    for (const [index, name] of names.entries()) {
      const key = tree.getKey(joinPath(directory, name));
      if (key === undefined) continue;
      const row = { key, level, position: index + 1, siblingCount: names.length };
      if (!key.isDirectory) rows.push(row);
      else {
        const isExpanded = expanded.has(key.path);
        rows.push({ ...row, isExpanded });
        if (isExpanded) addRows(key.path, level + 1);
      }
    }
  };
  addRows('/', 1);
  return rows;
}

/**
 * What a key press does in the tree: select a path (`go`), expand it (`open`) or collapse it
 * (`close`). Follows the ARIA tree view pattern.
 */
type Navigation =
  | { readonly go: string }
  | { readonly open: string }
  | { readonly close: string }
  | undefined;

export function resolveKeyPress(
  keyName: string,
  rows: readonly Row[],
  selected: string | undefined,
  rowsPerPage: number,
): Navigation {
  const selectedIndex = rows.findIndex(({ key }) => key.path === selected);
  const row = rows[selectedIndex];
  const moveTo = (index: number): Navigation => {
    const target = rows[Math.max(0, Math.min(rows.length - 1, index))];
    return target === undefined ? undefined : { go: target.key.path };
  };
  switch (keyName) {
    case 'ArrowDown':
      return moveTo(selectedIndex + 1);
    case 'ArrowUp':
      return moveTo(selectedIndex - 1);
    case 'PageDown':
      return moveTo(selectedIndex + rowsPerPage);
    case 'PageUp':
      return moveTo(selectedIndex - rowsPerPage);
    case 'Home':
      return moveTo(0);
    case 'End':
      return moveTo(rows.length - 1);
    case 'ArrowRight':
      if (row?.isExpanded === undefined) return undefined;
      if (!row.isExpanded) return { open: row.key.path };
      return (rows[selectedIndex + 1]?.level ?? 0) > row.level
        ? moveTo(selectedIndex + 1)
        : undefined;
    case 'ArrowLeft':
      if (row === undefined) return undefined;
      if (row.isExpanded === true) return { close: row.key.path };
      return row.level > 1 ? { go: dirname(row.key.path) } : undefined;
    default:
      return undefined;
  }
}

/**
 * Type-ahead search. Returns the path of the next row whose name starts with `prefix`, searching
 * from the selected row and wrapping around.
 */
export function findByPrefix(
  prefix: string,
  rows: readonly Row[],
  selected: string | undefined,
): string | undefined {
  const selectedIndex = Math.max(
    0,
    rows.findIndex(({ key }) => key.path === selected),
  );
  // For a single letter, start after the selected row, so that repeating the letter cycles through the matches.
  const startIndex = prefix.length === 1 ? selectedIndex + 1 : selectedIndex;
  const matches = ({ key }: Row): boolean =>
    basename(key.path).toLowerCase().startsWith(prefix.toLowerCase());
  return (rows.slice(startIndex).find(matches) ?? rows.find(matches))?.key.path;
}
