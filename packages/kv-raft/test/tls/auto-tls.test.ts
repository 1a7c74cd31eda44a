// Self-signed certificates, which members generate with --auto-tls and --peer-auto-tls.
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { connect } from 'node:tls';
import { once } from 'node:events';
import { join } from 'node:path';
import { RecordingLog, freePorts } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { ensureAutoTlsCertificate } from '@corral/server-kit';
import { etcd } from '../../src/config/flags.js';
import { startFromArgs, temporaryDirectory } from '../support/member.js';

it('reuses its generated certificate until it expires, then renews it', async () => {
  await using directory = await temporaryDirectory();
  const urls = ['https://127.0.0.1:1', 'https://a.example:2', 'https://[fd00::1:2]:3'];
  const getCertificate = (now: number): X509Certificate => {
    const { certFile = '' } = ensureAutoTlsCertificate({
      folder: directory.path,
      urls,
      days: 1,
      now,
    });
    return new X509Certificate(readFileSync(certFile));
  };
  const now = Date.parse('2030-01-01');

  const first = getCertificate(now);
  const reused = getCertificate(now + 3_600_000);
  const renewed = getCertificate(now + 2 * 86_400_000);

  expect(first.subjectAltName).toBe(
    'IP Address:127.0.0.1, DNS:a.example, IP Address:FD00:0:0:0:0:0:1:2',
  );
  expect(reused.serialNumber).toBe(first.serialNumber);
  expect(renewed.serialNumber).not.toBe(first.serialNumber);
});

it('forms a cluster and serves clients using only self-signed certificates', async () => {
  await using directory = await temporaryDirectory();
  const ports = await freePorts(2);
  const members = ports.map((port, i) => ({ name: `n${i}`, peer: `https://127.0.0.1:${port}` }));
  const initialCluster = members.map(({ name, peer }) => `${name}=${peer}`).join(',');
  const runningMembers = await Promise.all(
    members.map(({ name, peer }) => {
      const args = [
        '--name',
        name,
        '--data-dir',
        join(directory.path, name),
        '--initial-cluster',
        initialCluster,
        '--listen-client-urls',
        'https://127.0.0.1:0',
        '--auto-tls',
        '--peer-auto-tls',
        '--advertise-client-urls',
        'https://127.0.0.1:2379',
        '--tls-max-version=TLS1.2',
        '--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256',
        '--listen-peer-urls',
        peer,
        '--initial-advertise-peer-urls',
        peer,
      ];
      return startFromArgs(args, new RecordingLog(), {}, etcd);
    }),
  );

  // A successful /readyz shows that the two members can reach each other, because it needs a quorum.
  const { hostname: host, port } = new URL(runningMembers[0]!.clientUrls[0]!);
  const socket = connect({ host, port: Number(port), rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  const { standardName } = socket.getCipher();
  const readyRequest = request({ path: '/readyz', createConnection: () => socket }).end();
  const [response] = (await once(readyRequest, 'response')) as [IncomingMessage];
  readyRequest.destroy();
  await Promise.all(runningMembers.map((member) => member.stop({ graceMs: 0 })));

  expect(response.statusCode).toBe(200);
  expect(standardName).toBe('TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256');
});
