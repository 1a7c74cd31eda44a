// Tests that the etcd of a node does not bootstrap from addresses outside its cluster.
import { jsonLogger, randomPrng, systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { discoveryOptions, lookUpInitialCluster } from '../src/find-cluster.js';
import { readInitialCluster } from '../src/settings.js';

function createOptions(list: string) {
  const initialCluster = readInitialCluster(list);
  return {
    clock: systemClock,
    prng: randomPrng(),
    logger: jsonLogger({ clock: systemClock, write: () => undefined }),
    dialMap: (host: string) => host,
    trusted: () => [],
    localEtcd: { endpoints: [], hosts: ['127.7.', 'discovery.etcd.io'] },
    config: {
      name: 'self',
      dataDir: 'data',
      initialCluster,
      initialAdvertisePeerUrls: initialCluster.get('self') ?? [],
      discovery: undefined,
      discoveryProxy: undefined,
      discoverySrv: undefined,
      discoverySrvName: undefined,
    },
  };
}

it('rejects an initial cluster with an outside peer', async () => {
  const options = createOptions('a=http://127.7.0.1:2380,b=http://192.0.2.10:2380');

  await expect(lookUpInitialCluster(options)).rejects.toThrow(
    /^initial-cluster names 192\.0\.2\.10:2380, which is outside this cluster.*--outside-etcd keep$/,
  );
});

it("accepts the cluster's nodes, and any address that the member advertises itself", async () => {
  const options = createOptions('a=http://127.7.0.1:2380,self=http://192.0.2.10:2380');

  expect((await lookUpInitialCluster(options)).size).toBe(2);
});

it('rejects an outside discovery service', () => {
  const options = createOptions('');

  expect(() => discoveryOptions(options, 'https://disco.test/t')).toThrow(
    'discovery names disco.test',
  );
  expect(() => discoveryOptions(options, 'https://discovery.etcd.io/t')).not.toThrow();
});
