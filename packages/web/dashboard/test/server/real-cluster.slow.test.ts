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

/** Reads the event stream as a client does that keeps losing its connection. */
class EventReader {
  readonly events: ClusterEvent[] = [];
  lastEventId = 0;

  /** Returns the first matching event. If it has not arrived yet, resumes the stream until it does. */
  async find(matches: (event: ClusterEvent) => boolean): Promise<ClusterEvent | undefined> {
    if (this.events.some(matches)) return this.events.find(matches);
    for await (const { id, data } of readEvents(`${url}api/v1/events?after=${this.lastEventId}`)) {
      const update = data as ClusterUpdate | null;
      if (update?.kind !== 'event') continue;
      // A replay is sorted by time, so a client may have to resume from an earlier ID.
      expect(id).toBe(String(update.resume ?? update.event.id));
      this.lastEventId = Number(id);
      this.events.push(update.event);
      if (matches(update.event)) return update.event;
    }
    return undefined;
  }
}

const isElectionFrom = (term: number) => (event: ClusterEvent) =>
  event.kind === 'election' && event.term >= term;

it('delivers every event across reconnections while the leader is killed and healed', async () => {
  const formHeaders = { 'content-type': 'application/x-www-form-urlencoded' };
  const put = await rawFetch(`${url}api/v1/keys/kept`, {
    method: 'PUT',
    headers: formHeaders,
    body: 'value=1',
  });
  expect(put.status).toBe(201);
  const reader = new EventReader();
  expect(await reader.find(isElectionFrom(0))).toMatchObject({ before: null });
  const { status } = await getStatus();
  const leader = status.leader!;
  // Two members can campaign at once in a boot, which then has a second election.
  const { term } = status.nodes.find(({ name }) => name === leader)!.raft!;
  expect(await reader.find(isElectionFrom(term))).toMatchObject({ leader, term });

  const spec = { kind: 'kill', node: leader } as const;
  expect(await post('faults', { spec: { kind: 'kill', node: 'leader' } })).toMatchObject({
    id: 1,
    spec,
    until: null,
  });
  expect(await reader.find(({ kind }) => kind === 'fault')).toMatchObject({ fault: 1, spec });
  expect(await reader.find(isElectionFrom(term + 1))).toMatchObject({ before: leader });

  const healed = (await post('heal', {})) as StatusResponse;
  expect(healed.faults).toEqual([]);
  const isHealthy = async () => ((await getStatus()).status.state === 'healthy' ? true : undefined);
  await poll(isHealthy, { clock: systemClock, what: 'a healthy cluster', timeoutMs: 20_000 });
  const replay = new EventReader();
  await replay.find(({ kind }) => kind === 'healed');
  const listIds = ({ events }: EventReader) =>
    new Set(events.map(({ id }) => id).filter((id) => id <= reader.lastEventId));
  expect(listIds(reader)).toEqual(listIds(replay));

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
