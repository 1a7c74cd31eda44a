import { describe, expect, it } from 'vitest';
import { TreeNode, builtinEpoch } from '../../src/tree/node.js';
import { ReadViewRegistry } from '../../src/tree/read-views.js';

/** Creates files with 500-character values that predate every read view. */
function createFiles(count: number): TreeNode[] {
  const root = new TreeNode('', undefined, undefined, 0, builtinEpoch);
  return Array.from(
    { length: count },
    (_unused, i) => new TreeNode(`f${i}`, root, 'x'.repeat(500), 1, 0),
  );
}

describe('read views', () => {
  it('saves a changed node only once, and evicts the views that exceed the memory limit', () => {
    const readViews = new ReadViewRegistry(5_000);
    const evicted: string[] = [];
    readViews.open(() => evicted.push('first'));
    readViews.open(() => evicted.push('second'));

    const nodes = createFiles(8);
    for (const node of nodes.slice(0, 7)) readViews.saveContent(node);
    for (const node of nodes.slice(0, 7)) readViews.saveContent(node);
    expect(evicted).toEqual([]);
    const third = readViews.open(() => evicted.push('third'));
    readViews.saveRemoved(nodes[7] as TreeNode);

    expect(evicted).toEqual(['first', 'second']);
    third.close();
  });

  it('evicts only views with onLost, and only for bytes saved since they were opened', () => {
    const readViews = new ReadViewRegistry(5_000);
    const evicted: string[] = [];
    const snapshot = readViews.open();
    for (const node of createFiles(20)) readViews.saveContent(node);
    readViews.open(() => evicted.push('listing'));
    snapshot.close();

    for (const node of createFiles(7)) readViews.saveContent(node);

    expect(evicted).toEqual([]);
  });

  it("returns a node's content as of the time each view was opened", () => {
    const readViews = new ReadViewRegistry(5_000);
    const [node] = createFiles(1) as [TreeNode];
    const first = readViews.open();
    readViews.saveContent(node);
    node.value = 'second';
    const second = readViews.open();
    readViews.saveContent(node);
    node.value = 'third';

    const values = [first, second, readViews.open()].map((view) => view.contentOf(node).value);
    expect(values).toEqual(['x'.repeat(500), 'second', 'third']);
  });
});
