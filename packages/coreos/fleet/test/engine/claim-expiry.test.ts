import { silentLogger } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ClaimExpiry } from '../../src/engine/claim-expiry.js';
import { HeartbeatHistory } from '../../src/registry/heartbeat-history.js';
import { Placements } from '../../src/registry/placements.js';
import { buildMachine } from '../support/builders.js';
import { TestCluster } from '../support/cluster.js';
import { useStore } from '../support/store.js';

const client = useStore();

it.each([
  ['its last heartbeat, although its key vanished early', 'seen', 13_000],
  ['its last heartbeat, although the first lookup failed', 'retried', 13_000],
  ['the start of an engine that never saw it', 'unseen', 23_000],
  ['a heartbeat whose key vanished before the engine saw it', 'recreated', 23_000],
])("revokes a machine's claim 23/24 of a TTL after %s", async (_, key, remainingMs) => {
  const cluster = new TestCluster(client());
  const { etcd, prefix, claims, registry } = cluster;
  const clock = new ManualClock();
  const history = new HeartbeatHistory({ etcd, prefix, clock, timeoutMs: 1_000 });
  if (key === 'retried') vi.spyOn(history, 'findRemoval').mockResolvedValueOnce(undefined);
  const expiry = new ClaimExpiry({
    claims,
    history,
    view: { findRemoval: () => undefined },
    clock,
    placements: new Placements(cluster),
    leadership: { isLeading: false },
    logger: silentLogger,
    agentTtlMs: 24_000,
  });
  onTestFinished(() => expiry.close());
  const agent = cluster.agent('m1');
  await agent.announce(buildMachine('m1'));
  await claims.write('m1', ['a.service']);
  if (key !== 'unseen') expiry.observe(await registry.assignments());
  for (let beat = 0; beat < 3; beat += 1) {
    await agent.renew(buildMachine('m1'));
    expiry.recordIndex(await history.readStoreIndex());
    await clock.advance(10_000);
  }
  await agent.leave();
  if (key === 'recreated') {
    await agent.renew(buildMachine('m1'));
    await agent.leave();
    expiry.recordIndex(await history.readStoreIndex());
  }
  expiry.observe(await registry.assignments());

  await clock.advance(remainingMs - 1);
  await expiry.lookUpHeartbeats(['m1']);
  expect((await expiry.revokeExpired(['m1'])).unexpired).toEqual(new Set(['m1']));
  await clock.advance(1);
  await expiry.lookUpHeartbeats(['m1']);
  expect((await expiry.revokeExpired(['m1'])).unexpired).toEqual(new Set());
  expect(await claims.list()).toEqual([]);
});
