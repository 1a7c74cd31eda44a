// The standard gRPC health service, compared with a real etcd if one is installed.
import { Client, credentials } from '@grpc/grpc-js';
import type { ServiceError } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { sharedMember } from '../../support/member.js';
import { hasEtcd, startEtcd } from '../../support/programs.js';

const member = sharedMember(['--enable-v3']);
const service = '/grpc.health.v1.Health';
const identity = (bytes: Buffer): Buffer => bytes;
/** Encodes a HealthCheckRequest. */
const checkRequest = (name: string): Buffer =>
  Buffer.from(`\n${String.fromCharCode(name.length)}${name}`);

/** For each of several service names, returns the result of Check and the first message of Watch. */
async function probeHealth(url: string): Promise<readonly string[]> {
  const client = new Client(new URL(url).host, credentials.createInsecure());
  const results: string[] = [];
  for (const request of [Buffer.alloc(0), checkRequest(''), checkRequest('etcd')]) {
    const check = await new Promise<string>((resolve) => {
      const onResponse = (error: ServiceError | null, response?: Buffer): void =>
        resolve(
          error === null ? String(response?.toString('hex')) : `${error.code} ${error.details}`,
        );
      client.makeUnaryRequest(`${service}/Check`, identity, identity, request, onResponse);
    });
    const watch = client.makeServerStreamRequest(`${service}/Watch`, identity, identity, request);
    const first = await new Promise<Buffer>((resolve, reject) => {
      watch.once('data', resolve).on('error', reject);
    });
    watch.cancel();
    results.push(check, first.toString('hex'));
  }
  client.close();
  return results;
}

it('reports the server as serving, and any named service as unknown', async () => {
  const unknownService = '5 unknown service';
  expect(await probeHealth(member.url)).toEqual([
    '0801',
    '0801',
    '0801',
    '0801',
    unknownService,
    '0803',
  ]);
});

it('lists only the server itself in Health/List', async () => {
  const client = new Client(new URL(member.url).host, credentials.createInsecure());
  const list = await new Promise<Buffer | undefined>((resolve, reject) => {
    client.makeUnaryRequest(
      `${service}/List`,
      identity,
      identity,
      Buffer.alloc(0),
      (error, response) => (error === null ? resolve(response) : reject(error)),
    );
  });
  client.close();

  expect(list?.toString('hex')).toBe('0a0412020801');
});

it.runIf(hasEtcd)('responds to health checks like etcd', async () => {
  await using etcd = await startEtcd();

  expect(await probeHealth(member.url)).toEqual(await probeHealth(etcd.url));
});
