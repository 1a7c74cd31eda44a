import { expect, it } from 'vitest';
import { formatNodeRules, formatPlannedResources } from '../../src/commands/up/node-rules.js';

it('lists disks in the summary of corral up', () => {
  const text = formatNodeRules({ disk: [{ target: 'worker', path: '/data', bytes: 2 ** 29 }] });

  expect(text).toBe('  disk   512MiB at /data on workers\n');
});

it('lists each port, mount, disk and image of a dry run once', () => {
  const plan = {
    ports: [2379],
    mount: [{ source: '/src/app', path: '/opt/app', isWritable: true }],
    disk: [{ target: 'central', path: '/data', bytes: 2 ** 30 }],
    loadImage: [{ target: 'worker', image: 'app:dev' }],
    publish: [{ target: 'w1', port: 80, hostPort: 8080 }, { port: 81 }],
    publishedPorts: [{ node: 'w1', port: 80, hostPort: 8080 }],
  } as const;

  expect(formatPlannedResources(plan).split('\n')).toEqual([
    '  port   localhost:2379 forwards to a live member',
    '  mount  /src/app at /opt/app on all nodes, writable',
    '  disk   1GiB at /data on central nodes',
    '  image  app:dev on workers',
    '  port   localhost:8080 forwards to port 80 on w1',
    '  port   a free port on localhost forwards to port 81 on all nodes',
    '',
  ]);
});

it.each([
  [{ subnet: '10.212.2.0/23' }, ''],
  [{ requestedSubnet: '172.29.0.0/16' }, '  subnet 172.29.0.0/16\n'],
  [{ requestedSubnet: '172.29.0.0/16', subnet: '172.29.2.0/23' }, '  subnet 172.29.2.0/23\n'],
])('shows the subnet only if the user chose its range: %j', (plan, expected) => {
  expect(formatNodeRules(plan)).toBe(expected);
});
