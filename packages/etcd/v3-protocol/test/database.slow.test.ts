import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DatabaseContent, StoredRevision } from '../src/index.js';
import {
  DatabaseFile,
  DatabaseReader,
  hashHistory,
  rpcs,
  summarizeDatabase,
} from '../src/index.js';
import { RealEtcd, etcdctl, etcdMissingReason } from './support/etcd.js';

let dir: string;
beforeAll(() => void (dir = mkdtempSync(join(tmpdir(), 'etcd3-database-'))));
afterAll(() => rmSync(dir, { recursive: true }));

const progress = { compactRevision: 0, appliedIndex: 70, appliedTerm: 3 };

function storedRevision(modRevision: number, value: string): StoredRevision {
  const kv = { key: 'k', createRevision: 2, modRevision, version: 1, value, lease: 0n };
  return { sub: 0, deleted: false, kv };
}

function writeDatabase(content: Partial<DatabaseContent>): string {
  const path = join(dir, 'written.db');
  const file = new DatabaseFile({ revisions: () => [], leases: [], progress, ...content });
  const bytes = Buffer.concat([...file.chunks()]);
  expect(bytes).toHaveLength(file.size);
  writeFileSync(path, bytes);
  return path;
}

function readDatabase(
  path: string,
): Omit<DatabaseContent, 'revisions'> & { revisions: StoredRevision[] } {
  using reader = new DatabaseReader(path);
  return {
    revisions: [...reader.revisions()],
    leases: reader.leases(),
    progress: reader.progress(),
    auth: reader.auth(),
  };
}

describe('a written database', () => {
  it('round-trips its revisions, leases and progress', async () => {
    const value = fc.tuple(fc.constantFrom('', 'a', '\u00ff'), fc.nat(9_000));
    const change = fc.record({ value, deleted: fc.boolean(), lease: fc.bigInt(-9n, 9n) });
    const lease = fc.record({ id: fc.bigInt(-99n, 99n), ttl: fc.nat(), remainingTtl: fc.nat() });
    const leases = fc.uniqueArray(lease, { selector: ({ id }) => id });
    const progressValues = fc.record({
      compactRevision: fc.nat(),
      appliedIndex: fc.maxSafeNat(),
      appliedTerm: fc.nat(),
    });
    const inputs = fc.tuple(fc.array(change, { maxLength: 200 }), leases, progressValues);
    await fc.assert(
      fc.property(inputs, ([changes, sampleLeases, sampleProgress]) => {
        const revisions = changes.map(
          ({ value: [text, repeatCount], deleted, lease: id }, index) => {
            const [main, sub] = [Math.floor(index / 2), index % 2];
            if (!deleted) {
              const { kv } = storedRevision(main, text.repeat(repeatCount));
              return { sub, deleted, kv: { ...kv, lease: id } };
            }
            const zeros = { createRevision: 0, version: 0, value: '', lease: 0n };
            return { sub, deleted, kv: { key: `k${index}`, modRevision: main, ...zeros } };
          },
        );
        const readBack = readDatabase(
          writeDatabase({
            revisions: () => revisions,
            leases: sampleLeases,
            progress: sampleProgress,
          }),
        );
        expect(readBack.revisions).toEqual(revisions);
        expect(new Set(readBack.leases)).toEqual(new Set(sampleLeases));
        expect(readBack.progress).toEqual(sampleProgress);
      }),
      { numRuns: 30 },
    );
  });

  it('is read correctly with several levels of branch pages', () => {
    const revisions = Array.from({ length: 500 }, (_, index) =>
      storedRevision(index, 'x'.repeat(3_000)),
    );
    using reader = new DatabaseReader(writeDatabase({ revisions: () => revisions }));
    let count = 0;
    for (const { kv } of reader.revisions()) expect(kv.modRevision).toBe(count++);
    expect(count).toBe(500);
  });

  it('can be hashed at any existing revision, but not at a future one', () => {
    const revisions = [2, 3, 4].map((number) => storedRevision(number, 'x'));
    using reader = new DatabaseReader(writeDatabase({ revisions: () => revisions }));

    expect(hashHistory(reader)).toMatchObject({ revision: 4, compactRevision: -1 });
    expect(hashHistory(reader, 4)).toEqual(hashHistory(reader));
    expect(hashHistory(reader, 3).hash).not.toBe(hashHistory(reader).hash);
    expect(() => hashHistory(reader, 5)).toThrow(
      expect.objectContaining({ code: 'E_REVISION' }) as Error,
    );
  });

  it('reports the same size if it is laid out a few pages at a time', () => {
    const revisions = [1, 2, 3].map((number) => storedRevision(number, 'x'.repeat(5_000)));
    const content = { revisions: () => revisions, leases: [], progress };
    const file = new DatabaseFile(content);
    expect(file.measure(3)).toBe(false);
    while (!file.measure(3));
    expect(file.size).toBe(new DatabaseFile(content).size);
  });

  it('fails if the data changes while it is written', () => {
    let calls = 0;
    const revisions = (): StoredRevision[] => [storedRevision(2, 'x'.repeat(9_000 * calls++))];
    expect(() => writeDatabase({ revisions })).toThrow('The data changed while it was written.');
  });
});

