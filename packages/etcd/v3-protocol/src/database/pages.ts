// Packs sorted key-value pairs into the pages of a bbolt file. Pages are rendered lazily, because
// laying them out needs only their sizes.
import type { Meta, KeyValuePair } from './layout.js';
import {
  bucketFlag,
  checksum,
  elementHeaderSize,
  formatVersion,
  magic,
  pageHeaderSize,
  pageKinds,
  pageSize,
} from './layout.js';

export type Page = {
  readonly id: number;
  /** The number of file pages that this page occupies, including its overflow pages. */
  readonly count: number;
  readonly render: () => Buffer;
};

export type Bucket = { readonly name: string; readonly pairs: () => Iterable<KeyValuePair> };

type Child = { readonly key: Buffer; readonly page: number };

/**
 * Lays out the buckets, and yields every page except the two meta pages at the start of the file.
 * Returns the content of the meta pages.
 */
export function* layOutPages(
  buckets: readonly Bucket[],
): Generator<Page, Omit<Meta, 'transaction'>> {
  const freelist = 2;
  yield {
    id: freelist,
    count: 1,
    render: () => allocatePage(freelist, pageKinds.freelist, 0, pageSize),
  };
  let nextPageId = freelist + 1;
  const roots: KeyValuePair[] = [];
  for (const { name, pairs } of buckets) {
    const tree = yield* layOutTree(pairs(), nextPageId, 0);
    const value = Buffer.alloc(16);
    value.writeBigUInt64LE(BigInt(tree.root));
    roots.push({ key: Buffer.from(name), value });
    nextPageId = tree.nextPageId;
  }
  const tree = yield* layOutTree(roots, nextPageId, bucketFlag);
  return { root: tree.root, freelist, pages: tree.nextPageId };
}

/** Renders meta page 0 or 1. Readers use the one with the higher transaction ID. */
export function renderMetaPage(id: number, meta: Omit<Meta, 'transaction'>): Buffer {
  const page = allocatePage(id, pageKinds.meta, 0, pageSize);
  [magic, formatVersion, pageSize, 0].forEach((number, index) =>
    page.writeUInt32LE(number, pageHeaderSize + index * 4),
  );
  [meta.root, 0, meta.freelist, meta.pages, id].forEach((number, index) =>
    page.writeBigUInt64LE(BigInt(number), pageHeaderSize + 16 + index * 8),
  );
  const end = pageHeaderSize + 56;
  page.writeBigUInt64LE(checksum(page.subarray(pageHeaderSize, end)), end);
  return page;
}

/** Lays out one bucket's B+ tree. Yields the leaf pages, then each level of branch pages up to the root. */
function* layOutTree(
  pairs: Iterable<KeyValuePair>,
  firstPageId: number,
  flags: number,
): Generator<Page, { readonly root: number; readonly nextPageId: number }> {
  let nextPageId = firstPageId;
  let children: Child[] = [];
  const sizeOf = ({ key, value }: KeyValuePair): number => key.length + value.length;
  for (const [group, size] of groupIntoPages(pairs, sizeOf, 1)) {
    const id = nextPageId;
    const count = Math.ceil(size / pageSize);
    yield { id, count, render: () => renderLeafPage(id, group, count * pageSize, flags) };
    children.push({ key: group[0]?.key ?? Buffer.alloc(0), page: id });
    nextPageId += count;
  }
  while (children.length > 1) {
    const parents: Child[] = [];
    for (const [group, size] of groupIntoPages(children, ({ key }) => key.length, 2)) {
      // Each branch page except the last gets at least two children. Otherwise the levels might
      // never converge to a single root.
      const id = nextPageId;
      const count = Math.ceil(size / pageSize);
      yield { id, count, render: () => renderBranchPage(id, group, count * pageSize) };
      parents.push({ key: (group[0] as Child).key, page: id });
      nextPageId += count;
    }
    children = parents;
  }
  return { root: (children[0] as Child).page, nextPageId };
}

/**
 * Splits elements into page-sized groups, and yields each group with its size in bytes. An empty
 * input yields one empty group.
 */
function* groupIntoPages<T>(
  elements: Iterable<T>,
  sizeOf: (element: T) => number,
  elementsMin: number,
): Generator<readonly [readonly T[], number]> {
  let group: T[] = [];
  let size = pageHeaderSize;
  for (const element of elements) {
    const elementSize = elementHeaderSize + sizeOf(element);
    if (group.length >= elementsMin && size + elementSize > pageSize) {
      yield [group, size];
      group = [];
      size = pageHeaderSize;
    }
    group.push(element);
    size += elementSize;
  }
  yield [group, size];
}

function renderLeafPage(
  id: number,
  pairs: readonly KeyValuePair[],
  size: number,
  flags: number,
): Buffer {
  const page = allocatePage(id, pageKinds.leaf, pairs.length, size);
  let offset = pageHeaderSize + pairs.length * elementHeaderSize;
  pairs.forEach(({ key, value }, index) => {
    const headerOffset = pageHeaderSize + index * elementHeaderSize;
    page.writeUInt32LE(flags, headerOffset);
    page.writeUInt32LE(offset - headerOffset, headerOffset + 4);
    page.writeUInt32LE(key.length, headerOffset + 8);
    page.writeUInt32LE(value.length, headerOffset + 12);
    offset += key.copy(page, offset);
    offset += value.copy(page, offset);
  });
  return page;
}

function renderBranchPage(id: number, children: readonly Child[], size: number): Buffer {
  const page = allocatePage(id, pageKinds.branch, children.length, size);
  let offset = pageHeaderSize + children.length * elementHeaderSize;
  children.forEach(({ key, page: child }, index) => {
    const headerOffset = pageHeaderSize + index * elementHeaderSize;
    page.writeUInt32LE(offset - headerOffset, headerOffset);
    page.writeUInt32LE(key.length, headerOffset + 4);
    page.writeBigUInt64LE(BigInt(child), headerOffset + 8);
    offset += key.copy(page, offset);
  });
  return page;
}

function allocatePage(id: number, kind: number, elementCount: number, size: number): Buffer {
  const page = Buffer.alloc(size);
  page.writeBigUInt64LE(BigInt(id));
  page.writeUInt16LE(kind, 8);
  page.writeUInt16LE(elementCount, 10);
  page.writeUInt32LE(size / pageSize - 1, 12);
  return page;
}
