// A cluster that uses only https: elections, joining, a proxy, and third-party clients.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createSecureContext } from 'node:tls';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import { Connections, EtcdClient, fetchCluster } from '@corral/etcd-client';
import { RecordingLog, freePorts, makeAuthority, opensslFound } from '@corral/kit/testing';
import type { Authority, Pair } from '@corral/kit/testing';
import { runProxy } from '@corral/proxy';
import type { RunningMember } from '../../src/server.js';
import { start, startOptions, temporaryDirectory } from '../support/member.js';
import { cleanEnvironment, etcdctlFound } from '../support/programs.js';

type World = AsyncDisposable & {
  readonly folder: string;
  readonly ca: Authority;
  readonly pair: Pair;
  /** The TLS flags that all processes share. */
  readonly tls: readonly string[];
  /** Run in reverse order on disposal. */
  readonly undo: (() => Promise<void>)[];
};

async function world(): Promise<World> {
  const directory = await temporaryDirectory();
  const ca = makeAuthority(directory.path);
  const pair = ca.issue('node');
  const undo: (() => Promise<void>)[] = [];
  const side = (prefix: string): string[] => [
    `-${prefix}cert-file`,
    pair.cert,
    `-${prefix}key-file`,
    pair.key,
    `-${prefix}trusted-ca-file`,
    ca.cert,
    `-${prefix}client-cert-auth`,
  ];
  return {
    folder: directory.path,
    ca,
    pair,
    tls: [...side(''), ...side('peer-')],
    undo,
    async [Symbol.asyncDispose]() {
      for (const one of undo.reverse()) await one();
      await directory[Symbol.asyncDispose]();
    },
  };
}

type Plan = { readonly name: string; readonly peerUrl: string; readonly clientUrl: string };

async function plan(names: readonly string[]): Promise<Plan[]> {
  const ports = await freePorts(2 * names.length);
  return names.map((name, i) => ({
    name,
    peerUrl: `https://127.0.0.1:${ports[2 * i] ?? 0}`,
    clientUrl: `https://127.0.0.1:${ports[2 * i + 1] ?? 0}`,
  }));
}

async function startIn(
  { folder, tls, undo }: World,
  { name, peerUrl, clientUrl }: Plan,
  members: readonly Plan[],
  more: readonly string[] = [],
): Promise<RunningMember> {
  const words = [
    '-name',
    name,
    '-data-dir',
    join(folder, name),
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
    members.map((one) => `${one.name}=${one.peerUrl}`).join(','),
    '-snapshot-count',
    '20',
    ...more,
  ];
  const started = await start(words);
  undo.push(() => started.stop({ graceMs: 0 }));
  return started;
}

function pem({ ca, pair }: World): { ca: string[]; cert: string; key: string } {
  const read = (file: string): string => readFileSync(file, 'utf8');
  return { ca: [read(ca.cert)], cert: read(pair.cert), key: read(pair.key) };
}

function client(of: World, endpoints: readonly string[]): EtcdClient {
  const made = new EtcdClient({ endpoints, ...pem(of), timeoutMs: 20_000 });
  of.undo.push(() => made[Symbol.asyncDispose]());
  return made;
}

/** Waits until every member has published its client URLs, and returns them. */
function published(etcd: EtcdClient): Promise<string[]> {
  return poll(
    async () => {
      const members = await etcd.members.list();
      const urls = members.flatMap(({ clientUrls }) => clientUrls);
      return urls.length === members.length ? urls.sort() : undefined;
    },
    { what: 'the client URLs of all members', timeoutMs: 20_000, clock: systemClock },
  );
}

