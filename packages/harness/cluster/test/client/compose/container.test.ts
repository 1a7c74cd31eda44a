// Tests the values with which a node creates its container. keys.test.ts only tests that each key has some effect.
import { expect, it } from 'vitest';
import type { ComposeConfig, Service } from '../../../src/client/compose/config.js';
import { translateProject } from '../../../src/client/compose/translate.js';

const resources = {
  networks: { back: { name: 'private' } },
  configs: { a: { content: 'config a' }, b: { content: 'config b' } },
  secrets: { a: { content: 'secret a' } },
};

function translate(services: Required<ComposeConfig>['services']) {
  const config = { Volumes: { '/data/': {} } };
  const images = new Map([['db', { name: 'db@digest', tag: 'pinned', config, layers: ['db'] }]]);
  const { workers } = translateProject({ name: 'app', services, ...resources }, images);
  return workers.map(({ container }) => container);
}

const define = (db: Service): unknown => JSON.parse(translate({ db })[0]!.files[1]!.text);
const host = (HostConfig: object) => ({ HostConfig });
const limits = { cpus: '1.5', memory: '64', pids: 9 };
const timing = { interval: '1m', timeout: '2s', start_period: '3s', start_interval: '4ms' };

it.each<[Service, object]>([
  [{}, { Image: 'pinned', Hostname: 'db', StopTimeout: 10 }],
  [{ stop_grace_period: '1m30s' }, { StopTimeout: 90 }],
  [
    { entrypoint: [], command: [] },
    { Entrypoint: [], Cmd: [] },
  ],
  [{ healthcheck: { disable: true } }, { Healthcheck: { Test: ['NONE'] } }],
  [{ healthcheck: { retries: 5, ...timing } }, { Healthcheck: { Retries: 5, Interval: 6e10 } }],
  [
    { healthcheck: timing },
    { Healthcheck: { Timeout: 2e9, StartPeriod: 3e9, StartInterval: 4e6 } },
  ],
  [{ init: false, mem_swappiness: 0 }, host({ Init: false, MemorySwappiness: 0 })],
  [
    { cpus: 1, mem_limit: '1', deploy: { resources: { limits, reservations: { memory: '32' } } } },
    host({ NanoCpus: 1.5e9, Memory: 64, PidsLimit: 9, MemoryReservation: 32 }),
  ],
  [{ ulimits: { nproc: 7 } }, host({ Ulimits: [{ Name: 'nproc', Soft: 7, Hard: 7 }] })],
  [{ extra_hosts: ['a=::1', 'b:::2'] }, host({ ExtraHosts: ['a:::1', 'b:::2'] })],
  [{ extra_hosts: { a: '::1' } }, host({ ExtraHosts: ['a:::1'] })],
  [
    { tmpfs: ['/a', '/b:size=1m,mpol=bind:0'] },
    host({ Tmpfs: { '/a': '', '/b': 'size=1m,mpol=bind:0' } }),
  ],
  [
    { volumes: [{ type: 'tmpfs', target: '/data', tmpfs: { size: '64', mode: 0o700 } }] },
    host({ Mounts: [{ Type: 'tmpfs', TmpfsOptions: { SizeBytes: 64, Mode: 0o700 } }] }),
  ],
  [
    { volumes: [{ type: 'volume', target: '/data/', read_only: true, volume: { nocopy: true } }] },
    host({ Mounts: [{ Target: '/data', ReadOnly: true, VolumeOptions: { NoCopy: true } }] }),
  ],
])('requests the container of %j as Compose does', (db, request) => {
  expect(define(db)).toMatchObject({ request });
});

it('gives each use of an inline config or secret its own file, owner and mode', () => {
  const { files, request } = define({
    configs: [
      { source: 'a' },
      { source: 'a', target: '/one/conf', uid: '70', mode: 0o640 },
      { source: 'b', target: '/two/conf', gid: '71', mode: '0600' },
    ],
    secrets: [{ source: 'a' }],
  }) as {
    files: { path: string; text: string; owner: string; mode: string }[];
    request: { HostConfig: { Mounts: { Source: string; Target: string }[] } };
  };

  const seen = request.HostConfig.Mounts.flatMap(({ Source, Target }) =>
    files
      .filter(({ path }) => path === Source)
      .map(({ text, owner, mode }) => `${Target} ${owner} ${mode} ${text}`),
  );

  expect(seen).toEqual([
    '/a 0:0 444 config a',
    '/one/conf 70:0 640 config a',
    '/two/conf 0:71 0600 config b',
    '/run/secrets/a 0:0 444 secret a',
  ]);
});

it('lets only root read the definition, which has the secrets', () => {
  const { files } = translate({ db: { secrets: [{ source: 'a' }] } })[0]!;

  expect(files.filter(({ text }) => text.includes('secret a'))).toMatchObject([{ mode: 0o600 }]);
});

it('gives each replica the names of its service, and none of a similar service', () => {
  const networks = { back: { aliases: ['store', 'no name'] }, front: { aliases: ['public'] } };

  const containers = translate({
    db: { scale: 2, domainname: 'lan', networks },
    db2: { links: ['db:primary', 'db'], hostname: 'host', domainname: 'lan' },
  });

  expect(
    containers.map(({ aliases, networks: suffixes }) => [aliases.join(' '), suffixes]),
  ).toEqual([
    ['db app-db-1 db-1.lan store public primary', ['private', 'app_front']],
    ['db app-db-2 db-2.lan store public primary', ['private', 'app_front']],
    ['app-db2-1 host host.lan', ['app_default']],
  ]);
});

it('records the platform under the tag by which the node gets its image', () => {
  const containers = translate({ db: { platform: 'linux/amd64' }, ui: {} });

  expect(containers.map(({ imagePlatforms }) => imagePlatforms)).toEqual([
    { pinned: 'linux/amd64' },
    undefined,
  ]);
});

it.each([
  [-1, -1],
  [8 * 2 ** 20, undefined],
  [{ soft: 1, hard: 2 ** 30 }, 2 ** 30],
])('with the memlock limit %j gives the node the limit %s', (memlock, expected) => {
  expect(translate({ db: { ulimits: { core: -1, memlock } } })[0]?.lockedBytesMax).toBe(expected);
});
