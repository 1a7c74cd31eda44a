// A cluster that uses only https: elections, joining, a proxy, and third-party clients.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createSecureContext } from 'node:tls';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import { HttpTransport, EtcdClient, fetchCluster } from '@corral/etcd-client';
import { RecordingLog, freePorts, createTestAuthority } from '@corral/kit/testing';
import type { TestAuthority, CertFiles } from '@corral/kit/testing';
import { runProxy } from '@corral/proxy';
import type { RunningMember } from '../../src/server.js';
import { stableLeaderArgs } from '../support/etcd2.js';
import { startFromArgs, startOptions, temporaryDirectory } from '../support/member.js';
import { cleanEnvironment, hasEtcdctl } from '../support/programs.js';

type Fixture = AsyncDisposable & {
  readonly dir: string;
  readonly ca: TestAuthority;
  readonly pair: CertFiles;
  readonly tls: readonly string[];
  /** Cleanup functions, which run in reverse order on disposal. */
  readonly cleanups: (() => Promise<void>)[];
};

async function createFixture(): Promise<Fixture> {
  const directory = await temporaryDirectory();
  const ca = createTestAuthority(directory.path);
  const pair = ca.issue('node');
  const cleanups: (() => Promise<void>)[] = [];
  const tlsFlags = (prefix: string): string[] => [
    `-${prefix}cert-file`,
    pair.cert,
    `-${prefix}key-file`,
    pair.key,
    `-${prefix}trusted-ca-file`,
    ca.cert,
    `-${prefix}client-cert-auth`,
  ];
  return {
    dir: directory.path,
    ca,
    pair,
    tls: [...tlsFlags(''), ...tlsFlags('peer-')],
    cleanups,
    async [Symbol.asyncDispose]() {
      for (const cleanup of cleanups.reverse()) await cleanup();
      await directory[Symbol.asyncDispose]();
    },
  };
}

type MemberConfig = { readonly name: string; readonly peerUrl: string; readonly clientUrl: string };

async function allocateMembers(names: readonly string[]): Promise<MemberConfig[]> {
  const ports = await freePorts(2 * names.length);
  return names.map((name, i) => ({
    name,
    peerUrl: `https://127.0.0.1:${ports[2 * i] ?? 0}`,
    clientUrl: `https://127.0.0.1:${ports[2 * i + 1] ?? 0}`,
  }));
}

async function startMember(
  { dir, tls, cleanups }: Fixture,
  { name, peerUrl, clientUrl }: MemberConfig,
  members: readonly MemberConfig[],
  extraArgs: readonly string[] = [],
): Promise<RunningMember> {
  const args = [
    '-name',
    name,
    '-data-dir',
    join(dir, name),
    ...tls,
    '-listen-client-urls',
    clientUrl,
    '-advertise-client-urls',
    clientUrl,
    '-listen-peer-urls',
    peerUrl,
    '-initial-advertise-peer-urls',
    peerUrl,
    '-initial-cluster',
    members.map((member) => `${member.name}=${member.peerUrl}`).join(','),
    '-snapshot-count',
    '20',
    ...stableLeaderArgs,
    ...extraArgs,
  ];
  const started = await startFromArgs(args);
  cleanups.push(() => started.stop({ graceMs: 0 }));
  return started;
}

function readPems({ ca, pair }: Fixture): { ca: string[]; cert: string; key: string } {
  const read = (file: string): string => readFileSync(file, 'utf8');
  return { ca: [read(ca.cert)], cert: read(pair.cert), key: read(pair.key) };
}

function createClient(fixture: Fixture, endpoints: readonly string[]): EtcdClient {
  const etcdClient = new EtcdClient({ endpoints, ...readPems(fixture), timeoutMs: 20_000 });
  fixture.cleanups.push(() => etcdClient[Symbol.asyncDispose]());
  return etcdClient;
}

/** Waits until every member has published its client URLs, and returns them. */
function waitForClientUrls(etcd: EtcdClient): Promise<string[]> {
  return poll(
    async () => {
      const members = await etcd.members.list();
      const urls = members.flatMap(({ clientUrls }) => clientUrls);
      return urls.length === members.length ? urls.sort() : undefined;
    },
    { what: 'the client URLs of all members', timeoutMs: 20_000, clock: systemClock },
  );
}

