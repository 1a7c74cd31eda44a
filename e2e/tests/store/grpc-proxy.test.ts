// Tests gRPC through a worker's proxy, using @grpc/grpc-js as the client.
import { Metadata } from '@grpc/grpc-js';
import { rpcs } from '@corral/v3-protocol';
import { test } from 'corral/vitest';
import { expect } from 'vitest';
import {
  grantLease,
  hasKey,
  runStream,
  createV3Client,
  renewLease,
} from '../../tools/outages/client.js';
import { killMember } from '../../support/helpers.js';

const it = test.extend('spec', { runtime: 'process', workers: 1, failover: 'quick' });

it("a gRPC client of a worker's proxy keeps its lease and can start a new watch after a member dies", async ({
  cluster,
}) => {
  const [url = ''] = (await cluster.resolve('w1')).clientUrls;
  const { signal } = new AbortController();
  const lease = await grantLease(url, 60, 'leased');
  const watchMemberIds: bigint[] = [];
  const watch = (): Promise<string> => {
    const createRequest = rpcs.watch.request.encode({ createRequest: { key: 'watched' } });
    const options = {
      path: rpcs.watch.path,
      firstMessage: createRequest,
      metadata: new Metadata(),
      signal,
    };
    return runStream(url, options, (message) => {
      const { header, events } = rpcs.watch.response.decode(message);
      if (events.length === 0) watchMemberIds.push(header?.memberId ?? 0n);
      return events.length > 0;
    });
  };
  const findWatchMember = (watchIndex: number): Promise<string> =>
    cluster.waitFor.until(
      'the member that serves the watch',
      ({ nodes }) =>
        nodes.find(({ memberId }) => BigInt(`0x${memberId ?? 0}`) === watchMemberIds[watchIndex])
          ?.name,
    );

  const firstWatch = watch();
  const killedMember = await findWatchMember(0);
  await killMember(cluster, killedMember);
  expect(await firstWatch).toBe('connection lost');
  const secondWatch = watch();
  expect(await findWatchMember(1)).not.toBe(killedMember);
  await cluster.waitFor.leader({ not: killedMember });

  const writer = createV3Client(url, 'put', 'watched');
  expect((await writer.send()).result).toBe('ok');
  writer.close();
  expect(await secondWatch).toBe('ok');
  expect(await hasKey(url, 'leased')).toBe(true);
  expect((await renewLease(url, lease, signal)).result).toBe('ok');
});
