// Tests large responses, which are encoded as they are sent, including the effect of concurrent writes.
import { rangeResponse, readJson } from '@corral/v3-protocol';
import type { WatchResponse } from '@corral/v3-protocol';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sendRawRequest, openRawRequest } from '../../support/api/exchange.js';
import { sharedMember } from '../../support/member.js';
import { V3Client } from '../../support/api/v3-client.js';

const member = sharedMember(['--enable-v3', '--max-txn-ops', '10000']);
let client: V3Client;
const keys = Array.from({ length: 6000 }, (_, i) => `l/${String(i).padStart(4, '0')}`);
const allKeys = { key: 'l/', rangeEnd: 'l0' };
const value = 'v'.repeat(400);

/** Writes all keys. It takes two transactions, because one would exceed the request size limit. */
async function putAll(): Promise<void> {
  for (const batch of [keys.slice(0, 3000), keys.slice(3000)]) {
    await client.call('txn', { success: batch.map((key) => ({ requestPut: { key, value } })) });
  }
}

beforeAll(async () => {
  client = new V3Client(member.url);
  await putAll();
  await client.call('put', { key: 'large', value: 'x'.repeat(1_000_000) });
});
afterAll(() => client[Symbol.dispose]());

const base64 = (text: string): string => Buffer.from(text, 'latin1').toString('base64');
const rangeEndpoint = { path: '/v3/kv/range', method: 'POST' };
const allKeysJson = JSON.stringify({
  key: base64(allKeys.key),
  range_end: base64(allKeys.rangeEnd),
});

describe('a large range response', () => {
  it('is the same over gRPC and as chunked JSON', async () => {
    const byGrpc = await client.call('range', allKeys);
    const asJson = await sendRawRequest(member.url, { ...rangeEndpoint, body: allKeysJson });

    expect(byGrpc.kvs.map(({ key }) => key)).toEqual(keys);
    expect(byGrpc.kvs.every((kv) => kv.value === value)).toBe(true);
    expect(readJson(rangeResponse, Buffer.from(asJson.body))).toEqual(byGrpc);
    expect(asJson.headers).toMatchObject({ 'transfer-encoding': 'chunked' });
    expect(asJson.headers['content-length']).toBeUndefined();
  });

  it('is unaffected by a deletion and compaction while the client reads it', async () => {
    const pausedCall = client.open('range');
    pausedCall.raw.pause();
    pausedCall.send(allKeys);
    pausedCall.end();
    const response = await openRawRequest(member.url, { ...rangeEndpoint, body: allKeysJson });
    const { header } = await client.call('deleteRange', allKeys);
    await client.call('compact', { revision: header!.revision, physical: true });
    pausedCall.raw.resume();
    const chunks: Buffer[] = [];
    for await (const chunk of response) chunks.push(chunk as Buffer);
    const asJson = readJson(rangeResponse, Buffer.concat(chunks));

    expect((await pausedCall.next())?.kvs.map(({ key }) => key)).toEqual(keys);
    expect(asJson.kvs.map(({ key }) => key)).toEqual(keys);
  });
});

it("rejects a response over gRPC's size limit, through both gRPC and the JSON gateway", async () => {
  const read = { requestRange: { key: 'large' } };
  const reads = { success: Array.from({ length: 2_200 }, () => read) };
  const asJson = await sendRawRequest(member.url, {
    method: 'POST',
    path: '/v3/kv/txn',
    body: JSON.stringify({
      success: reads.success.map(() => ({ requestRange: { key: base64('large') } })),
    }),
  });

  const messagePattern =
    /^grpc: trying to send message larger than max \(2200\d{6} vs\. 2147483647\)$/;
  const message = expect.stringMatching(messagePattern) as unknown;
  await expect(client.call('txn', reads)).rejects.toMatchObject({ code: 8, message });
  expect([asJson.status, JSON.parse(asJson.body)]).toMatchObject([429, { code: 8, message }]);
});

it('sends a bulk deletion to a watch in one message, unless fragments were requested', async () => {
  await putAll();
  const streams = [false, true].map((fragment) => {
    const stream = client.open('watch');
    stream.send({ createRequest: { ...allKeys, prevKv: true, fragment } });
    return stream;
  });
  for (const stream of streams) await stream.next();

  const { header } = await client.call('deleteRange', allKeys);
  await client.call('put', { key: 'l/new' });
  const [unfragmented, fragmented] = await Promise.all(
    streams.map(async (stream) => {
      const responses: WatchResponse[] = [];
      const isLast = (): boolean => responses.at(-1)?.events.at(-1)?.kv?.key === 'l/new';
      while (!isLast()) responses.push((await stream.next())!);
      return responses;
    }),
  );
  const eventKeys = (responses: readonly WatchResponse[]): unknown[] =>
    responses.flatMap(({ events }) => events.map(({ kv }) => kv?.key));

  expect([eventKeys(unfragmented!), eventKeys(fragmented!)]).toEqual(
    Array(2).fill([...keys, 'l/new']),
  );
  expect(unfragmented![0]!.events.length).toBeGreaterThanOrEqual(keys.length);
  expect(unfragmented![0]!.events[0]).toMatchObject({
    type: 1,
    kv: { modRevision: header!.revision },
    prevKv: { value },
  });
  expect(fragmented![0]!.fragment).toBe(true);
  expect(fragmented!.at(-1)!.fragment).toBe(false);
});
