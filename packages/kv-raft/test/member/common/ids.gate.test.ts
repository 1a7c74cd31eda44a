// Compares IDs with those of a real etcd, if one is installed.
import { describe, expect, it } from 'vitest';
import { clusterId, memberId } from '../../../src/member/common/ids.js';
import { get } from '../../support/api/exchange.js';
import { hasEtcd, startEtcd } from '../../support/programs.js';

describe.runIf(hasEtcd)('a real etcd', () => {
  it('computes the same IDs from the same flags', async () => {
    await using etcd = await startEtcd(['--initial-cluster-token', 'custom token']);

    const response = await get(etcd.url, '/v2/members');

    const { members } = JSON.parse(response.body) as { members: { id: string }[] };
    const id = memberId([etcd.peerUrl], 'custom token');
    expect(members.map((member) => member.id)).toEqual([id]);
    expect(response.headers['x-etcd-cluster-id']).toBe(clusterId([id]));
  });
});
