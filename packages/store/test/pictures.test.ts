import { describe, expect, it } from 'vitest';
import { TreeNode, epochAlways } from '../src/node.js';
import { Pictures } from '../src/pictures.js';

/** Creates files with 500-character values that predate every read view. */
function files(count: number): TreeNode[] {
  const root = new TreeNode('', undefined, undefined, 0, epochAlways);
  return Array.from(
    { length: count },
    (_unused, i) => new TreeNode(`f${i}`, root, 'x'.repeat(500), 1, 0),
  );
}

describe('read views', () => {
  it('saves each changed node once for all views, and evicts the oldest views past the limit', () => {
    const pictures = new Pictures(5_000);
    const lost: string[] = [];
    pictures.begin(() => lost.push('first'));
    pictures.begin(() => lost.push('second'));

    const nodes = files(8);
    for (const node of nodes.slice(0, 7)) pictures.keepContent(node);
    for (const node of nodes.slice(0, 7)) pictures.keepContent(node);
    expect(lost).toEqual([]);
    const third = pictures.begin(() => lost.push('third'));
    pictures.keepRemoved(nodes[7] as TreeNode);

    expect(lost).toEqual(['first', 'second']);
    third.end();
  });

  it('does not evict a view for bytes saved before it opened, or a view without onLost', () => {
    const pictures = new Pictures(5_000);
    const lost: string[] = [];
    const snapshot = pictures.begin();
    for (const node of files(20)) pictures.keepContent(node);
    pictures.begin(() => lost.push('listing'));
    snapshot.end();

    for (const node of files(7)) pictures.keepContent(node);

    expect(lost).toEqual([]);
  });

  it("returns a node's content as of the time each view was opened", () => {
    const pictures = new Pictures(5_000);
    const [node] = files(1) as [TreeNode];
    const first = pictures.begin();
    pictures.keepContent(node);
    node.value = 'second';
    const second = pictures.begin();
    pictures.keepContent(node);
    node.value = 'third';

    const values = [first, second, pictures.begin()].map((one) => one.contentOf(node).value);
    expect(values).toEqual(['x'.repeat(500), 'second', 'third']);
  });
});
