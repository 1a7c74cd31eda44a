// Tests the verification of a read that overlaps a compaction, which a real member rarely serves.
import { expect, it } from 'vitest';
import type { GrpcConnection } from '../../src/audit/grpc-connection.js';
import { V3Context } from '../../src/audit/v3-context.js';
import { fixedClientSettings } from '../../src/engine/settings.js';

it('accepts a compacted revision only in a read that was sent before the compaction was acknowledged', async () => {
  const violations: string[] = [];
  const context = new V3Context(
    {
      members: [],
      proxies: [],
      directory: '/audit',
      settings: fixedClientSettings,
      mayCompact: () => true,
      isRealEtcd: false,
      restartsLeases: true,
      slowdown: 1,
      onViolation: (reason) => violations.push(reason),
    },
    new AbortController().signal,
  );
  const call = () => Promise.resolve({ header: { revision: 20 }, kvs: [], count: 0, more: false });
  const connection = { node: 'n1', call } as unknown as GrpcConnection;
  const read = () => context.read(connection, { key: '/audit/a', revision: 5 }, undefined);

  const overlappingRead = read();
  context.compaction.acknowledged = 10;
  await overlappingRead;
  expect(violations).toEqual([]);

  await read();
  expect(violations).toEqual([
    expect.stringContaining('succeeded after a compaction at revision 10'),
  ]);
});