it('reports the bumped revision of a database that was restored with --bump-revision', () => {
  // etcd records a revision bump as an entry with an empty value.
  const kv = { key: '', createRevision: 0, modRevision: 1003, version: 0, value: '', lease: 0n };
  const marker = { sub: 0, deleted: false, kv };
  const path = writeDatabase({
    revisions: () => [storedRevision(3, 'x'), marker],
    progress: { ...progress, compactRevision: 1003 },
  });
  using reader = new DatabaseReader(path);

  expect([...reader.pairs('key')].at(-1)?.value).toHaveLength(0);
  expect(summarizeDatabase(reader).revision).toBe(1003);
  expect(hashHistory(reader).revision).toBe(1003);
});

describe('a damaged database', () => {
  const readDamaged = (corrupt: (bytes: Buffer) => Buffer): (() => unknown) => {
    const path = writeDatabase({
      revisions: () => [storedRevision(2, 'x'), storedRevision(3, 'y')],
    });
    writeFileSync(path, corrupt(readFileSync(path)));
    return () => readDatabase(path);
  };
  /** Removes the SHA-256 checksum, which a data directory's database does not have. */
  const withoutChecksum = (bytes: Buffer): Buffer => bytes.subarray(0, -32);

  it.each<[string, (bytes: Buffer) => Buffer]>([
    ['its SHA-256 checksum does not match', (bytes) => bytes.fill('z', 9_000, 9_001)],
    ['it is truncated', (bytes) => bytes.subarray(0, 20)],
    ['it is truncated', (bytes) => withoutChecksum(bytes).subarray(0, -4096)],
    ['it has no valid header', () => Buffer.alloc(8192)],
    // This file also has a wrong checksum, but the header is checked first.
    ['it has no valid header', () => Buffer.alloc(8192 + 32)],
    [
      'a page has the unexpected type 0',
      (bytes) => withoutChecksum(bytes).fill(0, bytes.length - 4128),
    ],
  ])('is rejected because %s', (reason, corrupt) => {
    expect(readDamaged(corrupt)).toThrow(reason);
    expect(readDamaged(corrupt)).toThrow(expect.objectContaining({ code: 'E_DATABASE_DAMAGED' }));
  });

  it('is read through the older meta page if the newer one is invalid', () => {
    expect(readDamaged((bytes) => withoutChecksum(bytes).fill(0, 4096, 8192))()).toMatchObject({
      progress,
    });
  });

  it('is rejected if its pages form a cycle', () => {
    const makeCycle = (bytes: Buffer): Buffer => {
      const root = withoutChecksum(bytes).length - 4096;
      // Turn the root page into a branch whose only child is itself.
      bytes.writeUInt16LE(1, root + 8);
      bytes.writeUInt16LE(1, root + 10);
      bytes.writeUInt32LE(0, root + 20);
      bytes.writeBigUInt64LE(BigInt(root / 4096), root + 24);
      return withoutChecksum(bytes);
    };
    expect(readDamaged(makeCycle)).toThrow('its pages form a cycle');
  });
});

if (etcdMissingReason !== undefined)
  reportNotTested(`databases are not checked against a real etcd: ${etcdMissingReason}`);

