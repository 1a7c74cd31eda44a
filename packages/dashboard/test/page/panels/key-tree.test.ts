// Tests that `KeyTree` stays correct when watch events and directory listings interleave.
import { beforeEach, describe, expect, it } from 'vitest';
import { KeyTree } from '../../../src/page/panels/keys/key-tree.js';
import type { StoreNode } from '../../../src/page/panels/keys/key-tree.js';

const now = 1_000_000;

function key(path: string, index: number, more: Partial<StoreNode> = {}): StoreNode {
  return { key: path, value: `v${index}`, createdIndex: index, modifiedIndex: index, ...more };
}

function folder(path: string, index: number, nodes: readonly StoreNode[] = []): StoreNode {
  return { key: path, dir: true, nodes, createdIndex: index, modifiedIndex: index };
}

describe('the keys that the page has read', () => {
  let tree: KeyTree;

  beforeEach(() => {
    tree = new KeyTree();
    tree.read({ dir: true, nodes: [key('/b', 3), folder('/a', 2)] }, 10, now);
  });

  const set = (path: string, index: number, more?: Partial<StoreNode>): string =>
    tree.apply({ action: 'set', node: key(path, index, more) }, now);
  const remove = (path: string, index: number, action = 'delete'): string =>
    tree.apply({ action, node: { key: path, modifiedIndex: index } }, now);

  it('are listed by name, and those of a folder when it was read', () => {
    expect(tree.namesIn('/')).toEqual(['a', 'b']);
    expect(tree.namesIn('/a')).toBeUndefined();

    tree.read(folder('/a', 2, [key('/a/x', 4)]), 10, now);
    expect(tree.namesIn('/a')).toEqual(['x']);
  });

  it('come, change and go with the events', () => {
    expect(set('/c', 11, { ttl: 5 })).toBe('/c');
    expect(tree.keyAt('/c')).toMatchObject({ value: 'v11', created: 11, endsAt: now + 5_000 });
    set('/b', 12);
    expect(tree.keyAt('/b')?.value).toBe('v12');
    remove('/c', 13, 'expire');
    remove('/b', 14, 'compareAndDelete');

    expect(tree.namesIn('/')).toEqual(['a']);
  });

  it('show a change that is deeper than what was read at its folder', () => {
    expect(set('/a/x/y', 11)).toBe('/a');
    expect(set('/new/x/y', 12)).toBe('/new');

    expect(tree.keyAt('/new')).toMatchObject({ isFolder: true, created: 12 });
    expect(tree.namesIn('/new')).toBeUndefined();
  });

  it('take no event that is older than what was read', () => {
    set('/b', 9);
    remove('/b', 10);

    expect(tree.keyAt('/b')?.modified).toBe(3);
  });

  it('take events that came while their folder was read', () => {
    set('/a/new', 12);
    remove('/a/old', 13);
    tree.read(folder('/a', 2, [key('/a/old', 4)]), 11, now);

    expect(tree.namesIn('/a')).toEqual(['new']);
  });

  it('do not come back with a folder that was deleted while it was read', () => {
    remove('/a', 12);

    expect(tree.read(folder('/a', 2, [key('/a/x', 4)]), 11, now)).toBe(false);
    expect(tree.keyAt('/a/x')).toBeUndefined();
  });

  it('go with their folder, and stay when it only gets another time to live', () => {
    tree.read(folder('/a', 2, [key('/a/x', 4)]), 10, now);
    const node = { key: '/a', dir: true, modifiedIndex: 11, ttl: 9 };
    tree.apply({ action: 'update', node }, now);
    expect(tree.namesIn('/a')).toEqual(['x']);

    remove('/a', 12);
    expect([tree.keyAt('/a/x'), tree.namesIn('/a')]).toEqual([undefined, undefined]);
  });

  it('stay when they are hidden, since no folder lists them', () => {
    tree.read(folder('/_coreos.com', 5), 10, now);
    tree.read({ dir: true, nodes: [key('/b', 3)] }, 12, now);

    expect(tree.namesIn('/')).toEqual(['_coreos.com', 'b']);
  });

  it('tell of folders to read again when the time of a key is over, and nobody says that it has gone', () => {
    set('/c', 11, { ttl: 5 });

    expect(tree.overdue(now + 5_000)).toEqual([]);
    expect(tree.overdue(now + 5_001)).toEqual(['/']);
  });
});
