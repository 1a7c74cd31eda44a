// Tests the names of API server requests, and the parsing of watch events.
import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { eventsIn } from '../../src/kubernetes/names/events.js';
import { phraseOf, readRequest, sortOf } from '../../src/kubernetes/names/requests.js';

const apps = '/apis/apps/v1/namespaces';

describe('parseRequest', () => {
  it.each([
    ['POST /api/v1/namespaces/default/configmaps?fieldManager=a', 'create configmap in default'],
    [`PUT ${apps}/default/deployments/web/status`, 'update status of deployment web'],
    [`PATCH ${apps}/shop/deployments/web`, 'patch deployment web in shop'],
    ['GET /api/v1/pods?limit=500', 'list pods'],
    ['GET /api/v1/namespaces/shop/pods?watch=true', 'watch pods in shop'],
    ['GET /api/v1/watch/namespaces/shop/pods/a', 'watch pod a in shop'],
    ['GET /api/v1/pods?watch=1&fieldSelector=metadata.name%3Da', 'watch pod a'],
    ['DELETE /api/v1/namespaces/shop/secrets', 'delete all secrets in shop'],
    ['DELETE /api/v1/namespaces/shop', 'delete namespace shop'],
    ['PUT /api/v1/namespaces/shop/finalize', 'update finalize of namespace shop'],
    ['POST /api/v1/namespaces/default/pods/a/eviction', 'create eviction of pod a'],
    ['GET /apis/networking.k8s.io/v1/namespaces/default/ingresses/a', 'get ingress a'],
    ['POST /apis/networking.k8s.io/v1/namespaces/a/networkpolicies', 'create networkpolicy in a'],
    ['POST /apis/example.com/v1/caches', 'create cache'],
    ['POST /apis/example.com/v1/databases', 'create database'],
    ['GET /api/v1/namespaces/default/endpoints/a', 'get endpoints a'],
  ])('names %s as "%s"', (line, name) => {
    const [method = '', target = ''] = line.split(' ');

    expect(phraseOf(readRequest(method, target)!).parts.join('')).toBe(name);
  });

  it.each([
    '/api',
    '/api/v1',
    '/apis/apps/v1',
    '/apis/apps/v1/',
    '/healthz',
    '/openapi/v3/apis/apps/v1',
  ])('ignores %s, which is not about objects', (target) =>
    expect(readRequest('GET', target)).toBeUndefined(),
  );

  it('returns the object path for a subresource, and treats a dry run as a read', () => {
    const asked = readRequest('PUT', `${apps}/shop/deployments/web/scale?dryRun=All`)!;

    expect([asked.path, sortOf(asked)]).toEqual([`${apps}/shop/deployments/web`, 'read']);
  });
});

describe('readWatchEvents', () => {
  const field = (number: number, ...parts: readonly (string | Buffer)[]): Buffer => {
    const bytes = Buffer.concat(parts.map((part) => Buffer.from(part)));
    const { length } = bytes;
    const size = length < 128 ? [length] : [(length & 127) | 128, length >> 7];
    return Buffer.concat([Buffer.from([(number << 3) | 2, ...size]), bytes]);
  };
  const inProtobuf = (name: string): Buffer => {
    const generation = Buffer.from([7 << 3, 200, 1]);
    const metadata = field(1, field(1, name), generation, field(3, 'shop'), field(6, '12'));
    const object = field(
      1,
      'k8s\0',
      field(1, field(1, 'v1')),
      field(2, metadata, field(2, 'x'.repeat(200))),
    );
    const event = Buffer.concat([field(1, 'ADDED'), field(2, object)]);
    return Buffer.concat([Buffer.from([0, 0, event.length >> 8, event.length & 255]), event]);
  };
  const inJson = (name: string): Buffer => {
    const object = { metadata: { name, namespace: 'shop', resourceVersion: '12' } };
    return Buffer.from(`${JSON.stringify({ type: 'ADDED', object })}\n`);
  };
  const read = async (chunks: readonly Buffer[], type: string): Promise<object[]> => {
    const events = [];
    for await (const event of eventsIn(Readable.from(chunks), type)) events.push(event);
    return events;
  };

  it.each([
    ['application/json', inJson],
    ['application/vnd.kubernetes.protobuf;stream=watch', inProtobuf],
  ])('parses %s events regardless of chunk boundaries', async (type, encode) => {
    const whole = Buffer.concat([encode('a'), encode('ü')]);
    const expected = ['a', 'ü'].map((name) => {
      return { type: 'ADDED', name, namespace: 'shop', resourceVersion: '12', bytes: encode(name) };
    });

    expect(await read([whole], type)).toEqual(expected);
    expect(
      await read(
        Array.from(whole, (byte) => Buffer.from([byte])),
        type,
      ),
    ).toEqual(expected);
  });

  it.each(['application/json', 'application/cbor-seq'])(
    'passes on data that cannot be parsed as %s',
    async (type) => {
      const bytes = Buffer.from('?\n');

      expect(await read([bytes], type)).toEqual([{ bytes, type: '' }]);
    },
  );
});
