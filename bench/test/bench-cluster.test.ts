// Tests how `BenchCluster` handles members that fail to start.
import { expect, it } from 'vitest';
import { BenchCluster } from '../src/harness/bench-cluster.js';

it('reports a member that exits during startup, with its command line', async () => {
  const side = { name: 'broken', program: ['sh', '-c', 'exit 7', 'sh'], v3Flags: [] };

  await expect(BenchCluster.start({ side, dir: '/nowhere', members: 1 })).rejects.toThrow(
    /^m1 of broken exited with 7 before it was ready\. To see why, run it yourself: sh -c 'exit 7' sh --name m1 /,
  );
});

it('gives members distinct addresses that no node or relay of `corral up` can have', () => {
  const side = { name: 'unused', program: [], v3Flags: [] };
  const clusters = Array.from({ length: 200 }, () => new BenchCluster({ side, dir: '/nowhere' }));

  const members = clusters.flatMap((cluster) => [...cluster.members, cluster.planExtraMember()]);

  const hosts = members.map(({ clientUrl }) => new URL(clientUrl).hostname);
  expect(new Set(hosts).size).toBe(800);
  expect(hosts.filter((host) => !/^127\.\d+\.24[1-9]\./.test(host))).toEqual([]);
});
