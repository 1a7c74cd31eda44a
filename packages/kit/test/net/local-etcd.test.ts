import { describe, expect, it } from 'vitest';
import { redirectEndpoints, toLocalEtcdVariables } from '../../src/net/local-etcd.js';

const own = 'http://127.7.0.1:2379';
const hosts = ['127.7.', 'localhost:2379', 'n1'];
const environment = { CORRAL_DIAL: '7.1', ...toLocalEtcdVariables({ endpoints: [own], hosts }) };

function redirect(urls: readonly string[], variables: Record<string, string> = environment) {
  const warnings: string[] = [];
  return { ...redirectEndpoints(urls, variables, (text) => warnings.push(text)), warnings };
}

describe('redirectEndpoints', () => {
  it.each([
    'http://192.0.2.10:2379',
    'https://etcd.example.com',
    'http://[2001:db8::1]:2379',
    'http://127.0.0.1:12379',
    'http://127.70.0.1:2379',
    'http://127.7.example.com:2379',
    'http://n1:x@example.com:2379',
  ])('replaces %s', (url) => {
    expect(redirect([url])).toMatchObject({ endpoints: [own], ignoresTlsFiles: true });
  });

  it.each([
    'https://127.7.250.2:4001',
    'http://N1:2379',
    'http://127.0.0.1:2379',
    'http://[::1]:2379',
    'http://0.0.0.0:2379',
    'unix://etcd.sock:0',
    'http://<address>:2379',
  ])('leaves %s alone', (url) => {
    expect(redirect([url])).toMatchObject({
      endpoints: [url],
      ignoresTlsFiles: false,
      warnings: [],
    });
  });

  it("dials a node's name at the node, without asking a resolver", () => {
    const addresses = new Map([['etcd1', '127.7.0.2']]);
    const local = toLocalEtcdVariables({ endpoints: [own], hosts: ['etcd1'], addresses });

    const { endpoints, dialMap } = redirect(['http://etcd1:2379'], { ...environment, ...local });

    expect([endpoints, dialMap('etcd1')]).toEqual([['http://etcd1:2379'], '127.7.1.2']);
  });

  it('keeps the local entries of a list, and names the others without their password', () => {
    const urls = ['https://n1:2379', 'http://root:secret@a.test:2379', 'http://b.test:2379'];

    expect(redirect(urls)).toMatchObject({
      endpoints: ['https://n1:2379', own],
      ignoresTlsFiles: false,
      warnings: [
        `the etcd at a.test:2379, b.test:2379 is outside this cluster: using https://n1:2379, ${own} ` +
          'instead. To keep the address, boot the cluster with --outside-etcd keep',
      ],
    });
  });

  it('dials the node for localhost, which a process node shares with its host', () => {
    expect(redirect(['http://localhost:2379']).dialMap('localhost')).toBe('127.7.0.1');
  });

  it('changes nothing without a description of the cluster', () => {
    const { endpoints, dialMap, warnings } = redirect(['http://a.test:2379'], {
      CORRAL_DIAL: '7.1',
    });

    expect([endpoints, dialMap('localhost'), warnings]).toEqual([
      ['http://a.test:2379'],
      'localhost',
      [],
    ]);
  });
});
