// Tests the requests that the keys API client sends, and how it parses the responses.
import { describe, expect, it } from 'vitest';
import type { EtcdClient } from '../src/etcd-client.js';
import { keyPath } from '../src/keys.js';
import { createClient } from './support/clients.js';
import { fakeMember, sendJson, setResponse } from './support/fakes.js';
import type { RecordedRequest } from './support/fakes.js';

async function captureRequest(
  call: (etcd: EtcdClient) => Promise<unknown>,
): Promise<RecordedRequest | undefined> {
  const member = await fakeMember((response) => sendJson(response, 200, setResponse));
  await call(createClient([member.url]));
  return member.requests[0];
}

describe('key requests', () => {
  it.each<[string, (etcd: EtcdClient) => Promise<unknown>, RecordedRequest]>([
    [
      'get',
      (etcd) => etcd.keys.get('/a', { recursive: true, sorted: true, quorum: true }),
      { method: 'GET', path: '/v2/keys/a?quorum=true&recursive=true&sorted=true', body: '' },
    ],
    [
      'get without options',
      (etcd) => etcd.keys.get('a', { quorum: false }),
      { method: 'GET', path: '/v2/keys/a', body: '' },
    ],
    [
      'set',
      (etcd) => etcd.keys.set('/a', 'x & y=z+ä%', { ttl: 5 }),
      { method: 'PUT', path: '/v2/keys/a', body: 'ttl=5&value=x%20%26%20y%3Dz%2B%C3%A4%25' },
    ],
    [
      'create',
      (etcd) => etcd.keys.set('/a', '', { prevExist: false }),
      { method: 'PUT', path: '/v2/keys/a?prevExist=false', body: 'value=' },
    ],
    [
      'compare and swap',
      (etcd) => etcd.keys.set('/a', '2', { prevValue: '1', prevIndex: 7 }),
      { method: 'PUT', path: '/v2/keys/a?prevIndex=7&prevValue=1', body: 'value=2' },
    ],
    [
      'refresh',
      (etcd) => etcd.keys.set('/a', undefined, { ttl: 9, refresh: true, prevExist: true }),
      { method: 'PUT', path: '/v2/keys/a?prevExist=true&refresh=true', body: 'ttl=9' },
    ],
    [
      'mkdir',
      (etcd) => etcd.keys.set('/a', undefined, { dir: true }),
      { method: 'PUT', path: '/v2/keys/a?dir=true', body: '' },
    ],
    [
      'create in order',
      (etcd) => etcd.keys.createInOrder('/q', 'v', { ttl: 3 }),
      { method: 'POST', path: '/v2/keys/q', body: 'ttl=3&value=v' },
    ],
    [
      'delete',
      (etcd) => etcd.keys.delete('/a', { dir: true, recursive: true, prevIndex: 3 }),
      { method: 'DELETE', path: '/v2/keys/a?dir=true&prevIndex=3&recursive=true', body: '' },
    ],
  ])('encodes %s as etcd expects', async (_label, call, request) => {
    expect(await captureRequest(call)).toEqual(request);
  });

  it('percent-encodes each key segment, so that no character is read as URL syntax', () => {
    expect(keyPath('/a b/?x=1#y/100%/ä//c/')).toBe('/v2/keys/a%20b/%3Fx%3D1%23y/100%25/%C3%A4/c');
    expect([keyPath('/'), keyPath('')]).toEqual(['/v2/keys', '/v2/keys']);
  });
});

describe('key responses', () => {
  it('include the node, the previous node, the indexes and the endpoint', async () => {
    const member = await fakeMember((response) => {
      response.writeHead(201, { 'X-Etcd-Index': 12, 'X-Raft-Index': 30, 'X-Raft-Term': 4 });
      const node = { key: '/a', value: '', expiration: '2026-01-01T00:00:00Z', ttl: 5 };
      const prevNode = { key: '/a', dir: true, createdIndex: 1, modifiedIndex: 2 };
      response.end(JSON.stringify({ action: 'set', node, prevNode }));
    });

    const result = await createClient([member.url]).keys.set('/a', '');

    const common = { nodes: [], dir: false, expiration: undefined, ttl: undefined };
    expect(result).toEqual({
      action: 'set',
      created: true,
      etcdIndex: 12,
      raftIndex: 30,
      raftTerm: 4,
      endpoint: member.url,
      node: {
        ...common,
        key: '/a',
        value: '',
        expiration: '2026-01-01T00:00:00Z',
        ttl: 5,
        createdIndex: 0,
        modifiedIndex: 0,
      },
      prevNode: {
        ...common,
        key: '/a',
        value: undefined,
        dir: true,
        createdIndex: 1,
        modifiedIndex: 2,
      },
    });
  });

  it('include the nested nodes of a listing, whose root has an empty key', async () => {
    const member = await fakeMember((response) => {
      const nodes = [{ key: '/d', dir: true, nodes: [{ key: '/d/a', value: '1' }] }];
      sendJson(response, 200, { action: 'get', node: { dir: true, nodes } });
    });

    const { node } = await createClient([member.url]).keys.get('/', { recursive: true });

    expect([node.key, node.nodes[0]?.key, node.nodes[0]?.nodes[0]?.value]).toEqual(['', '/d', '1']);
  });
});
