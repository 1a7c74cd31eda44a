// Sends every kind of request to a member that has no leader. A request that needs one must fail
// within the request timeout, and all others must be served. The clock and all connections are fakes.
import { readFileSync } from 'node:fs';
import { createServer, request as httpRequest } from 'node:http';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createMemoryConnection, seededPrng } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import type { Command } from '@corral/v2-store';
import { rpcs } from '@corral/v3-protocol';
import type { RpcName } from '@corral/v3-protocol';
import { createApp } from '../../src/api/v2/app.js';
import { createV3Components } from '../../src/api/v3/v3-api.js';
import { readV3Settings } from '../../src/config/v3-settings.js';
import type { EtcdServerOptions } from '../../src/member/etcd-server-options.js';
import { formType } from '../support/api/exchange.js';
import { FakeHasher } from '../support/api/fake-hasher.js';
import { runEventLoop, startCluster, tickMs, waitUntilHealthy } from '../support/test-cluster.js';
import type { TestCluster } from '../support/test-cluster.js';

/** `unavailable` tells a client to try again. `rejected` blames the request. `open` has not ended. */
type Outcome = 'served' | 'unavailable' | 'rejected' | 'open';
type Row = readonly [
  outcome: Outcome,
  requestLine: string,
  body?: object,
  headers?: Readonly<Record<string, string>>,
];

const key = btoa('key');
const peerURLs = ['http://d4:2380'];
const requireLeader = { 'Grpc-Metadata-hasleader': 'true' };
const leader = { name: key, key, rev: 2, lease: 1 };

const v2Writes: Readonly<Record<Exclude<Command['kind'], 'expire'>, string>> = {
  set: 'PUT /v2/keys/key?value=b',
  create: 'POST /v2/keys/queue?value=b',
  update: 'PUT /v2/keys/key?prevExist=true&refresh=true&ttl=600',
  compareAndSwap: 'PUT /v2/keys/key?value=b&prevValue=other',
  delete: 'DELETE /v2/keys/missing',
  compareAndDelete: 'DELETE /v2/keys/key?prevValue=other',
};

const v2Rows: readonly Row[] = [
  ...Object.values(v2Writes).map((line): Row => ['unavailable', line]),
  ['served', 'GET /v2/keys/key'],
  ['unavailable', 'GET /v2/keys/key?quorum=true'],
  ['unavailable', 'GET /v2/keys/missing?quorum=true'],
  // As in etcd, HEAD ignores `quorum`.
  ['served', 'HEAD /v2/keys/key?quorum=true'],
  ['open', 'GET /v2/keys/key?wait=true'],
  ['served', 'GET /v2/keys/key?wait=true&waitIndex=1'],
  ['served', 'GET /v2/members'],
  ['unavailable', 'POST /v2/members', { peerURLs }],
  ['unavailable', 'PUT /v2/members/b2', { peerURLs }],
  ['unavailable', 'DELETE /v2/members/b2'],
  ['served', 'GET /v2/auth/enable'],
  ['unavailable', 'PUT /v2/auth/enable'],
  ['unavailable', 'DELETE /v2/auth/enable'],
  ['served', 'GET /v2/auth/users'],
  ['served', 'GET /v2/auth/users/root'],
  ['unavailable', 'PUT /v2/auth/users/ann', { user: 'ann', password: 'secret' }],
  ['unavailable', 'DELETE /v2/auth/users/root'],
  ['served', 'GET /v2/auth/roles'],
  ['served', 'GET /v2/auth/roles/app'],
  ['unavailable', 'PUT /v2/auth/roles/web', { role: 'web' }],
  ['unavailable', 'DELETE /v2/auth/roles/app'],
  ['served', 'GET /v2/machines'],
  ['served', 'GET /v2/stats/self'],
  ['served', 'GET /v2/stats/store'],
  ['served', 'GET /version'],
  ['served', 'GET /metrics'],
  ['served', 'GET /debug/vars'],
  ['served', 'PUT /config/local/log', { Level: 'INFO' }],
  ['unavailable', 'GET /health'],
];

