// Tests that `KeyTree` stays correct when watch events and directory listings interleave.
import { beforeEach, describe, expect, it } from 'vitest';
import { KeyTree } from '../../../src/page/panels/keys/key-tree.js';
import type { StoreNode } from '../../../src/page/panels/keys/key-tree.js';

const now = 1_000_000;

function keyNode(path: string, index: number, overrides: Partial<StoreNode> = {}): StoreNode {
  return { key: path, value: `v${index}`, createdIndex: index, modifiedIndex: index, ...overrides };
}

function directoryNode(path: string, index: number, nodes: readonly StoreNode[] = []): StoreNode {
  return { key: path, dir: true, nodes, createdIndex: index, modifiedIndex: index };
}

describe('KeyTree', () => {
  let tree: KeyTree;

  beforeEach(() => {
    tree = new KeyTree();
    tree.load({ dir: true, nodes: [keyNode('/b', 3), directoryNode('/a', 2)] }, 10, now);
  });

  const set = (path: string, index: number, overrides?: Partial<StoreNode>): string =>
    tree.apply({ action: 'set', node: keyNode(path, index, overrides) }, now);
  const remove = (path: string, index: number, action = 'delete'): string =>
    tree.apply({ action, node: { key: path, modifiedIndex: index } }, now);

  it('lists the sorted children of loaded directories only', () => {
    expect(tree.listNames('/')).toEqual(['a', 'b']);
    expect(tree.listNames('/a')).toBeUndefined();

    tree.load(directoryNode('/a', 2, [keyNode('/a/x', 4)]), 10, now);
    expect(tree.listNames('/a')).toEqual(['x']);
  });

  it('creates, updates and removes keys from watch events', () => {
    expect(set('/c', 11, { ttl: 5 })).toBe('/c');
    expect(tree.getKey('/c')).toMatchObject({
      value: 'v11',
      createdIndex: 11,
      expiresAt: now + 5_000,
    });
    set('/b', 12);
    expect(tree.getKey('/b')?.value).toBe('v12');
    remove('/c', 13, 'expire');
    remove('/b', 14, 'compareAndDelete');

    expect(tree.listNames('/')).toEqual(['a']);
  });

  it("returns the unloaded directory's path for a change inside it", () => {
    expect(set('/a/x/y', 11)).toBe('/a');
    expect(set('/new/x/y', 12)).toBe('/new');

    expect(tree.getKey('/new')).toMatchObject({ isDirectory: true, createdIndex: 12 });
    expect(tree.listNames('/new')).toBeUndefined();
  });

  it('ignores events that are older than the listing', () => {
    set('/b', 9);
    remove('/b', 10);

    expect(tree.getKey('/b')?.modifiedIndex).toBe(3);
  });

  it('replays events that arrived while a directory was loading', () => {
    set('/a/new', 12);
    remove('/a/old', 13);
    tree.load(directoryNode('/a', 2, [keyNode('/a/old', 4)]), 11, now);

    expect(tree.listNames('/a')).toEqual(['new']);
  });

  it('discards the listing of a directory that was deleted while loading', () => {
    remove('/a', 12);

    expect(tree.load(directoryNode('/a', 2, [keyNode('/a/x', 4)]), 11, now)).toBe(false);
    expect(tree.getKey('/a/x')).toBeUndefined();
  });

  it("keeps a directory's keys on a TTL update, and drops them on delete", () => {
    tree.load(directoryNode('/a', 2, [keyNode('/a/x', 4)]), 10, now);
    const node = { key: '/a', dir: true, modifiedIndex: 11, ttl: 9 };
    tree.apply({ action: 'update', node }, now);
    expect(tree.listNames('/a')).toEqual(['x']);

    remove('/a', 12);
    expect([tree.getKey('/a/x'), tree.listNames('/a')]).toEqual([undefined, undefined]);
  });

  it('keeps hidden keys that a new listing omits', () => {
    tree.load(directoryNode('/_coreos.com', 5), 10, now);
    tree.load({ dir: true, nodes: [keyNode('/b', 3)] }, 12, now);

    expect(tree.listNames('/')).toEqual(['_coreos.com', 'b']);
  });

  it("finds directories in which a key's TTL has passed without an `expire` event", () => {
    set('/c', 11, { ttl: 5 });

    expect(tree.findOverdueDirectories(now + 5_000)).toEqual([]);
    expect(tree.findOverdueDirectories(now + 5_001)).toEqual(['/']);
  });
});