async function run(file: string, args: readonly string[]): Promise<[number, string]> {
  const env = cleanEnvironment({ ETCDCTL_API: '2' });
  const child = spawn(file, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  let text = '';
  child.stdout.on('data', (data: Buffer) => (text += data.toString('utf8')));
  child.stderr.on('data', (data: Buffer) => (text += data.toString('utf8')));
  const [code] = (await once(child, 'close')) as [number];
  return [code, text];
}

describe('an https-only cluster', () => {
  it('elects a leader, accepts writes, and adds a member through a snapshot', async () => {
    await using fixture = await createFixture();
    const [a, b, c] = (await allocateMembers(['a', 'b', 'c'])) as [
      MemberConfig,
      MemberConfig,
      MemberConfig,
    ];
    await Promise.all([startMember(fixture, a, [a, b]), startMember(fixture, b, [a, b])]);
    const etcd = createClient(fixture, [a.clientUrl, b.clientUrl]);
    for (let i = 0; i < 60; i += 1) await etcd.keys.set('/k', String(i));

    await etcd.members.add([c.peerUrl]);
    await startMember(fixture, c, [a, b, c], ['-initial-cluster-state', 'existing']);
    const read = await createClient(fixture, [c.clientUrl]).keys.get('/k', { quorum: true });
    const urls = await waitForClientUrls(etcd);
    const members = await etcd.members.list();

    expect(read.node.value).toBe('59');
    expect(members.map(({ peerUrls }) => peerUrls[0]).sort()).toEqual(
      [a, b, c].map(({ peerUrl }) => peerUrl).sort(),
    );
    expect(urls).toEqual([a, b, c].map(({ clientUrl }) => clientUrl).sort());
  });

  it('lists its members on the peer port only for clients with a certificate', async () => {
    await using fixture = await createFixture();
    const [a] = (await allocateMembers(['a'])) as [MemberConfig];
    const member = await startMember(fixture, a, [a]);
    const { ca, cert, key } = readPems(fixture);
    const fetchOptions = { timeoutMs: 5_000, dialMap: (host: string): string => host };
    const withCert = createSecureContext({ ca, cert, key });
    const withoutCert = createSecureContext({ ca });

    const accepted = await fetchCluster([a.peerUrl], {
      ...fetchOptions,
      secureContext: () => withCert,
    });
    const rejected = await fetchCluster([a.peerUrl], {
      ...fetchOptions,
      secureContext: () => withoutCert,
    });

    expect(accepted?.clusterId).toBe(member.clusterId);
    expect(rejected).toBeUndefined();
  });

  it('is reachable through a proxy that authenticates with the peer certificate', async () => {
    await using fixture = await createFixture();
    const [a] = (await allocateMembers(['a'])) as [MemberConfig];
    await startMember(fixture, a, [a]);
    await waitForClientUrls(createClient(fixture, [a.clientUrl]));
    const args = [
      '-proxy',
      'on',
      '-data-dir',
      join(fixture.dir, 'proxy'),
      ...fixture.tls,
      '-listen-client-urls',
      'https://127.0.0.1:0',
      '-initial-cluster',
      `a=${a.peerUrl}`,
    ];
    const proxy = await runProxy(startOptions(args, new RecordingLog()), [a.peerUrl]);
    fixture.cleanups.push(() => proxy.close());
    const proxyClient = createClient(fixture, proxy.urls);
    const anonymousClient = new HttpTransport({ ca: readPems(fixture).ca });
    fixture.cleanups.push(() => {
      anonymousClient.close();
      return Promise.resolve();
    });

    await proxyClient.keys.set('/p', 'through');
    const read = await createClient(fixture, [a.clientUrl]).keys.get('/p');
    const request = { method: 'GET', path: '/v2/keys', timeoutMs: 5_000 } as const;
    const rejected = await anonymousClient.exchange(proxy.urls[0]!, request);

    expect(read.node.value).toBe('through');
    expect(proxy.urls[0]).toMatch(/^https:/);
    expect(rejected.ok).toBe(false);
  });

  it('serves curl with a certificate, and rejects it without one', async () => {
    await using fixture = await createFixture();
    const [a] = (await allocateMembers(['a'])) as [MemberConfig];
    await startMember(fixture, a, [a]);
    await waitForClientUrls(createClient(fixture, [a.clientUrl]));
    const curlArgs = [
      '-s',
      '--cacert',
      fixture.ca.cert,
      '--max-time',
      '20',
      `${a.clientUrl}/version`,
    ];

    const withCert = await run('curl', [
      ...curlArgs,
      '--cert',
      fixture.pair.cert,
      '--key',
      fixture.pair.key,
    ]);
    const withoutCert = await run('curl', curlArgs);

    expect(withCert).toEqual([0, '{"etcdserver":"2.3.8","etcdcluster":"2.3.0"}']);
    expect(withoutCert).toEqual([56, '']);
  });

  it.runIf(hasEtcdctl)('works with the real etcdctl', async () => {
    await using fixture = await createFixture();
    const [a] = (await allocateMembers(['a'])) as [MemberConfig];
    await startMember(fixture, a, [a]);
    await waitForClientUrls(createClient(fixture, [a.clientUrl]));
    const tlsArgs = [
      '--cert-file',
      fixture.pair.cert,
      '--key-file',
      fixture.pair.key,
      '--ca-file',
      fixture.ca.cert,
    ];
    const args = ['--endpoints', a.clientUrl, '--timeout=30s', '--total-timeout=30s', ...tlsArgs];

    const written = await run('etcdctl', [...args, 'set', '/x', '1']);
    const [code, health] = await run('etcdctl', [...args, 'cluster-health']);

    expect(written).toEqual([0, '1\n']);
    expect([code, health]).toEqual([0, expect.stringContaining('cluster is healthy')]);
  });
});
