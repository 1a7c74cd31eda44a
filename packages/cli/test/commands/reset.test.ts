// Tests how `corral reset` reports the data that it has spared.
import { expect, it } from 'vitest';
import { describeKeptDirectories } from '../../src/commands/reset.js';

it('prints one note for each spared directory, with its nodes', () => {
  const spared = [
    { node: 'n1', disk: '/srv', path: '/srv/docker', owner: 'docker' },
    { node: 'n1', disk: '/etcd', path: '/etcd', owner: 'etcd' },
    { node: 'w1', disk: '/srv', path: '/srv/docker', owner: 'docker' },
  ] as const;

  expect(describeKeptDirectories({ spared })).toBe(
    "  note   n1, w1: spared /srv/docker, which is used for Docker's images, containers and volumes\n" +
      "  note   n1: spared the whole disk /etcd, which is used for etcd's data\n",
  );
});
