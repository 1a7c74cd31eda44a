// End-to-end tests over HTTP, through the daemon's listener and the dashboard server to a real
// three-node cluster.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import type { ClusterEvent, ClusterUpdate } from '@corral/cluster';
import { poll, systemClock } from '@corral/kit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Discovery, StatusResponse } from '../../src/index.js';
import { rawFetch } from '@corral/kit/testing';
import { readEvents } from '../support/read-events.js';

let home: string;
let cluster: Cluster;
let url: string;
beforeAll(async () => {
  home = mkdtempSync(join(tmpdir(), 'corral-dashboard-'));
  const spec = {
    name: `dashboard-${process.pid}`,
    central: 3,
    workers: 0,
    cloudConfigs: {},
    ignoreUnknown: false,
    failover: 'quick' as const,
    // Only the kill may cause an election. Quick failover notices a kill without this timeout.
    set: { 'election-timeout': 5_000 },
  };
  cluster = await Cluster.up({ home, spec, environment: process.env });
  url = cluster.pageUrl!;
});
afterAll(async () => {
  await cluster.down();
  rmSync(home, { recursive: true });
});

const getStatus = async (): Promise<StatusResponse> =>
  JSON.parse((await rawFetch(`${url}api/v1/status`)).body) as StatusResponse;

async function post(path: string, payload: unknown): Promise<unknown> {
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify(payload);
  const response = await rawFetch(`${url}api/v1/${path}`, { method: 'POST', headers, body });
  expect(response.status, response.body).toBe(200);
  return JSON.parse(response.body);
}

/** Disconnects after the first event of the given `kind`, which is included in the result. */
async function eventsUntil(
  kind: ClusterEvent['kind'],
  after: number,
): Promise<readonly ClusterEvent[]> {
  const events: ClusterEvent[] = [];
  for await (const { id, data } of readEvents(`${url}api/v1/events?after=${after}`)) {
    const update = data as ClusterUpdate;
    if (update.kind !== 'event') continue;
    expect(id).toBe(String(update.event.id));
    events.push(update.event);
    if (update.event.kind === kind) break;
  }
  return events;
}

it('delivers every event across reconnections while the leader is killed and healed', async () => {
  const formHeaders = { 'content-type': 'application/x-www-form-urlencoded' };
  const put = await rawFetch(`${url}api/v1/keys/kept`, {
    method: 'PUT',
    headers: formHeaders,
    body: 'value=1',
  });
  expect(put.status).toBe(201);
  let [initialElection] = await eventsUntil('election', 0);
  expect(initialElection).toMatchObject({ kind: 'election', before: null });
  const { status } = await getStatus();
  const leader = status.leader!;
  // Two members can campaign at once in a boot, which then has a second election.
  const { term } = status.nodes.find(({ name }) => name === leader)!.raft!;
  while (initialElection?.kind === 'election' && initialElection.term < term)
    initialElection = (await eventsUntil('election', initialElection.id)).at(-1);
  expect(initialElection).toMatchObject({ kind: 'election', leader, term });

  const spec = { kind: 'kill', node: leader } as const;
  expect(await post('faults', { spec: { kind: 'kill', node: 'leader' } })).toMatchObject({
    id: 1,
    spec,
    until: null,
  });
  const untilFault = await eventsUntil('fault', initialElection!.id);
  const untilElection = await eventsUntil('election', untilFault.at(-1)!.id);

  expect(untilFault.at(-1)).toMatchObject({ kind: 'fault', fault: 1, spec });
  expect(untilElection.at(-1)).toMatchObject({ kind: 'election', before: leader });

  const healed = (await post('heal', {})) as StatusResponse;
  expect(healed.faults).toEqual([]);
  const isHealthy = async () => ((await getStatus()).status.state === 'healthy' ? true : undefined);
  await poll(isHealthy, { clock: systemClock, what: 'a healthy cluster', timeoutMs: 20_000 });
  const replayed = await eventsUntil('healed', initialElection!.id);
  const receivedIds = [...untilFault, ...untilElection].map(({ id }) => id);
  expect(replayed.map(({ id }) => id).slice(0, receivedIds.length)).toEqual(receivedIds);

  const read = await rawFetch(`${url}api/v1/keys/kept`);
  expect(JSON.parse(read.body)).toMatchObject({ node: { value: '1' } });
});

it('responds to a reset with null, or with its reach on request', async () => {
  const spec = { kind: 'reset', links: [{ from: 'client', to: 'n1' }] };

  expect(await post('faults', { spec })).toBeNull();
  expect(await post('faults', { spec, reach: true })).toEqual({
    spec,
    reach: { reached: ["the host's clients of etcd on n1"], missed: [] },
  });
});

it('serves the metrics of all members and the failover histogram', async () => {
  const { body } = await rawFetch(`${url}metrics`);

  for (const name of ['n1', 'n2', 'n3']) {
    expect(body).toContain(`corral_node_up{node="${name}",role="central"} 1\n`);
    expect(body).toContain(`etcd_server_has_leader{node="${name}"} 1\n`);
  }
  expect(body).toMatch(/^corral_failover_seconds_count [1-9]/m);
});

it("serves a member's log and the discovery token's registrations", async () => {
  const lines: unknown[] = [];
  for await (const { data } of readEvents(`${url}api/v1/logs?node=n1`)) lines.push(data);
  const { body } = await rawFetch(`${url}api/v1/discovery`);

  expect(lines.length).toBeGreaterThan(10);
  expect(lines[0]).toMatchObject({ node: 'n1', text: expect.any(String) as unknown });
  const { seats: registrations } = JSON.parse(body) as Discovery;
  expect(registrations.map(({ name }) => name).sort()).toEqual(['n1', 'n2', 'n3']);
});

it('rejects a fault request from another origin', async () => {
  const faultsBefore = await cluster.faults();
  const { status } = await rawFetch(`${url}api/v1/faults`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', origin: 'http://127.0.0.2' },
    body: JSON.stringify({ spec: { kind: 'kill', node: 'n1' } }),
  });

  expect(status).toBe(403);
  expect(await cluster.faults()).toEqual(faultsBefore);
});
