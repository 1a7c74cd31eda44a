// Tests the v3 metrics at /metrics by making a known number of calls.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { get } from '../../support/api/exchange.js';
import { sharedMember } from '../../support/member.js';
import { V3Client } from '../../support/api/v3-client.js';

const member = sharedMember(['--enable-v3', '--feature-gates=CompactHashCheck=true']);
let client: V3Client;

beforeAll(() => {
  client = new V3Client(member.url);
});
afterAll(() => client[Symbol.dispose]());

/**
 * Fetches the samples whose name starts with `name`, keyed by the rest of the name and the labels.
 * Histogram buckets are omitted.
 */
async function fetchSamples(name: string): Promise<Readonly<Record<string, number>>> {
  const { body } = await get(member.url, '/metrics');
  const lines = body.split('\n').filter((line) => line.startsWith(name) && !line.includes('le="'));
  const pairs = lines.map((line) => line.slice(name.length).split(/ (?=\S+$)/));
  return Object.fromEntries(pairs.map(([labels = '', value]) => [labels, Number(value)] as const));
}

describe('the v3 metrics', () => {
  it('record the latency and outcome of writes and reads', async () => {
    await client.call('put', { key: 'a', value: '123' });
    await client.call('put', { key: 'b', lease: 7n }).catch(() => undefined);
    await client.call('txn', { success: [{ requestPut: { key: 'cd', value: '4' } }] });
    await client.call('range', { key: 'a' });
    await client.call('range', { key: 'a', rangeEnd: 'z', serializable: true });
    await client.call('range', { key: 'a', revision: 1_000 }).catch(() => undefined);

    const applyCountKey = (op: string, success: boolean): string =>
      `_count{op="${op}",success="${success}",version="v3"}`;
    expect(await fetchSamples('etcd_server_apply_duration_seconds')).toMatchObject({
      [applyCountKey('Put', true)]: 1,
      [applyCountKey('Put', false)]: 1,
      [applyCountKey('Txn', true)]: 1,
    });
    expect(await fetchSamples('etcd_server_range_duration_seconds')).toMatchObject({
      '_count{success="true"}': 2,
      '_count{success="false"}': 1,
    });
    expect(await fetchSamples('etcd_debugging_mvcc_total_put_size_in_bytes')).toEqual({ '': 7 });
  });

  it('record leases, hashes and defragmentations', async () => {
    await client.call('leaseGrant', { ttl: 60 });
    await client.call('leaseGrant', { ttl: 100 });
    await client.call('hash', {});
    await client.call('hashKv', {});
    await client.call('hashKv', { revision: 1_000 }).catch(() => undefined);
    await client.call('defragment', {});

    const leases = await fetchSamples('etcd_debugging_lease_ttl_total');
    expect(leases).toEqual({ _sum: 160, _count: 2 });
    for (const name of ['mvcc_hash', 'mvcc_hash_rev', 'disk_backend_defrag']) {
      expect(await fetchSamples(`etcd_${name}_duration_seconds`)).toMatchObject({ _count: 1 });
    }
    expect(await fetchSamples('etcd_disk_defrag_inflight')).toEqual({ '': 0 });
  });

  it('count requests by client API version, and health checks by result', async () => {
    await client.call('status', {}, { 'client-api-version': '3.6' });
    await client.call('status', {}, { 'client-api-version': 'a "new" one' });
    await get(member.url, '/readyz?exclude=linearizable_read&exclude=serializable_read');
    await get(member.url, '/livez');

    expect(await fetchSamples('etcd_server_client_requests_total')).toMatchObject({
      '{client_api_version="3.6",type="unary"}': 1,
    });
    const { body } = await get(member.url, '/metrics');
    expect(body).toContain('{client_api_version="a \\"new\\" one",type="unary"} 1');
    expect(await fetchSamples('etcd_server_healthcheck{')).toEqual({
      'name="data_corruption",type="readyz"}': 1,
      'name="non_learner",type="readyz"}': 1,
      'name="serializable_read",type="livez"}': 1,
    });
    expect(await fetchSamples('etcd_server_healthchecks_total')).toMatchObject({
      '{name="non_learner",status="success",type="readyz"}': 1,
    });
  });

  it('report feature gates, known peers and the auth revision', async () => {
    expect(await fetchSamples('etcd_server_feature_enabled')).toMatchObject({
      '{name="CompactHashCheck",stage="ALPHA"}': 1,
      '{name="InitialCorruptCheck",stage="ALPHA"}': 0,
      '{name="TxnModeWriteWithSharedBuffer",stage="BETA"}': 1,
    });
    const selfLabels = `Local="${member.memberId}",Remote="${member.memberId}"`;
    expect(await fetchSamples('etcd_network_known_peers')).toEqual({ [`{${selfLabels}}`]: 1 });
    await client.call('roleAdd', { name: 'r' });
    expect(await fetchSamples('etcd_debugging_auth_revision')).toEqual({ '': 2 });
  });
});
