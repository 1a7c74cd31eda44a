// Tests the key tree's rows and keyboard navigation.
import { describe, expect, it } from 'vitest';
import { KeyTree } from '../../../src/page/panels/keys/key-tree.js';
import { findTyped, rowsOf, stepFor } from '../../../src/page/panels/keys/rows.js';

const tree = new KeyTree();
const folder = (key: string, nodes: readonly object[]) => ({ key, dir: true, nodes });
tree.read(
  folder('/', [folder('/app', []), { key: '/beta', value: '1' }, { key: '/bread', value: '2' }]),
  1,
  0,
);
tree.read(folder('/app', [{ key: '/app/port', value: '80' }]), 1, 0);
tree.read(folder('/_hidden', []), 1, 0);
const rows = rowsOf(tree, new Set(['/app']), false);
const paths = rows.map(({ key }) => key.path);

describe('the rows of the tree', () => {
  it('have open folders with what is in them', () => {
    expect(paths).toEqual(['/app', '/app/port', '/beta', '/bread']);
    expect(rows[1]).toMatchObject({ level: 2, position: 1, count: 1 });
    expect(rows[2]).toMatchObject({ level: 1, position: 2, count: 3 });
  });

  it('have hidden keys on wish', () => {
    expect(rowsOf(tree, new Set(), true)[0]?.key.path).toBe('/_hidden');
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
  ])('%s at %s', (pressed, selected, step) => {
    expect(stepFor(pressed, rows, selected, 2)).toEqual(step);
  });

  it('open with the arrow to the right', () => {
    const closed = rowsOf(tree, new Set(), false);
    expect(stepFor('ArrowRight', closed, '/app', 2)).toEqual({ open: '/app' });
  });

  it('stay where they are when an open folder is empty', () => {
    const empty = new KeyTree();
    empty.read(folder('/', [folder('/a', []), { key: '/b' }]), 1, 0);
    empty.read(folder('/a', []), 1, 0);
    expect(stepFor('ArrowRight', rowsOf(empty, new Set(['/a']), false), '/a', 2)).toBeUndefined();
  });

  it('are found by the letters that their names begin with', () => {
    expect(findTyped('b', rows, '/app')).toBe('/beta');
    expect(findTyped('b', rows, '/beta')).toBe('/bread');
    expect(findTyped('b', rows, '/bread')).toBe('/beta');
    expect(findTyped('BR', rows, '/beta')).toBe('/bread');
    expect(findTyped('z', rows, '/beta')).toBeUndefined();
  });
});