const v3Rows: readonly Row[] = [
  call('unavailable', 'range', { key }),
  call('served', 'range', { key, serializable: true }),
  call('unavailable', 'put', { key }),
  call('unavailable', 'deleteRange', { key }),
  call('unavailable', 'txn', { success: [{ requestPut: { key } }] }),
  call('unavailable', 'txn', { success: [{ requestRange: { key } }] }),
  call('served', 'txn', { success: [{ requestRange: { key, serializable: true } }] }),
  call('unavailable', 'compact', { revision: 1 }),
  ['unavailable', 'POST /v3/watch', { createRequest: { key } }, requireLeader],
  call('unavailable', 'leaseGrant', { TTL: 600 }),
  call('unavailable', 'leaseRevoke', { ID: 1 }),
  call('unavailable', 'leaseKeepAlive', { ID: 1 }),
  call('unavailable', 'leaseTimeToLive', { ID: 1 }),
  call('served', 'leaseLeases'),
  call('served', 'memberList'),
  call('unavailable', 'memberList', { linearizable: true }),
  call('unavailable', 'memberAdd', { peerURLs }),
  call('unavailable', 'memberRemove', { ID: 0xb2 }),
  call('unavailable', 'memberUpdate', { ID: 0xb2, peerURLs }),
  call('unavailable', 'memberPromote', { ID: 0xb2 }),
  call('served', 'status'),
  call('served', 'alarm'),
  call('unavailable', 'alarm', { action: 'DEACTIVATE', alarm: 'NOSPACE' }),
  call('served', 'hash'),
  call('served', 'hashKv'),
  call('served', 'defragment'),
  call('served', 'snapshot'),
  call('served', 'downgrade', { action: 'CANCEL' }),
  call('unavailable', 'authenticate', { name: 'ann', password: 'secret' }),
  call('unavailable', 'authStatus'),
  call('unavailable', 'authEnable'),
  call('unavailable', 'authDisable'),
  call('unavailable', 'userAdd', { name: 'ann', password: 'secret' }),
  call('unavailable', 'userGet', { name: 'ann' }),
  call('unavailable', 'userList'),
  call('unavailable', 'userDelete', { name: 'ann' }),
  call('unavailable', 'userChangePassword', { name: 'ann', password: 'other' }),
  call('unavailable', 'userGrantRole', { user: 'ann', role: 'app' }),
  call('unavailable', 'userRevokeRole', { name: 'ann', role: 'app' }),
  call('unavailable', 'roleAdd', { name: 'app' }),
  call('unavailable', 'roleGet', { role: 'app' }),
  call('unavailable', 'roleList'),
  call('unavailable', 'roleDelete', { role: 'app' }),
  call('unavailable', 'roleGrantPermission', { name: 'app', perm: { key } }),
  call('unavailable', 'roleRevokePermission', { role: 'app', key }),
  call('unavailable', 'lock', { name: key, lease: 1 }),
  call('unavailable', 'unlock', { key }),
  call('unavailable', 'campaign', { name: key, lease: 1 }),
  call('unavailable', 'proclaim', { leader }),
  call('unavailable', 'leader', { name: key }),
  call('unavailable', 'observe', { name: key }),
  call('unavailable', 'resign', { leader }),
  ['served', 'GET /livez'],
  ['unavailable', 'GET /readyz'],
  ['served', 'GET /health?serializable=true'],
];

/** These outcomes hold only once the member has noticed that it has no leader. */
const leaderRows: readonly Row[] = [
  ['unavailable', 'GET /v2/members/leader'],
  ['rejected', 'GET /v2/stats/leader'],
  ['unavailable', 'POST /v3/kv/range', { key, serializable: true }, requireLeader],
  call('rejected', 'moveLeader', { targetID: 0xb2 }),
];

const setUpRows: readonly Row[] = [
  ['served', 'PUT /v2/keys/key?value=a'],
  ['served', 'PUT /v2/auth/users/root', { user: 'root', password: 'secret' }],
  ['served', 'PUT /v2/auth/roles/app', { role: 'app' }],
  call('served', 'leaseGrant', { ID: 1, TTL: 600 }),
  call('served', 'put', { key }),
];

const recoveryRows: readonly Row[] = [
  ['served', 'PUT /v2/keys/other?value=a'],
  ['served', 'GET /v2/keys/?quorum=true'],
  call('served', 'put', { key }),
  call('served', 'range', { key }),
  call('served', 'leaseKeepAlive', { ID: 1 }),
];

/** etcd's request timeout of 7 s, and a few ticks to notice it. */
const timeoutMs = 7_500;

it('has a row for every v3 call and every route', () => {
  const routers = ['v2/app', 'v2/admin/status-routes', 'v2/auth/auth-routes', 'v3/health'];
  const routes = routers.flatMap((name) => {
    const source = readFileSync(new URL(`../../src/api/${name}.ts`, import.meta.url), 'utf8');
    return source.match(/(?<=')\/(?!proc)[\w/]*\w(?=')/g) ?? [];
  });
  const paths = [...routes, ...Object.values(rpcs).map(({ gatewayPaths }) => gatewayPaths[0])];
  const hasRow = (path = ''): boolean =>
    [...v2Rows, ...v3Rows, ...leaderRows].some(([, line]) => new RegExp(` ${path}\\b`).test(line));

  expect(routes).toContain('/v2/stats/self');
  expect(
    paths.filter((path) => !hasRow(path)),
    'paths without a row',
  ).toEqual([]);
});