describe.skipIf(etcdMissingReason !== undefined)('a real etcd', () => {
  it('restores a snapshot that Corral has read and rewritten', async () => {
    const saved = join(dir, 'saved.db');
    const restored = join(dir, 'restored');
    const pastRange = rpcs.range.request.encode({ key: 'a', rangeEnd: 'z', revision: 5 });
    const currentRange = rpcs.range.request.encode({ key: 'a', rangeEnd: 'z' });
    const fetchRange = async (etcd: RealEtcd, request: Buffer): Promise<unknown> => {
      const { messages, message } = await etcd.grpc(rpcs.range.path, request);
      const { kvs, header } = rpcs.range.response.decode(messages[0] ?? expect.fail(message));
      return { kvs, revision: header?.revision };
    };
    const rangeResults: unknown[] = [];
    let hash: unknown;
    {
      await using etcd = await RealEtcd.start();
      const lease = rpcs.leaseGrant.request.encode({ id: -3n, ttl: 900 });
      await etcd.grpc(rpcs.leaseGrant.path, lease);
      for (const key of ['a', 'b', 'a', 'c', 'a', 'd']) {
        const put = { key, value: key.repeat(7_000), lease: key === 'b' ? -3n : 0n };
        await etcd.grpc(rpcs.put.path, rpcs.put.request.encode(put));
      }
      await etcd.grpc(rpcs.deleteRange.path, rpcs.deleteRange.request.encode({ key: 'c' }));
      const perm = { permType: 2, key: 'a', rangeEnd: 'c' };
      await etcd.grpc(rpcs.roleAdd.path, rpcs.roleAdd.request.encode({ name: 'r' }));
      const grantPermission = rpcs.roleGrantPermission.request.encode({ name: 'r', perm });
      await etcd.grpc(rpcs.roleGrantPermission.path, grantPermission);
      await etcd.grpc(
        rpcs.userAdd.path,
        rpcs.userAdd.request.encode({ name: 'ann', password: 'pw' }),
      );
      const role = rpcs.userGrantRole.request.encode({ user: 'ann', role: 'r' });
      await etcd.grpc(rpcs.userGrantRole.path, role);
      await etcd.grpc(
        rpcs.compact.path,
        rpcs.compact.request.encode({ revision: 4, physical: true }),
      );
      rangeResults.push(await fetchRange(etcd, pastRange), await fetchRange(etcd, currentRange));
      etcdctl('--endpoints', etcd.url, 'snapshot', 'save', saved);
      hash = JSON.parse(etcdctl('--endpoints', etcd.url, 'endpoint', 'hashkv', '-w', 'json'));
    }
    using savedReader = new DatabaseReader(saved);
    const { hash: computedHash, compactRevision } = hashHistory(savedReader);
    const expectedHash = { hash: computedHash, compact_revision: compactRevision };
    expect(hash).toMatchObject([{ HashKV: expectedHash }]);
    const content = readDatabase(saved);
    expect(content.leases).toMatchObject([{ id: -3n, ttl: 900 }]);
    expect(content.progress.compactRevision).toBe(4);
    expect(content.auth).toMatchObject({
      enabled: false,
      users: [{ name: 'ann', roles: ['r'], password: expect.stringMatching(/^\$2a\$/) as string }],
      roles: [{ name: 'r', permissions: [{ permType: 2, key: 'a', rangeEnd: 'c' }] }],
    });

    const written = writeDatabase({ ...content, revisions: () => content.revisions });
    const status = JSON.parse(etcdctl('snapshot', 'status', written, '-w', 'json')) as unknown;
    using reader = new DatabaseReader(written);
    const { revision: latestRevision, totalKeys: totalKey, ...summary } = summarizeDatabase(reader);
    expect(latestRevision).toBe(8);
    expect(summary.liveKeys).toBe(3);
    expect(status).toEqual({
      hash: summary.hash,
      revision: latestRevision,
      totalKey,
      totalSize: summary.totalSize,
    });
    etcdctl('snapshot', 'restore', written, '--data-dir', restored);

    await using etcd = await RealEtcd.start(restored);
    expect([await fetchRange(etcd, pastRange), await fetchRange(etcd, currentRange)]).toEqual(
      rangeResults,
    );
    const { messages } = await etcd.grpc(
      rpcs.userGet.path,
      rpcs.userGet.request.encode({ name: 'ann' }),
    );
    expect(rpcs.userGet.response.decode(messages[0]!).roles).toEqual(['r']);
  });
});
