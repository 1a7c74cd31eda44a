// With `--listen-client-http-urls`, those addresses serve only HTTP, and `--listen-client-urls`
// only gRPC.
import { freePorts } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { etcd } from '../src/config/flags.js';
import { get } from './support/api/exchange.js';
import { singleMemberArgs, startFromArgs, temporaryDirectory } from './support/member.js';
import { V3Client } from './support/api/v3-client.js';

it('serves HTTP and gRPC only on their respective addresses', async () => {
  await using directory = await temporaryDirectory();
  const [port = 0] = await freePorts(1);
  const httpUrl = `http://127.0.0.1:${port}`;
  const args = [...singleMemberArgs(directory.path), `--listen-client-http-urls=${httpUrl}`];
  const member = await startFromArgs(args, undefined, {}, etcd);
  const [grpcUrl = ''] = member.clientUrls;
  using grpc = new V3Client(grpcUrl);
  using grpcOnHttpUrl = new V3Client(httpUrl);

  const put = await grpc.call('put', { key: 'k', value: 'v' });
  const version = await get(httpUrl, '/version');
  const wrongProtocolResults = await Promise.allSettled([
    get(grpcUrl, '/version'),
    grpcOnHttpUrl.call('status', {}),
  ]);
  await member.stop({ graceMs: 0 });

  expect(put.header?.revision).toBe(2);
  expect(version.status).toBe(200);
  expect(wrongProtocolResults.map(({ status }) => status)).toEqual(['rejected', 'rejected']);
});
