// Tests gRPC through a worker's proxy, using @grpc/grpc-js as the client.
import { Metadata } from '@grpc/grpc-js';
import { rpcs } from '@corral/etcd3';
import { expect, it } from 'vitest';
import { grantLease, holdsKey, inStream, openV3, renewLease } from '../../tools/outages/client.js';
import { World } from '../../support/world.js';

it("a client of a worker's proxy loses only its watch when the watch's member dies", async () => {
  await using world = await World.share({ workers: 1 });
  const [url = ''] = (await world.cluster.resolve('w1')).clientUrls;
  const { signal } = new AbortController();
  const lease = await grantLease(url, 60, 'leased');
  const members: bigint[] = [];
  const watch = (): Promise<string> => {
    const first = rpcs.watch.request.encode({ createRequest: { key: 'watched' } });
    const options = { path: rpcs.watch.path, first, metadata: new Metadata(), signal };
    return inStream(url, options, (message) => {
      const { header, events } = rpcs.watch.response.decode(message);
      if (events.length === 0) members.push(header?.memberId ?? 0n);
      return events.length > 0;
    });
  };
  const memberOf = (at: number): Promise<string> =>
    world.until(
      ({ nodes }) =>
        nodes.find(({ memberId }) => BigInt(`0x${memberId ?? 0}`) === members[at])?.name,
      'the member that serves the watch',
    );

  const lost = watch();
  const first = await memberOf(0);
  await world.killStore(first);
  expect(await lost).toBe('connection lost');
  const heard = watch();
  expect(await memberOf(1)).not.toBe(first);
  await world.leader({ not: first });

  const writer = openV3(url, 'put', 'watched');
  expect((await writer.ask()).what).toBe('ok');
  writer.close();
  expect(await heard).toBe('ok');
  expect(await holdsKey(url, 'leased')).toBe(true);
  expect((await renewLease(url, lease, signal)).what).toBe('ok');
});
