// Tests the -limit-* flags. Most tests send the same oversized request to a member with the limit
// and to one without it.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  sendRawRequest,
  sendForm,
  get,
  openRawRequest,
  parseV2Response,
} from '../../../support/api/exchange.js';
import type { RawRequest } from '../../../support/api/exchange.js';
import { startSingleMember } from '../../../support/member.js';
import type { TestMember } from '../../../support/member.js';

const limits = {
  'head-bytes': 8_192,
  'url-bytes': 2_048,
  headers: 32,
  'form-bytes': 4_096,
  'value-bytes': 1_000,
  'key-bytes': 1_024,
  'key-depth': 64,
  nodes: 10,
  watches: 1,
};
let limited: TestMember;
let unlimited: TestMember;

beforeAll(async () => {
  const args = Object.entries(limits).map(([name, value]) => `-limit-${name}=${value}`);
  [limited, unlimited] = await Promise.all([startSingleMember(args), startSingleMember()]);
  for (const { url } of [limited, unlimited]) {
    for (let i = 0; i < 11; i += 1) await sendForm(url, 'PUT', `/v2/keys/many/${i}`, 'value=x');
  }
});
afterAll(async () => {
  await limited[Symbol.asyncDispose]();
  await unlimited[Symbol.asyncDispose]();
});

const put = (path: string, body = 'value=1'): RawRequest => ({
  method: 'PUT',
  path: `/v2/keys${path}`,
  headers: { 'Content-Type': 'application/x-www-form-urlencoded' },
  body,
});
const manyHeaders = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`X-${i}`, 'x']));

describe('a request over a limit', () => {
  it.each<[string, RawRequest, number, string]>([
    [
      'url-bytes',
      { method: 'GET', path: `/v2/keys?x=${'x'.repeat(2_048)}` },
      414,
      'the URL is longer than 2048 bytes',
    ],
    [
      'headers',
      { method: 'GET', path: '/v2/keys/many', headers: manyHeaders },
      431,
      'there are more than 32 headers',
    ],
    ['form-bytes', put('/a', `value=${'x'.repeat(4_096)}`), 413, 'http: POST too large'],
    [
      'value-bytes',
      put('/a', `value=${'x'.repeat(1_001)}`),
      413,
      'the value is larger than 1000 bytes',
    ],
    ['key-bytes', put(`/${'k'.repeat(1_024)}`), 414, 'the key is longer than 1024 bytes'],
    ['key-depth', put('/k'.repeat(65)), 414, 'the key has more than 64 segments'],
    [
      'nodes',
      { method: 'GET', path: '/v2/keys/many' },
      413,
      'the listing has more than 10 nodes; request a smaller directory',
    ],
  ])(
    'is rejected under -limit-%s, and accepted without it',
    async (_name, request, status, cause) => {
      const rejected = await sendRawRequest(limited.url, request);
      const accepted = await sendRawRequest(unlimited.url, request);

      expect([rejected.status, parseV2Response(rejected).cause]).toEqual([status, cause]);
      expect([200, 201]).toContain(accepted.status);
    },
  );

  it('is rejected with status 431 under -limit-head-bytes', async () => {
    const request = { method: 'GET', path: '/v2/keys', headers: { X: 'x'.repeat(9_000) } };

    expect((await sendRawRequest(limited.url, request)).status).toBe(431);
    expect((await sendRawRequest(unlimited.url, request)).status).toBe(200);
  });

  it('is rejected with 503 under -limit-watches until another watch ends', async () => {
    const path = '/v2/keys/watched?wait=true';
    const first = await openRawRequest(limited.url, { method: 'GET', path });

    const rejected = await get(limited.url, path);
    first.destroy();
    await sendForm(limited.url, 'PUT', '/v2/keys/watched', 'value=1');

    expect([rejected.status, parseV2Response(rejected).cause]).toEqual([
      503,
      'etcdserver: too many requests',
    ]);
    expect((await get(limited.url, `${path}&waitIndex=1`)).status).toBe(200);
  });

  it('gets a simple {"message"} error body on paths outside /v2/keys', async () => {
    const response = await get(limited.url, `/version?x=${'x'.repeat(2_048)}`);

    expect([response.status, response.body]).toEqual([
      414,
      '{"message":"the URL is longer than 2048 bytes"}',
    ]);
  });
});

describe('a key with thousands of segments', () => {
  it('is listed completely', async () => {
    await sendRawRequest(unlimited.url, put(`/deep${'/a'.repeat(3_000)}`));

    const { status, body } = await get(unlimited.url, '/v2/keys/deep?recursive=true');

    expect(status).toBe(200);
    expect(body.match(/"key":/g)).toHaveLength(3_001);
  });

  it('is streamed when listed recursively, without blocking the member', async () => {
    await sendRawRequest(unlimited.url, put(`/deeper${'/a'.repeat(30_000)}`));

    const hugeListing = await openRawRequest(unlimited.url, {
      method: 'GET',
      path: '/v2/keys/deeper?recursive=true',
    });
    let bytes = 0;
    for await (const chunk of hugeListing) {
      bytes += (chunk as Buffer).length;
      if (bytes > 10_000_000) break;
    }

    expect([hugeListing.statusCode, hugeListing.headers['transfer-encoding']]).toEqual([
      200,
      'chunked',
    ]);
    expect((await get(unlimited.url, '/v2/keys/deeper')).status).toBe(200);
  });
});
