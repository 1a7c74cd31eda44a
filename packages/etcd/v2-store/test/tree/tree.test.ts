import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RemovedNames } from '../../src/tree/removed-names.js';
import { Tree } from '../../src/tree/tree.js';

function removeDirectoryWith(paths: readonly string[]): RemovedNames | undefined {
  const tree = new Tree([]);
  for (const path of paths) tree.makeDirectories(`/top/${path}`, 1);
  const directory = tree.find('/top');
  return directory === undefined ? undefined : tree.detach(directory);
}

describe('RemovedNames', () => {
  it('includes exactly the paths that were in the directory', async () => {
    const path = fc
      .array(fc.constantFrom('a', 'b', 'ab', '_h'), { minLength: 1, maxLength: 4 })
      .map((names) => names.join('/'));
    await fc.assert(
      fc.property(fc.array(path, { maxLength: 6 }), path, (paths, query) => {
        const existed = paths.some(
          (candidate) => candidate === query || candidate.startsWith(`${query}/`),
        );
        const names = removeDirectoryWith(paths);
        expect(names?.includes(query) ?? false).toBe(existed);
        expect(RemovedNames.fromPacked(names?.pack() ?? '').includes(query)).toBe(existed);
      }),
      { numRuns: 1_000 },
    );
  });

  it('does not match the same name in a sibling directory', () => {
    expect(removeDirectoryWith(['a/d', 'y/c'])?.includes('a/c')).toBe(false);
    expect(removeDirectoryWith(['a/d', 'y/c'])?.includes('y/c')).toBe(true);
  });

  it('is not created when the removed directory is empty', () => {
    const tree = new Tree([]);
    const node = tree.makeDirectories('/top', 1);
    expect(node === undefined ? '' : tree.detach(node)).toBeUndefined();
  });
});

describe('Tree', () => {
  it('creates no directories if a file is in the way', () => {
    const tree = new Tree(['/1']);
    tree.add(tree.root, 'f', 'value', 1);

    expect(tree.makeDirectories('/f/x/y', 2)).toBeUndefined();
    expect(tree.explainMissing('/f/x/y')).toEqual({ code: 104, cause: '/f' });
    expect(tree.root.children?.size).toBe(2);
  });

  it('makes the root and every directory of a namespace read-only', () => {
    const tree = new Tree(['/a/b']);
    tree.makeDirectories('/a/b/c', 1);
    const readOnly = ['/', '/a', '/a/b', '/a/b/c'].map((path) => {
      const node = tree.find(path);
      return node !== undefined && tree.isReadOnly(node);
    });

    expect(readOnly).toEqual([true, true, true, false]);
  });
});
