// Runs the etcd binary as a process. The first group of tests shares one server, which is
// configured by a file.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { spawnEtcd2 } from '../support/etcd2.js';
import type { Etcd2 } from '../support/etcd2.js';
import { sendRawRequest, get } from '../support/api/exchange.js';
import { temporaryDirectory } from '../support/member.js';
import { createTestDir } from '../support/test-dir.js';
import { V3Client } from '../support/api/v3-client.js';

const program = join(import.meta.dirname, '../../bin/etcd.js');
const spawnEtcd = (...args: readonly string[]): Etcd2 => spawnEtcd2(args, {}, program);

describe('etcd with a configuration file', () => {
  let directory: Awaited<ReturnType<typeof temporaryDirectory>>;
  let server: Etcd2;
  let url: string;
  let metricsUrl: string;

  beforeAll(async () => {
    directory = await temporaryDirectory();
    const [clientPort = 0, peerPort = 0, metricsPort = 0] = await freePorts(3);
    url = `http://127.0.0.1:${clientPort}`;
    metricsUrl = `http://127.0.0.1:${metricsPort}`;
    const file = join(directory.path, 'etcd.yml');
    const settings = [
      'name: one',
      `data-dir: ${join(directory.path, 'data')}`,
      `listen-client-urls: ${url}`,
      `advertise-client-urls: ${url}`,
      `listen-peer-urls: http://127.0.0.1:${peerPort}`,
      `initial-advertise-peer-urls: http://127.0.0.1:${peerPort}`,
      `listen-metrics-urls: ${metricsUrl}`,
      'metrics: extensive',
      'max-txn-ops: 1',
      'max-request-bytes: 1000',
    ];
    writeFileSync(file, `${settings.join('\n')}\n`);
    server = spawnEtcd('--config-file', file);
    await server.waitForLog('enabled capabilities for version 3.6');
  });

  afterAll(async () => {
    await server[Symbol.asyncDispose]();
    await directory[Symbol.asyncDispose]();
  });

  it('reports version 3.6 and does not serve the v2 API', async () => {
    expect((await get(url, '/version')).body).toBe(
      '{"etcdserver":"3.6.14","etcdcluster":"3.6.0","storage":"3.6.0"}',
    );
    expect(await get(url, '/v2/keys')).toMatchObject({ status: 404, body: '404 page not found\n' });
    expect(await get(url, '/v2/members')).toMatchObject({ status: 404 });
  });

  it('enforces the v3 limits from the file', async () => {
    using client = new V3Client(url);
    const put = { requestPut: { key: 'a', value: '1' } };

    await client.call('put', { key: 'a', value: '1' });

    await expect(client.call('txn', { success: [put, put] })).rejects.toThrow(
      'etcdserver: too many operations in txn request',
    );
    await expect(client.call('put', { key: 'a', value: 'x'.repeat(1000) })).rejects.toThrow(
      'etcdserver: request is too large',
    );
  });

  it('serves only health checks and metrics on the metrics URL', async () => {
    using client = new V3Client(url);
    await client.call('leaseRevoke', { id: 5n }).catch(() => undefined);

    const checks = ['data_corruption', 'serializable_read', 'linearizable_read', 'non_learner'];
    const verboseChecks = checks.map((name) => `[+]${name} ok\n`).join('');
    expect((await get(url, '/health')).body).toBe('{"health":"true","reason":""}');
    expect((await get(metricsUrl, '/health?serializable=true')).status).toBe(200);
    const livez = await get(metricsUrl, '/livez');
    expect([livez.body, livez.headers['x-content-type-options']]).toEqual(['ok\n', 'nosniff']);
    const headResponse = await sendRawRequest(metricsUrl, { method: 'HEAD', path: '/livez' });
    expect([headResponse.status, headResponse.headers['allow']]).toEqual([405, 'GET']);
    expect((await get(metricsUrl, '/readyz?verbose')).body).toBe(`${verboseChecks}ok\n`);
    expect((await get(metricsUrl, '/readyz/none')).status).toBe(404);
    expect((await get(metricsUrl, '/version')).status).toBe(404);
    const lines = (await get(metricsUrl, '/metrics')).body.split('\n');
    const revokeLabels =
      'grpc_method="LeaseRevoke",grpc_service="etcdserverpb.Lease",grpc_type="unary"';
    expect(lines).toContain(`grpc_server_handled_total{grpc_code="NotFound",${revokeLabels}} 1`);
    expect(lines).toContain('etcd_server_quota_backend_bytes 2147483648');
    const exportedNames = lines.flatMap((line) => /^# TYPE (\S+)/.exec(line)?.[1] ?? []);
    const expectedNames = ['metric-names', 'metric-names-v3'].flatMap((name) =>
      readFileSync(join(import.meta.dirname, `../${name}.txt`), 'utf8').match(/^\w+$/gm),
    );
    expect(exportedNames.sort()).toEqual(expectedNames.sort());
  });
});

describe('etcd startup errors', () => {
  const yaml = '# A comment\nname: one\nbcrypt-cost: 99\n';
  it.each([
    ['UTF-16LE', Buffer.from(`\uFEFF${yaml}`, 'utf16le')],
    ['UTF-16BE', Buffer.from(`\uFEFF${yaml}`, 'utf16le').swap16()],
    ['CR line endings', Buffer.from(yaml.replaceAll('\n', '\r'))],
  ])(
    'reads a configuration file with %s, and reports its invalid setting',
    async (_scenario, bytes) => {
      const file = join(createTestDir(), 'etcd.yml');
      writeFileSync(file, bytes);
      await using server = spawnEtcd('--config-file', file);

      expect(await server.waitForExit()).toBe(1);
      expect(server.stderr()).toContain('-bcrypt-cost=99 is invalid');
    },
  );

  it.each([
    [
      ['gateway', 'start'],
      2,
      'etcd gateway is not supported: give clients the URLs of all members',
    ],
    [['--config-file=/none'], 1, 'cannot read the configuration file /none: ENOENT'],
    [['--config-file=/dev/zero'], 1, 'file /dev/zero: larger than the limit of 1 MiB'],
    [['--log-outputs=/none/log'], 1, 'cannot open the log file in -log-outputs: ENOENT'],
    [['--client-crl-file=/c'], 1, '-client-crl-file=/c is not supported: '],
  ])('exits with an explanation for %j', async (args, code, message) => {
    await using server = spawnEtcd(...args);

    expect(await server.waitForExit()).toBe(code);
    expect(server.stderr()).toContain(message);
  });
});
