// The standard gRPC health service, compared with a real etcd if one is installed.
import { Client, credentials } from '@grpc/grpc-js';
import type { ServiceError } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { sharedMember } from '../../support/member.js';
import { etcdFound, startEtcd } from '../../support/programs.js';

const member = sharedMember(['--enable-v3']);
const service = '/grpc.health.v1.Health';
const asIs = (bytes: Buffer): Buffer => bytes;
/** Encodes a HealthCheckRequest. */
const named = (name: string): Buffer => Buffer.from(`\n${String.fromCharCode(name.length)}${name}`);

/** For each of several service names, returns the result of Check and the first message of Watch. */
async function told(url: string): Promise<readonly string[]> {
  const client = new Client(new URL(url).host, credentials.createInsecure());
  const answers: string[] = [];
  for (const request of [Buffer.alloc(0), named(''), named('etcd')]) {
    const check = await new Promise<string>((resolve) => {
      const onAnswer = (error: ServiceError | null, answer?: Buffer): void =>
        resolve(
          error === null ? String(answer?.toString('hex')) : `${error.code} ${error.details}`,
        );
      client.makeUnaryRequest(`${service}/Check`, asIs, asIs, request, onAnswer);
    });
    const watch = client.makeServerStreamRequest(`${service}/Watch`, asIs, asIs, request);
    const first = await new Promise<Buffer>((resolve, reject) => {
      watch.once('data', resolve).on('error', reject);
    });
    watch.cancel();
    answers.push(check, first.toString('hex'));
  }
  client.close();
  return answers;
}

it('reports the health of the whole server, and knows no other service', async () => {
  const unknown = '5 unknown service';
  expect(await told(member.url)).toEqual(['0801', '0801', '0801', '0801', unknown, '0803']);
});

it('lists only the server itself', async () => {
  const client = new Client(new URL(member.url).host, credentials.createInsecure());
  const list = await new Promise<Buffer | undefined>((resolve, reject) => {
    client.makeUnaryRequest(`${service}/List`, asIs, asIs, Buffer.alloc(0), (error, answer) =>
      error === null ? resolve(answer) : reject(error),
    );
  });
  client.close();

  expect(list?.toString('hex')).toBe('0a0412020801');
});

it.runIf(etcdFound)('responds to health checks like etcd', async () => {
  await using etcd = await startEtcd();

  expect(await told(member.url)).toEqual(await told(etcd.url));
});
