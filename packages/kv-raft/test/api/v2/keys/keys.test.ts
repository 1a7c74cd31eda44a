import { describe, expect, it } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import {
  sendRawRequest,
  sendForm,
  formType,
  get,
  parseV2Response,
} from '../../../support/api/exchange.js';
import { sharedMember } from '../../../support/member.js';

const member = sharedMember();

describe('values', () => {
  it('larger than a megabyte are stored without corruption', async () => {
    const value = 'é'.repeat(1_000_000);

    const put = await sendForm(member.url, 'PUT', '/v2/keys/big', `value=${value}`);
    const read = await get(member.url, '/v2/keys/big');

    expect(put.status).toBe(201);
    expect(parseV2Response(read).node?.value === value).toBe(true);
  });

  it('are accepted up to the form size limit of 10 MiB, and rejected above it', async () => {
    const largestValue = 'x'.repeat(10 * 1024 * 1024 - 'value='.length);

    const accepted = await sendForm(member.url, 'PUT', '/v2/keys/limit', `value=${largestValue}`);
    const rejected = await sendForm(member.url, 'PUT', '/v2/keys/limit', `value=${largestValue}x`);
    const read = await get(member.url, '/v2/keys/limit');

    expect(accepted.status).toBe(201);
    expect(rejected.status).toBe(400);
    expect(parseV2Response(rejected)).toEqual({
      errorCode: 210,
      message: 'Invalid POST form',
      cause: 'http: POST too large',
      index: 0,
    });
    expect(parseV2Response(read).node?.value?.length).toBe(largestValue.length);
  });

  it('over 2 KiB are sent chunked, and smaller ones with a Content-Length', async () => {
    const large = await sendForm(member.url, 'PUT', '/v2/keys/large', `value=${'x'.repeat(4096)}`);
    const small = await sendForm(member.url, 'PUT', '/v2/keys/small', 'value=x');
    const headResponses = await Promise.all(
      ['large', 'small'].map((key) =>
        sendRawRequest(member.url, { method: 'HEAD', path: `/v2/keys/${key}` }),
      ),
    );

    expect(large.headers['transfer-encoding']).toBe('chunked');
    expect(small.headers['content-length']).toBe(String(small.body.length));
    expect(headResponses.map(({ headers }) => headers['content-length'] !== undefined)).toEqual([
      false,
      true,
    ]);
  });
});

describe('response headers', () => {
  it('report the cluster ID, the store index, and the Raft index and term', async () => {
    const first = await sendForm(member.url, 'PUT', '/v2/keys/headers', 'value=1');
    const second = await sendForm(member.url, 'PUT', '/v2/keys/headers', 'value=2');

    expect(first.headers['x-etcd-cluster-id']).toBe(member.clusterId);
    expect(first.headers['x-etcd-index']).toBe(String(parseV2Response(first).node?.modifiedIndex));
    expect(Number(second.headers['x-etcd-index'])).toBe(Number(first.headers['x-etcd-index']) + 1);
    expect(Number(second.headers['x-raft-index'])).toBeGreaterThan(
      Number(first.headers['x-raft-index']),
    );
    expect(Number(second.headers['x-raft-term'])).toBeGreaterThanOrEqual(2);
  });

  it('of an error include X-Etcd-Index but no Raft index or term', async () => {
    const response = await get(member.url, '/v2/keys/missing');

    expect(response.headers['x-etcd-index']).toBe(String(parseV2Response(response).index));
    expect(response.headers['x-raft-index']).toBeUndefined();
    expect(response.headers['x-raft-term']).toBeUndefined();
  });
});

describe('in-order keys', () => {
  it('get unique, increasing names, even from concurrent POSTs', async () => {
    const posts = Array.from({ length: 20 }, (_unused, i) =>
      sendForm(member.url, 'POST', '/v2/keys/queue', `value=${i}`),
    );

    const created = (await Promise.all(posts)).map((response) => parseV2Response(response).node!);
    const list =
      parseV2Response(await get(member.url, '/v2/keys/queue?sorted=true')).node?.nodes ?? [];

    expect(created.every((node) => /^\/queue\/\d{20}$/.test(node.key ?? ''))).toBe(true);
    expect(new Set(created.map((node) => node.key)).size).toBe(20);
    expect(list.map((node) => node.createdIndex)).toEqual(
      created.map((node) => node.createdIndex).sort((a, b) => a! - b!),
    );
  });
});

describe('a TTL', () => {
  it('removes the key when it expires', async () => {
    const put = await sendForm(member.url, 'PUT', '/v2/keys/short?ttl=1', 'value=1');
    const notFound = await poll(
      async () => {
        const response = await get(member.url, '/v2/keys/short');
        return response.status === 404 ? response : undefined;
      },
      { what: 'the key to expire', timeoutMs: 15_000, clock: systemClock },
    );

    const { ttl, expiration = '' } = parseV2Response(put).node!;
    expect(ttl).toBe(1);
    expect(expiration).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d*[1-9])?Z$/);
    expect(parseV2Response(notFound).errorCode).toBe(100);
    expect(parseV2Response(notFound).index).toBeGreaterThan(
      parseV2Response(put).node!.modifiedIndex!,
    );
  });

  it('is rejected only if it overflows 64-bit nanoseconds', async () => {
    const longest = '/v2/keys/longest?ttl=9223372036';
    const overflowing = '/v2/keys/overflow?ttl=9223372037';

    const accepted = await sendForm(member.url, 'PUT', longest, 'value=1');
    const rejected = await sendForm(member.url, 'PUT', overflowing, 'value=1');

    expect(accepted.status).toBe(201);
    expect(parseV2Response(accepted).node?.expiration).toMatch(/^23\d\d-/);
    expect([rejected.status, parseV2Response(rejected).errorCode]).toEqual([400, 202]);
  });
});

describe('concurrent compareAndSwap requests', () => {
  it('have exactly one winner, and the others get error 101', async () => {
    const base = await sendForm(member.url, 'PUT', '/v2/keys/race', 'value=0');
    const index = parseV2Response(base).node!.modifiedIndex!;
    const swaps = Array.from({ length: 10 }, (_unused, i) =>
      sendForm(member.url, 'PUT', `/v2/keys/race?prevIndex=${index}`, `value=${i + 1}`),
    );

    const responses = await Promise.all(swaps);

    expect(responses.filter((response) => response.status === 200)).toHaveLength(1);
    const conflicts = responses.filter((response) => response.status === 412).map(parseV2Response);
    expect(conflicts.map((body) => body.errorCode)).toEqual(Array(9).fill(101));
  });
});

describe('DELETE', () => {
  it('ignores conditions in the request body', async () => {
    await sendForm(member.url, 'PUT', '/v2/keys/unguarded', 'value=1');

    const response = await sendRawRequest(member.url, {
      method: 'DELETE',
      path: '/v2/keys/unguarded',
      headers: { 'Content-Type': formType },
      body: 'prevValue=other',
    });

    expect(response.status).toBe(200);
    expect(parseV2Response(response).prevNode?.value).toBe('1');
  });
});