describe.for([
  { failover: 'etcd', quorumRead: 'index', hasV3: true },
  { failover: 'quick', quorumRead: 'index', hasV3: true },
  { failover: 'etcd', quorumRead: 'log', hasV3: false },
  { failover: 'quick', quorumRead: 'index', hasV3: false },
] as const)('with $failover failover, reads by $quorumRead and v3 $hasV3', (settings) => {
  it.for(['follower', 'leader'] as const)(
    'an isolated %s ends every request in time',
    async (role) => {
      const { cluster, id, expectOutcomes } = await startMember(role, settings);
      // Quick failover ends all v3 watches, so that their clients move to another member.
      const watch = call(settings.failover === 'quick' ? 'unavailable' : 'open', 'watch', {
        createRequest: { key },
      });
      const rows = [...v2Rows, ...(settings.hasV3 ? [...v3Rows, watch] : [])];
      await expectOutcomes('with a leader', setUpRows);

      cluster.network.isolate(id);
      await expectOutcomes('while losing the leader', rows);
      await expectOutcomes('without a leader', [...rows, ...leaderRows]);

      cluster.network.isolate(id, false);
      await cluster.leader();
      await expectOutcomes('with a leader again', recoveryRows);
    },
  );
});

function call(outcome: Outcome, name: RpcName, body: object = {}): Row {
  return [outcome, `POST ${rpcs[name].gatewayPaths[0] ?? ''}`, body];
}

/** Starts a cluster, and serves the APIs of the member that has `role`. */
async function startMember(
  role: 'follower' | 'leader',
  {
    hasV3,
    ...options
  }: Pick<EtcdServerOptions, 'failover' | 'quorumRead'> & { readonly hasV3: boolean },
) {
  const shared = {
    hasher: new FakeHasher(),
    logger: new RecordingLog(),
    defer: (run: () => void) => void setImmediate(run),
  };
  const v3Options = {
    ...shared,
    settings: readV3Settings(() => ''),
    electionMs: 1_000,
    prng: seededPrng(1),
  };
  const components = new Map<string, ReturnType<typeof createV3Components>>();
  const cluster = startCluster(undefined, {
    ...options,
    makeV3(memberId, clock) {
      if (hasV3) components.set(memberId, createV3Components({ ...v3Options, clock }));
      return components.get(memberId)?.machine;
    },
  });
  await waitUntilHealthy(cluster, await cluster.leader());
  const {
    id,
    server: { backend },
  } = role === 'leader' ? await cluster.leader() : (await cluster.followers())[0];
  const v3 = components.get(id)?.makeApi(backend);
  onTestFinished(() => v3?.drain());
  const app = createApp({
    ...shared,
    backend,
    clock: cluster.clock,
    corsOrigins: [],
    commandLine: [],
    v3: v3?.routes,
  });
  const server = createServer(app.handle);
  // As in etcd, a v3 read may first wait for the previous read to time out.
  const deadlineMs = (hasV3 && options.failover === 'etcd' ? 2 : 1) * timeoutMs;
  const expectOutcomes = async (when: string, rows: readonly Row[]): Promise<void> => {
    const exchanges = rows
      .filter(([, line]) => hasV3 || !line.includes('/v3/'))
      .map((row) => send(server, row));
    await advanceToDeadline(cluster, exchanges, deadlineMs);
    const wrong = exchanges
      .filter(({ row, outcome }) => outcome !== row[0])
      .map(({ row, outcome, text }) => `${row[1]} is ${outcome}, not ${row[0]}: ${text}`);
    expect(wrong, `${when}, ${wrong[0] ?? ''}`).toEqual([]);
  };
  return { cluster, id, expectOutcomes };
}

type Exchange = { readonly row: Row; outcome: Outcome; text: string };

/** The result changes as the response arrives. */
function send(server: ReturnType<typeof createServer>, row: Row): Exchange {
  const [, line, body, extraHeaders] = row;
  const [method, path] = line.split(' ');
  const exchange: Exchange = { row, outcome: 'open', text: '' };
  const [clientSide, serverSide] = createMemoryConnection();
  server.emit('connection', serverSide);
  const headers = {
    'Content-Type': body === undefined ? formType : 'application/json',
    ...extraHeaders,
  };
  const request = httpRequest(
    { createConnection: () => clientSide, method, path, headers },
    (response) => {
      response.on('data', (chunk: Buffer) => (exchange.text += chunk.toString()));
      response.on('end', () => {
        const { statusCode = 0 } = response;
        // A stream reports its error in the body.
        if (statusCode >= 500 || exchange.text.includes('{"error":'))
          exchange.outcome = 'unavailable';
        else exchange.outcome = statusCode >= 400 ? 'rejected' : 'served';
      });
    },
  );
  request.on('error', (error) => (exchange.text += error.message));
  request.end(JSON.stringify(body));
  onTestFinished(() => void request.destroy());
  return exchange;
}

async function advanceToDeadline(
  { clock }: TestCluster,
  exchanges: readonly Exchange[],
  deadlineMs: number,
): Promise<void> {
  const listOpen = (): readonly Exchange[] => exchanges.filter(({ outcome }) => outcome === 'open');
  await runEventLoop();
  for (let waitedMs = 0; waitedMs < deadlineMs && listOpen().length > 0; waitedMs += tickMs) {
    await clock.advance(tickMs);
    await runEventLoop(10);
  }
  // Some routes load a module or read a file, which takes real time.
  await expect
    .poll(
      () =>
        listOpen()
          .filter(({ row }) => row[0] === 'served')
          .map(({ row }) => row[1]),
      { timeout: 10_000 },
    )
    .toEqual([]);
}
