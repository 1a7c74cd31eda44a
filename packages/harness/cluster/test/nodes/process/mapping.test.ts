import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { mapLocalHosts } from '../../../src/model/store-settings/store-urls.js';
import {
  mapEnvironment,
  resolveExecutable,
} from '../../../src/nodes/process/environment/mapping.js';
import { createTempDir } from '../../support/temp-dir.js';

const node = { address: '127.9.0.1', root: '/state/n1/root' };

describe('mapping node settings to the host', () => {
  it.each([
    ['http://0.0.0.0:2379', 'http://127.9.0.1:2379'],
    ['http://0.0.0.0:2379,http://0.0.0.0:4001', 'http://127.9.0.1:2379,http://127.9.0.1:4001'],
    ['http://localhost:2379', 'http://127.9.0.1:2379'],
    ['http://127.0.0.1:2379', 'http://127.9.0.1:2379'],
    ['http://[::]:2379', 'http://127.9.0.1:2379'],
    ['http://127.0.0.10:2379', 'http://127.0.0.10:2379'],
    ['http://localhost.example:1', 'http://localhost.example:1'],
  ])('maps %s to %s', (value, mapped) => {
    expect(mapLocalHosts(value, node.address)).toBe(mapped);
  });

  it('maps only the URLs and absolute paths of etcd settings', () => {
    const mapped = mapEnvironment(
      {
        ETCD_DATA_DIR: '/var/lib/etcd2',
        ETCD_CERT_FILE: '/etc/ssl/etcd.pem',
        ETCD_WAL_DIR: 'relative',
        ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379',
        SSL_CERT_FILE: '/host/ca.pem',
        OTHER: 'http://0.0.0.0:1/var/lib',
      },
      node,
    );

    expect(mapped).toEqual({
      ETCD_DATA_DIR: '/state/n1/root/var/lib/etcd2',
      ETCD_CERT_FILE: '/state/n1/root/etc/ssl/etcd.pem',
      ETCD_WAL_DIR: 'relative',
      ETCD_LISTEN_CLIENT_URLS: 'http://127.9.0.1:2379',
      SSL_CERT_FILE: '/host/ca.pem',
      OTHER: 'http://0.0.0.0:1/var/lib',
    });
  });
});

describe('a member with a client proxy', () => {
  const nodeWithProxy = { ...node, proxyAddress: '127.9.250.1' };
  const advertisedUrls = (environment: Record<string, string>): unknown =>
    mapEnvironment(environment, nodeWithProxy)['ETCD_ADVERTISE_CLIENT_URLS'];
  const listenSettings = { ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379,http://0.0.0.0:4001' };

  it('advertises the proxy and keeps listening on the node address', () => {
    const mapped = mapEnvironment(
      { ...listenSettings, ETCD_ADVERTISE_CLIENT_URLS: 'http://127.9.0.1:2379' },
      nodeWithProxy,
    );

    expect(mapped).toEqual({
      ETCD_LISTEN_CLIENT_URLS: 'http://127.9.0.1:2379,http://127.9.0.1:4001',
      ETCD_ADVERTISE_CLIENT_URLS: 'http://127.9.250.1:2379',
    });
  });

  it('advertises the proxy by default only if discovery is used', () => {
    const proxyUrls = 'http://127.9.250.1:2379,http://127.9.250.1:4001';

    expect(advertisedUrls({ ...listenSettings, ETCD_DISCOVERY: 'http://127.0.0.1:1/token' })).toBe(
      proxyUrls,
    );
    expect(advertisedUrls(listenSettings)).toBeUndefined();
  });

  it('leaves https URLs and other addresses unchanged', () => {
    const urls = 'https://127.9.0.1:2379,http://10.0.0.1:2379';

    expect(advertisedUrls({ ETCD_ADVERTISE_CLIENT_URLS: urls })).toBe(urls);
  });
});

describe('a path in the node environment', () => {
  it('cannot escape the node root through `..` or symlinks', () => {
    const root = createTempDir();
    symlinkSync('/', join(root, 'link'));
    symlinkSync('../../../../..', join(root, 'up'));
    const mapDataDir = (value: string): unknown =>
      mapEnvironment({ ETCD_DATA_DIR: value }, { ...node, root })['ETCD_DATA_DIR'];

    expect(mapDataDir('/../../data')).toBe(join(root, 'data'));
    expect(mapDataDir('/link/data')).toBe(join(root, 'data'));
    expect(mapDataDir('/up/data')).toBe(join(root, 'data'));
    expect(mapDataDir('../../data')).toBe(join(root, 'data'));
    expect(mapDataDir('data')).toBe('data');
  });
});

describe('resolveExecutable', () => {
  it("looks in the node first, then in Corral's programs, then on the host", () => {
    const root = createTempDir();
    mkdirSync(join(root, 'opt/bin'), { recursive: true });
    writeFileSync(join(root, 'opt/bin/tool'), '');
    const programs = { etcd2: '/repo/etcd2.js' };
    const find = (path: string): unknown => resolveExecutable(path, root, programs, '/bin/node');

    expect(find('/opt/bin/tool')).toEqual({ file: join(root, 'opt/bin/tool'), words: [] });
    expect(find('/usr/bin/etcd2')).toEqual({ file: '/bin/node', words: ['/repo/etcd2.js'] });
    expect(find('/bin/sh')).toEqual({ file: '/bin/sh', words: [] });
    expect(find('/nowhere/at/all')).toBeUndefined();
  });

  it('uses development code only for the Corral program of the same name', () => {
    const nodeDir = createTempDir();
    const [root, devDir] = [join(nodeDir, 'root'), join(nodeDir, 'dev')];
    mkdirSync(devDir, { recursive: true });
    writeFileSync(join(devDir, 'etcd2.mjs'), '');
    writeFileSync(join(devDir, 'sh.mjs'), '');
    const programs = { etcd2: '/repo/etcd2.js', etcdctl: '/repo/etcdctl.js' };
    const find = (path: string): unknown => resolveExecutable(path, root, programs, '/bin/node');

    expect(find('/usr/bin/etcd2')).toEqual({
      file: '/bin/node',
      words: ['--enable-source-maps', join(devDir, 'etcd2.mjs')],
    });
    expect(find('/usr/bin/etcdctl')).toEqual({ file: '/bin/node', words: ['/repo/etcdctl.js'] });
    expect(find('/bin/sh')).toEqual({ file: '/bin/sh', words: [] });
  });
});
