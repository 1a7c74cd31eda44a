// Tests starting and stopping a member in this process: which starts fail, and what survives a restart.
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { once } from 'node:events';
import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { poll, seededPrng, silentLogger, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import { startEmbeddedStore } from '../src/embedded.js';
import { startMember } from '../src/server.js';
import { createMemberConfigs } from './support/etcd2.js';
import {
  sendRawRequest,
  readResponse,
  sendForm,
  get,
  listMembers,
  openRawRequest,
  parseV2Response,
} from './support/api/exchange.js';
import {
  waitForStartup,
  singleMemberArgs,
  startFromArgs,
  startOptions,
  temporaryDirectory,
} from './support/member.js';

describe('a failed start', () => {
  it('reports E_LISTEN with the address and a remedy if the client port is in use', async () => {
    await using directory = await temporaryDirectory();
    const portHolder = createServer().listen(0, '127.0.0.1');
    await once(portHolder, 'listening');
    const { port } = portHolder.address() as AddressInfo;
    const args = [
      ...singleMemberArgs(directory.path),
      '-listen-client-urls',
      `http://127.0.0.1:${port}`,
    ];

    await expect(startFromArgs(args)).rejects.toMatchObject({
      code: 'E_LISTEN',
      message:
        `listen tcp 127.0.0.1:${port}: bind: address already in use. Stop the process that ` +
        'listens there, or choose another address with -listen-client-urls',
    });
    portHolder.close();

    // The failed start leaves nothing behind that would block the next one.
    const member = await startFromArgs(args);
    await member.stop({ graceMs: 0 });
  });

  it('reports E_LISTEN if a peer address belongs to another machine', async () => {
    await using directory = await temporaryDirectory();
    const args = [
      ...singleMemberArgs(directory.path),
      '-listen-peer-urls',
      'http://192.0.2.1:2380',
    ];

    await expect(startFromArgs(args)).rejects.toMatchObject({
      code: 'E_LISTEN',
      message: expect.stringMatching(
        /^listen tcp 192\.0\.2\.1:2380: bind: cannot assign .* with -listen-peer-urls$/,
      ) as string,
    });
  });

  it('reports E_DATA_DIR_BOTH if the directory contains both a member and a proxy', async () => {
    await using directory = await temporaryDirectory();
    await mkdir(join(directory.path, 'member'));
    await mkdir(join(directory.path, 'proxy'));

    await expect(startFromArgs(singleMemberArgs(directory.path))).rejects.toMatchObject({
      code: 'E_DATA_DIR_BOTH',
      message: expect.stringContaining('Both member and proxy directories exist') as string,
    });
  });
});

describe('a restarted member', () => {
  it('keeps its data and IDs, and warns that the discovery URL is ignored', async () => {
    await using directory = await temporaryDirectory();
    const first = await startFromArgs(singleMemberArgs(directory.path));
    await waitForStartup(first.clientUrls[0]!);
    await sendForm(first.clientUrls[0]!, 'PUT', '/v2/keys/kept', 'value=yes');
    await first.stop({ graceMs: 1_000 });
    const log = new RecordingLog();

    const restarted = await startFromArgs(
      [
        '-name',
        'renamed',
        '-data-dir',
        directory.path,
        '-discovery',
        'http://127.0.0.1:1/T',
        '-listen-client-urls',
        'http://127.0.0.1:0',
        '-listen-peer-urls',
        'http://127.0.0.1:0',
      ],
      log,
    );
    const readResponse = await get(restarted.clientUrls[0]!, '/v2/keys/kept');
    await restarted.stop({ graceMs: 0 });

    expect([restarted.memberId, restarted.clusterId]).toEqual([first.memberId, first.clusterId]);
    expect(parseV2Response(readResponse).node?.value).toBe('yes');
    expect(log.lines).toContainEqual({
      level: 'warn',
      message:
        'discovery token ignored since a cluster has already been initialized. Valid log found ' +
        `at "${join(directory.path, 'member', 'wal')}"`,
      fields: {},
    });
  });

  it('serves every acknowledged write from the first read on', async () => {
    await using directory = await temporaryDirectory();
    const args = singleMemberArgs(directory.path);
    const first = await startFromArgs(args);
    const url = first.clientUrls[0]!;
    await waitForStartup(url);
    const puts = Array.from({ length: 300 }, (_unused, i) =>
      sendForm(url, 'PUT', `/v2/keys/many/${i}`, `value=${'x'.repeat(2_000)}`),
    );
    await Promise.all(puts);
    await first.stop({ graceMs: 0 });

    const restarted = await startFromArgs(args);
    const { node } = parseV2Response(await get(restarted.clientUrls[0]!, '/v2/keys/many'));
    await restarted.stop({ graceMs: 0 });

    expect(node?.nodes).toHaveLength(300);
  });

  it('remains a member even with -proxy on', async () => {
    await using directory = await temporaryDirectory();
    const args = singleMemberArgs(directory.path);
    await (await startFromArgs(args)).stop({ graceMs: 0 });

    const restarted = await startFromArgs([...args, '-proxy', 'on']);

    expect(restarted.kind).toBe('member');
    await restarted.stop({ graceMs: 0 });
  });
});

describe('stopping a member with quick failover', () => {
  it('responds to in-flight requests, and rejects new ones with 503', async () => {
    await using directory = await temporaryDirectory();
    const member = await startFromArgs([...singleMemberArgs(directory.path), '--failover=quick']);
    const url = member.clientUrls[0]!;
    await waitForStartup(url);
    const inFlight = Array.from({ length: 50 }, (_unused, i) =>
      sendForm(url, 'PUT', `/v2/keys/flight/${i}`, 'value=1'),
    );
    // Start a request without sending its body, which keeps the stopping member running until it
    // completes.
    const unfinished = request(`${url}/v2/keys/flight/unfinished`, {
      method: 'PUT',
      headers: { expect: '100-continue', 'content-length': '7' },
    });
    unfinished.flushHeaders();
    await Promise.all([once(unfinished, 'continue'), Promise.race(inFlight)]);

    const stopping = member.stop({ graceMs: 5_000 });
    const lateResponse = await sendRawRequest(url, {
      method: 'PUT',
      path: '/v2/keys/late?value=1',
    });
    unfinished.end('value=1');
    const [response] = (await once(unfinished, 'response')) as [IncomingMessage];
    response.resume();
    const statuses = (await Promise.all(inFlight)).map(({ status }) => status);
    await stopping;

    expect([201, 503]).toContain(response.statusCode);
    expect(statuses.filter((status) => status !== 201 && status !== 503)).toEqual([]);
    expect(lateResponse.status).toBe(503);
    expect(parseV2Response(lateResponse).cause).toBe('etcdserver: server stopped');
    expect(lateResponse.headers['connection']).toBe('close');
  });

  it('closes its watches and releases its ports', async () => {
    await using directory = await temporaryDirectory();
    const member = await startFromArgs([...singleMemberArgs(directory.path), '--failover=quick']);
    const watch = await openRawRequest(member.clientUrls[0]!, {
      method: 'GET',
      path: '/v2/keys/x?wait=true',
    });

    await member.stop({ graceMs: 50 });

    watch.resume();
    await once(watch, 'close');
    await expect(get(member.clientUrls[0]!, '/version')).rejects.toThrow('ECONNREFUSED');
  });
});

it('fails in-flight requests and closes watches when a member stops in etcd failover mode', async () => {
  await using directory = await temporaryDirectory();
  const peerUrl = 'http://127.0.0.1:2380';
  // The other member never starts, so no write can commit.
  const clusterFlag = `--initial-cluster=alone=${peerUrl},other=http://127.0.0.1:1`;
  const args = [...singleMemberArgs(directory.path), '--name=alone', clusterFlag];
  const member = await startFromArgs([...args, '--failover=etcd']);
  const url = member.clientUrls[0]!;
  const watch = await openRawRequest(url, { method: 'GET', path: '/v2/keys/x?wait=true' });
  const pendingWrite = sendRawRequest(url, { method: 'PUT', path: '/v2/keys/a?value=1' });
  const isWaiting = async (): Promise<true | undefined> =>
    (await get(url, '/metrics')).body.includes('etcd_server_proposals_pending 1') || undefined;
  await poll(isWaiting, { what: 'the write', timeoutMs: 15_000, clock: systemClock });

  const watchAborted = expect(readResponse(watch)).rejects.toThrow('aborted');
  await member.stop({ graceMs: 5_000 });
  await watchAborted;
  const response = await pendingWrite;

  expect(response.status).toBe(500);
  expect(parseV2Response(response).cause).toBe('etcdserver: server stopped');
});

describe('discovery', () => {
  it('starts extra members as proxies or fails them once the cluster is full', async () => {
    await using directory = await temporaryDirectory();
    const discoveryBackend = await startFromArgs(singleMemberArgs(join(directory.path, 'backing')));
    const url = `${discoveryBackend.clientUrls[0]!}/v2/keys/T`;
    await sendForm(discoveryBackend.clientUrls[0]!, 'PUT', '/v2/keys/T/_config/size', 'value=1');
    const args = [
      '-name',
      'solo',
      '-data-dir',
      join(directory.path, 'solo'),
      '-discovery',
      url,
      '-listen-client-urls',
      'http://127.0.0.1:0',
      '-listen-peer-urls',
      'http://127.0.0.1:0',
      '-initial-advertise-peer-urls',
      'http://127.0.0.1:9',
    ];

    const solo = await startFromArgs(args);
    const members = await listMembers(solo.clientUrls[0]!);
    const extraMember = await startMember(
      startOptions(
        [
          ...args,
          '-name',
          'late',
          '-data-dir',
          join(directory.path, 'late'),
          '-initial-advertise-peer-urls',
          'http://127.0.0.1:8',
        ],
        new RecordingLog(),
      ),
    );
    const failedStart = startFromArgs([
      ...args,
      '-name',
      'late',
      '-data-dir',
      join(directory.path, 'later'),
      '-advertise-client-urls',
      'http://127.0.0.1:1',
      '-discovery-fallback',
      'exit',
      '-initial-advertise-peer-urls',
      'http://127.0.0.1:7',
    ]);

    await expect(failedStart).rejects.toMatchObject({
      code: 'E_DISCOVERY',
      message: expect.stringMatching(/discovery: cluster is full.*use a new token/) as string,
    });
    expect(members.map((member) => member.id)).toEqual([solo.memberId]);
    expect(extraMember).toEqual({ kind: 'proxy', peerUrls: ['http://127.0.0.1:9'] });
    await solo.stop({ graceMs: 0 });
    await discoveryBackend.stop({ graceMs: 0 });
  });
});

describe('a proxy’s data directory', () => {
  it('makes the process start as a proxy, with or without a cluster file', async () => {
    await using directory = await temporaryDirectory();
    await mkdir(join(directory.path, 'proxy'));
    await writeFile(join(directory.path, 'proxy', 'cluster'), '{"PeerURLs":["http://x:1"]}');
    const options = startOptions(singleMemberArgs(directory.path), new RecordingLog());

    const withClusterFile = await startMember(options);
    await rm(join(directory.path, 'proxy', 'cluster'));
    const withoutClusterFile = await startMember(options);

    expect(withClusterFile).toEqual({ kind: 'proxy', peerUrls: [] });
    expect(withoutClusterFile).toEqual({ kind: 'proxy', peerUrls: ['http://127.0.0.1:2380'] });
  });
});

describe('an embedded store', () => {
  it('keeps its data across a restart, and rejects a proxy’s data directory', async () => {
    await using directory = await temporaryDirectory();
    const options = {
      dataDir: join(directory.path, 'store'),
      clock: systemClock,
      prng: seededPrng(1),
      logger: silentLogger,
      pid: process.pid,
      onFatal: () => undefined,
    };

    const first = await startEmbeddedStore(options);
    const put = await sendForm(first.clientUrl, 'PUT', '/v2/keys/a', 'value=1');
    await first.close();
    const restarted = await startEmbeddedStore(options);
    const readResponse = await get(restarted.clientUrl, '/v2/keys/a');
    await restarted.close();
    const proxyDir = join(directory.path, 'proxys');
    await mkdir(join(proxyDir, 'proxy'), { recursive: true });

    expect(put.status).toBe(201);
    expect(parseV2Response(readResponse).node?.value).toBe('1');
    await expect(startEmbeddedStore({ ...options, dataDir: proxyDir })).rejects.toMatchObject({
      code: 'E_DATA_DIR_BOTH',
    });
  });
});

describe('two members that advertise the same client URL', () => {
  it('log a warning at startup', async () => {
    await using directory = await temporaryDirectory();
    const plans = await createMemberConfigs(directory.path, ['a', 'b']);
    const log = new RecordingLog();
    const sharedUrlArgs = ['-advertise-client-urls', plans[0]!.url];

    const members = await Promise.all(
      plans.map(({ args }) => startFromArgs([...args, ...sharedUrlArgs], log)),
    );
    const warning = await poll(
      () => log.lines.find(({ message }) => message.includes('advertises the same client URLs')),
      { what: 'the warning', timeoutMs: 30_000, clock: systemClock },
    );
    await Promise.all(members.map((member) => member.stop({ graceMs: 0 })));

    expect(warning).toMatchObject({ level: 'warn', fields: { urls: [plans[0]!.url] } });
  });
});

it('keeps logging why it is not ready, until it is', async () => {
  await using directory = await temporaryDirectory();
  const [first, second] = await createMemberConfigs(directory.path, ['a', 'b']);
  const log = new RecordingLog();
  const intervals = new Set<() => void>();
  // The test runs the intervals of several seconds itself.
  const clock: Clock = {
    ...systemClock,
    every(ms, run, options) {
      if (ms < 5_000) return systemClock.every(ms, run, options);
      intervals.add(run);
      return { cancel: () => void intervals.delete(run) };
    },
  };
  const collectWarnings = (): readonly string[] => {
    const count = log.lines.length;
    for (const run of intervals) run();
    return log.lines
      .slice(count)
      .flatMap(({ level, message }) => (level === 'warn' ? message : []));
  };
  const warning =
    'this member is not ready: there is no leader, and too few members are connected to elect one';

  const member = await startFromArgs(first!.args, log, { clock });
  const whileAlone = [...collectWarnings(), ...collectWarnings()];
  const peer = await startFromArgs(second!.args);
  await expect
    .poll(() => log.lines.map(({ message }) => message))
    .toContain('ready to serve client requests');
  const whenReady = collectWarnings();
  await Promise.all([member, peer].map((running) => running.stop({ graceMs: 0 })));

  expect(whileAlone).toEqual([warning, warning]);
  expect(whenReady).toEqual([]);
});
