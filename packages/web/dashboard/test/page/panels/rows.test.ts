import { describe, expect, it } from 'vitest';
import { KeyTree } from '../../../src/page/panels/keys/key-tree.js';
import { findByPrefix, flattenTree, resolveKeyPress } from '../../../src/page/panels/keys/rows.js';

const tree = new KeyTree();
const directoryNode = (key: string, nodes: readonly object[]) => ({ key, dir: true, nodes });
tree.load(
  directoryNode('/', [
    directoryNode('/app', []),
    { key: '/beta', value: '1' },
    { key: '/bread', value: '2' },
  ]),
  1,
  0,
);
tree.load(directoryNode('/app', [{ key: '/app/port', value: '80' }]), 1, 0);
tree.load(directoryNode('/_hidden', []), 1, 0);
const rows = flattenTree(tree, new Set(['/app']), false);
const paths = rows.map(({ key }) => key.path);

describe('key tree rows', () => {
  it('lists the keys of an expanded directory below it', () => {
    expect(paths).toEqual(['/app', '/app/port', '/beta', '/bread']);
    expect(rows[1]).toMatchObject({ level: 2, position: 1, siblingCount: 1 });
    expect(rows[2]).toMatchObject({ level: 1, position: 2, siblingCount: 3 });
  });

  it('includes hidden keys on request', () => {
    expect(flattenTree(tree, new Set(), true)[0]?.key.path).toBe('/_hidden');
  });

  it.each([
    ['ArrowDown', '/app', { go: '/app/port' }],
    ['ArrowDown', '/bread', { go: '/bread' }],
    ['ArrowDown', undefined, { go: '/app' }],
    ['ArrowUp', '/beta', { go: '/app/port' }],
    ['PageDown', '/app', { go: '/beta' }],
    ['End', '/app', { go: '/bread' }],
    ['Home', '/bread', { go: '/app' }],
    ['ArrowRight', '/app', { go: '/app/port' }],
    ['ArrowRight', '/beta', undefined],
    ['ArrowLeft', '/app', { close: '/app' }],
    ['ArrowLeft', '/app/port', { go: '/app' }],
    ['ArrowLeft', '/beta', undefined],
    ['x', '/beta', undefined],
  ])('handles the %s key when %s is selected', (keyName, selected, expected) => {
    expect(resolveKeyPress(keyName, rows, selected, 2)).toEqual(expected);
  });

  it('expands a collapsed directory on ArrowRight', () => {
    const collapsedRows = flattenTree(tree, new Set(), false);
    expect(resolveKeyPress('ArrowRight', collapsedRows, '/app', 2)).toEqual({ open: '/app' });
  });

  it('ignores ArrowRight on an expanded directory that is empty', () => {
    const emptyTree = new KeyTree();
    emptyTree.load(directoryNode('/', [directoryNode('/a', []), { key: '/b' }]), 1, 0);
    emptyTree.load(directoryNode('/a', []), 1, 0);
    expect(
      resolveKeyPress('ArrowRight', flattenTree(emptyTree, new Set(['/a']), false), '/a', 2),
    ).toBeUndefined();
  });

  it('finds the next row that starts with the typed letters', () => {
    expect(findByPrefix('b', rows, '/app')).toBe('/beta');
    expect(findByPrefix('b', rows, '/beta')).toBe('/bread');
    expect(findByPrefix('b', rows, '/bread')).toBe('/beta');
    expect(findByPrefix('BR', rows, '/beta')).toBe('/bread');
    expect(findByPrefix('z', rows, '/beta')).toBeUndefined();
  });
});