/** Runs a program, and returns its exit code and output. */
async function run(file: string, words: readonly string[]): Promise<[number, string]> {
  const env = cleanEnvironment({ ETCDCTL_API: '2' });
  const child = spawn(file, words, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  let text = '';
  child.stdout.on('data', (data: Buffer) => (text += data.toString('utf8')));
  child.stderr.on('data', (data: Buffer) => (text += data.toString('utf8')));
  const [code] = (await once(child, 'close')) as [number];
  return [code, text];
}

describe.runIf(opensslFound)('an https-only cluster', () => {
  it('elects a leader, accepts writes, and adds a member through a snapshot', async () => {
    await using of = await world();
    const [a, b, c] = (await plan(['a', 'b', 'c'])) as [Plan, Plan, Plan];
    await Promise.all([startIn(of, a, [a, b]), startIn(of, b, [a, b])]);
    const etcd = client(of, [a.clientUrl, b.clientUrl]);
    for (let i = 0; i < 60; i += 1) await etcd.keys.set('/k', String(i));

    await etcd.members.add([c.peerUrl]);
    await startIn(of, c, [a, b, c], ['-initial-cluster-state', 'existing']);
    const read = await client(of, [c.clientUrl]).keys.get('/k', { quorum: true });
    const urls = await published(etcd);
    const members = await etcd.members.list();

    expect(read.node.value).toBe('59');
    expect(members.map(({ peerUrls }) => peerUrls[0]).sort()).toEqual(
      [a, b, c].map(({ peerUrl }) => peerUrl).sort(),
    );
    expect(urls).toEqual([a, b, c].map(({ clientUrl }) => clientUrl).sort());
  });

  it('lists its members on the peer port only for clients with a certificate', async () => {
    await using of = await world();
    const [a] = (await plan(['a'])) as [Plan];
    const member = await startIn(of, a, [a]);
    const { ca, cert, key } = pem(of);
    const asked = { timeoutMs: 5_000, dialMap: (host: string): string => host };
    const withPair = createSecureContext({ ca, cert, key });
    const without = createSecureContext({ ca });

    const told = await fetchCluster([a.peerUrl], { ...asked, secureContext: () => withPair });
    const refused = await fetchCluster([a.peerUrl], { ...asked, secureContext: () => without });

    expect(told?.clusterId).toBe(member.clusterId);
    expect(refused).toBeUndefined();
  });

  it('is served by a proxy that presents the peer certificate', async () => {
    await using of = await world();
    const [a] = (await plan(['a'])) as [Plan];
    await startIn(of, a, [a]);
    await published(client(of, [a.clientUrl]));
    const words = [
      '-proxy',
      'on',
      '-data-dir',
      join(of.folder, 'proxy'),
      ...of.tls,
      '-listen-client-urls',
      'https://127.0.0.1:0',
      '-initial-cluster',
      `a=${a.peerUrl}`,
    ];
    const proxy = await runProxy(startOptions(words, new RecordingLog()), [a.peerUrl]);
    of.undo.push(() => proxy.close());
    const through = client(of, proxy.urls);
    const stranger = new Connections({ ca: pem(of).ca });
    of.undo.push(() => {
      stranger.close();
      return Promise.resolve();
    });

    await through.keys.set('/p', 'through');
    const read = await client(of, [a.clientUrl]).keys.get('/p');
    const request = { method: 'GET', path: '/v2/keys', timeoutMs: 5_000 } as const;
    const refused = await stranger.exchange(proxy.urls[0]!, request);

    expect(read.node.value).toBe('through');
    expect(proxy.urls[0]).toMatch(/^https:/);
    expect(refused.ok).toBe(false);
  });

  it('serves curl with a certificate, and rejects it without one', async () => {
    await using of = await world();
    const [a] = (await plan(['a'])) as [Plan];
    await startIn(of, a, [a]);
    await published(client(of, [a.clientUrl]));
    const curl = ['-s', '--cacert', of.ca.cert, '--max-time', '20', `${a.clientUrl}/version`];

    const shown = await run('curl', [...curl, '--cert', of.pair.cert, '--key', of.pair.key]);
    const bare = await run('curl', curl);

    expect(shown).toEqual([0, '{"etcdserver":"2.3.8","etcdcluster":"2.3.0"}']);
    expect(bare).toEqual([56, '']);
  });

  it.runIf(etcdctlFound)('works with the real etcdctl', async () => {
    await using of = await world();
    const [a] = (await plan(['a'])) as [Plan];
    await startIn(of, a, [a]);
    await published(client(of, [a.clientUrl]));
    const files = ['--cert-file', of.pair.cert, '--key-file', of.pair.key, '--ca-file', of.ca.cert];
    const words = ['--endpoints', a.clientUrl, ...files];

    const written = await run('etcdctl', [...words, 'set', '/x', '1']);
    const [code, health] = await run('etcdctl', [...words, 'cluster-health']);

    expect(written).toEqual([0, '1\n']);
    expect([code, health]).toEqual([0, expect.stringContaining('cluster is healthy')]);
  });
});
