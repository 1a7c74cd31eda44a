// End-to-end tests over HTTP, through the daemon's listener and the dashboard server to a real
// three-node cluster.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import type { ClusterEvent, ClusterNews } from '@corral/cluster';
import { poll, systemClock } from '@corral/kit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Discovery, Standing } from '../../src/index.js';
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
  };
  cluster = await Cluster.up({ home, spec, environment: process.env });
  url = cluster.pageUrl!;
});
afterAll(async () => {
  await cluster.down();
  rmSync(home, { recursive: true });
});

const standing = async (): Promise<Standing> =>
  JSON.parse((await rawFetch(`${url}api/v1/status`)).body) as Standing;

async function post(path: string, order: unknown): Promise<unknown> {
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify(order);
  const answer = await rawFetch(`${url}api/v1/${path}`, { method: 'POST', headers, body });
  expect(answer.status, answer.body).toBe(200);
  return JSON.parse(answer.body);
}

/** Reads the events after ID `after`, up to and including the first one of `kind`, and then disconnects. */
async function eventsUntil(
  kind: ClusterEvent['kind'],
  after: number,
): Promise<readonly ClusterEvent[]> {
  const seen: ClusterEvent[] = [];
  for await (const { id, data } of readEvents(`${url}api/v1/events?after=${after}`)) {
    const news = data as ClusterNews;
    if (news.kind !== 'event') continue;
    expect(id).toBe(String(news.event.id));
    seen.push(news.event);
    if (news.event.kind === kind) break;
  }
  return seen;
}

it('kills and heals the leader, and loses no events across reconnections', async () => {
  const form = { 'content-type': 'application/x-www-form-urlencoded' };
  const put = await rawFetch(`${url}api/v1/keys/kept`, {
    method: 'PUT',
    headers: form,
    body: 'value=1',
  });
  expect(put.status).toBe(201);
  const [begin] = await eventsUntil('election', 0);
  const leader = (await standing()).status.leader!;
  expect(begin).toMatchObject({ kind: 'election', leader, before: null });

  const spec = { kind: 'kill', node: leader } as const;
  expect(await post('faults', { spec: { kind: 'kill', node: 'leader' } })).toMatchObject({
    id: 1,
    spec,
    until: null,
  });
  const first = await eventsUntil('fault', begin!.id);
  const second = await eventsUntil('election', first.at(-1)!.id);

  expect(first.at(-1)).toMatchObject({ kind: 'fault', fault: 1, spec });
  expect(second.at(-1)).toMatchObject({ kind: 'election', before: leader });

  const healed = (await post('heal', {})) as Standing;
  expect(healed.faults).toEqual([]);
  const isHealthy = async () => ((await standing()).status.state === 'healthy' ? true : undefined);
  await poll(isHealthy, { clock: systemClock, what: 'a healthy cluster', timeoutMs: 20_000 });
  const all = await eventsUntil('healed', begin!.id);
  const told = [...first, ...second].map(({ id }) => id);
  expect(all.map(({ id }) => id).slice(0, told.length)).toEqual(told);

  const got = await rawFetch(`${url}api/v1/keys/kept`);
  expect(JSON.parse(got.body)).toMatchObject({ node: { value: '1' } });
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
  const { seats } = JSON.parse(body) as Discovery;
  expect(seats.map(({ name }) => name).sort()).toEqual(['n1', 'n2', 'n3']);
});

it('rejects a fault request from another origin', async () => {
  const before = await cluster.faults();
  const { status } = await rawFetch(`${url}api/v1/faults`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', origin: 'http://127.0.0.2' },
    body: JSON.stringify({ spec: { kind: 'kill', node: 'n1' } }),
  });

  expect(status).toBe(403);
  expect(await cluster.faults()).toEqual(before);
});
