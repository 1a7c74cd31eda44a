import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { readWatchEvents } from '../../src/kubernetes/requests/watch-events.js';
import {
  labelRequest,
  parseRequest,
  getRequestType,
} from '../../src/kubernetes/requests/api-request.js';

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

    expect(labelRequest(parseRequest(method, target)!).parts.join('')).toBe(name);
  });

  it.each([
    '/api',
    '/api/v1',
    '/apis/apps/v1',
    '/apis/apps/v1/',
    '/healthz',
    '/openapi/v3/apis/apps/v1',
  ])('ignores the path %s, which names no Kubernetes resource', (target) =>
    expect(parseRequest('GET', target)).toBeUndefined(),
  );

  it('parses a dry-run update of a subresource as a read of the object', () => {
    const apiRequest = parseRequest('PUT', `${apps}/shop/deployments/web/scale?dryRun=All`)!;

    expect([apiRequest.path, getRequestType(apiRequest)]).toEqual([
      `${apps}/shop/deployments/web`,
      'read',
    ]);
  });
});

describe('readWatchEvents', () => {
  const encodeField = (number: number, ...parts: readonly (string | Buffer)[]): Buffer => {
    const bytes = Buffer.concat(parts.map((part) => Buffer.from(part)));
    const { length } = bytes;
    const size = length < 128 ? [length] : [(length & 127) | 128, length >> 7];
    return Buffer.concat([Buffer.from([(number << 3) | 2, ...size]), bytes]);
  };
  const encodeProtobuf = (name: string): Buffer => {
    const generation = Buffer.from([7 << 3, 200, 1]);
    const metadata = encodeField(
      1,
      encodeField(1, name),
      generation,
      encodeField(3, 'shop'),
      encodeField(6, '12'),
    );
    const object = encodeField(
      1,
      'k8s\0',
      encodeField(1, encodeField(1, 'v1')),
      encodeField(2, metadata, encodeField(2, 'x'.repeat(200))),
    );
    const event = Buffer.concat([encodeField(1, 'ADDED'), encodeField(2, object)]);
    return Buffer.concat([Buffer.from([0, 0, event.length >> 8, event.length & 255]), event]);
  };
  const encodeJson = (name: string): Buffer => {
    const object = { metadata: { name, namespace: 'shop', resourceVersion: '12' } };
    return Buffer.from(`${JSON.stringify({ type: 'ADDED', object })}\n`);
  };
  const readEvents = async (chunks: readonly Buffer[], type: string): Promise<object[]> => {
    const events = [];
    for await (const event of readWatchEvents(Readable.from(chunks), type)) events.push(event);
    return events;
  };

  it.each([
    ['application/json', encodeJson],
    ['application/vnd.kubernetes.protobuf;stream=watch', encodeProtobuf],
  ])('parses %s events regardless of chunk boundaries', async (type, encode) => {
    const body = Buffer.concat([encode('a'), encode('ü')]);
    const expected = ['a', 'ü'].map((name) => {
      return { type: 'ADDED', name, namespace: 'shop', resourceVersion: '12', bytes: encode(name) };
    });

    expect(await readEvents([body], type)).toEqual(expected);
    expect(
      await readEvents(
        Array.from(body, (byte) => Buffer.from([byte])),
        type,
      ),
    ).toEqual(expected);
  });

  it.each(['application/json', 'application/cbor-seq'])(
    'passes on data that cannot be parsed as %s',
    async (type) => {
      const bytes = Buffer.from('?\n');

      expect(await readEvents([bytes], type)).toEqual([{ bytes, type: '' }]);
    },
  );
});
