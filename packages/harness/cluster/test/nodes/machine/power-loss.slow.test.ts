// Cuts the power of three members under load. CORRAL_POWER_LOSSES sets the number of rounds, and
// CORRAL_SEED the faults and what they lose.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { randomPrng, seededPrng, systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { writeCode } from '../../../src/model/installation/code-files.js';
import { healthyMachineRule } from '../../../src/model/runtime/machine-faults.js';
import type { PowerLossResult } from '../../../src/model/runtime/machine-faults.js';
import type { NodeHandle } from '../../../src/model/runtime/runtime.js';
import { UndoLog } from '../../../src/nodes/machine/preload/undo-log.js';
import { waitUntil } from '../../support/process-node.js';
import { startProcessRuntime } from '../../support/process-runtime.js';
import { buildUnsyncedStore, listKeys, put, totalLossSeed } from './store-access.js';

const roundCount = Number(process.env['CORRAL_POWER_LOSSES'] ?? 6);
const seed = Number(process.env['CORRAL_SEED'] ?? randomPrng().below(2 ** 31));
/** Large enough to fill a log segment every few rounds. */
const largeValue = 'x'.repeat(100_000);

it('loses acknowledged writes in a power loss of all nodes if the store does not sync', async () => {
  const nodes = await startMembers();
  await put(nodes[0]!, '/keys/synced');
  const code = await buildUnsyncedStore();
  for (const node of nodes) writeCode(node.devDir, 'etcd2', code);
  // Stop all members first. One that still ran the old build could sync an entry that the others later lose.
  await Promise.all(nodes.map((node) => node.stop()));
  await Promise.all(nodes.map((node) => node.start()));
  await waitForWrite(nodes[0]!);
  await put(nodes[0]!, '/keys/unsynced');

  await cutPower(nodes, () => totalLossSeed);
  await Promise.all(nodes.map((node) => node.start()));
  await waitForWrite(nodes[0]!);

  expect(await listKeys(nodes[0]!, '/keys')).toEqual(['/keys/synced']);
});

it('syncs a generated certificate and its key, because a damaged key would stop the member', async () => {
  const [node] = await startMembers(1, { ETCD_PEER_AUTO_TLS: 'true' });
  const root = (await node!.inspect()).root!;
  await node!.kill();
  const log = new UndoLog(join(root, '../undo'));
  log.refresh();
  const unsyncedInodes = log.records.flatMap(({ owners }) => owners);

  for (const name of ['cert.pem', 'key.pem']) {
    const { ino } = statSync(join(root, 'var/lib/etcd2/fixtures/peer', name), { bigint: true });
    expect(unsyncedInodes, name).not.toContain(String(ino));
  }
});

it(
  `loses no acknowledged write in ${roundCount} power losses under load (CORRAL_SEED=${seed})`,
  { timeout: 60_000 * (roundCount + 1) },
  async () => {
    const nodes = await startMembers();
    const results: PowerLossResult[] = [];
    const acknowledgedByDir = new Map<string, readonly string[]>();
    const expectKeys = async (node: NodeHandle, dir: string): Promise<void> => {
      let keys = new Set<string>();
      const read = async (): Promise<boolean> =>
        Boolean((keys = new Set(await listKeys(node, dir))));
      await waitUntil(`a read on ${node.plan.name}`, () => read().catch(() => false));
      const lostKeys = acknowledgedByDir.get(dir)!.filter((key) => !keys.has(key));
      expect(lostKeys, `keys lost on ${node.plan.name}`).toEqual([]);
    };

    for (let round = 0; round < roundCount; round += 1) {
      const dir = `/round-${round}`;
      const load = startLoad(nodes, dir);
      try {
        results.push(...(await runRound(nodes, round, seededPrng(seed).fork(dir), load.keys)));
      } finally {
        await load.stop();
      }
      acknowledgedByDir.set(dir, load.keys);
      await Promise.all(nodes.map((node) => node.machine!.setRule(healthyMachineRule)));
      await Promise.all(nodes.map((node) => node.start()));
      await Promise.all(nodes.map((node) => expectKeys(node, dir)));
    }
    for (const dir of acknowledgedByDir.keys())
      await Promise.all(nodes.map((node) => expectKeys(node, dir)));

    const total = (field: keyof PowerLossResult): number =>
      results.reduce((sum, result) => sum + result[field], 0);
    const { root } = await nodes[0]!.inspect();
    const list = (dir: string, suffix: string): readonly string[] =>
      readdirSync(join(root!, 'var/lib/etcd2/member', dir)).filter((name) => name.endsWith(suffix));
    const summary = {
      acknowledgedKeys: [...acknowledgedByDir.values()].flat().length,
      keptWrites: total('keptWrites'),
      tornWrites: total('tornWrites'),
      lostWrites: total('lostWrites'),
      segmentRolls: Math.max(...list('wal', '.wal').map((name) => parseInt(name, 16))),
      lastSnapshot: list('snap', '.snap').toSorted().at(-1),
    };
    console.log(`${roundCount} power losses: ${JSON.stringify(summary)}`);
    // Only writes of data count, so this fails if no power loss hit a write in flight.
    expect(summary.lostWrites + summary.tornWrites).toBeGreaterThan(0);
    expect(summary.segmentRolls).toBeGreaterThan(0);
    expect(summary.lastSnapshot).toBeDefined();
  },
);

/** Every second round hits all nodes. Two of three have slow disks, which keeps writes to the log unsynced. */
async function runRound(
  nodes: readonly NodeHandle[],
  round: number,
  prng: Prng,
  keys: readonly string[],
): Promise<readonly PowerLossResult[]> {
  const waitForKeys = (count: number): Promise<unknown> => {
    const target = keys.length + count;
    return waitUntil(`${count} more writes in round ${round}`, () => keys.length >= target);
  };
  const first = prng.below(nodes.length);
  const count = round % 2 === 0 ? nodes.length : 1 + prng.below(2);
  const victims = [...nodes, ...nodes].slice(first, first + count);
  await waitForKeys(20 + prng.below(100));
  if (round % 3 !== 2) {
    const rule = { ...healthyMachineRule, syncDelayMs: 10 + prng.below(70) };
    await Promise.all(victims.map((node) => node.machine!.setRule(rule)));
    await waitForKeys(1 + prng.below(30));
  }
  if (prng.next() < 0.3) {
    await victims[0]!.pause();
    await systemClock.sleep(prng.below(200));
  }
  return cutPower(victims, () => prng.below(2 ** 31));
}

async function cutPower(
  nodes: readonly NodeHandle[],
  nextSeed: () => number,
): Promise<readonly PowerLossResult[]> {
  await Promise.all(nodes.map((node) => node.kill()));
  return Promise.all(nodes.map((node) => node.machine!.loseUnsyncedData(nextSeed())));
}

/** `keys` grows with each acknowledged write of a new key. */
function startLoad(
  nodes: readonly NodeHandle[],
  dir: string,
): { readonly keys: readonly string[]; stop(): Promise<unknown> } {
  const keys: string[] = [];
  const stopping = new AbortController();
  const runClient = async (node: NodeHandle, client: number): Promise<void> => {
    for (let count = 0; !stopping.signal.aborted; count += 1) {
      const key = `${dir}/${client}-${count}`;
      const signal = AbortSignal.any([stopping.signal]);
      try {
        if (client < nodes.length) await put(node, '/large', { value: largeValue }, signal);
        else keys.push((await put(node, key, {}, signal)).key);
      } catch {
        await systemClock.sleep(20);
      }
    }
  };
  const clients = [...nodes, ...nodes, ...nodes, ...nodes].map(runClient);
  return {
    keys,
    stop() {
      stopping.abort();
      return Promise.all(clients);
    },
  };
}

async function startMembers(central = 3, settings = {}): Promise<readonly NodeHandle[]> {
  const spec = { central, workers: 0, cloudConfigs: {}, ignoreUnknown: false, isBare: true };
  const { runtime, plan, log, close } = await startProcessRuntime('power-loss', spec);
  await runtime.setPlan(plan);
  const nodes = plan.nodes.map((node) =>
    runtime.create({ ...node, store: { ...node.store, ETCD_SNAPSHOT_COUNT: '100', ...settings } }),
  );
  onTestFinished(async ({ task }) => {
    // A start has no timeout of its own, so only the logs can explain a member that never became ready.
    if (task.result?.state === 'fail')
      console.log(log.lines, ...(await Promise.all(nodes.map(describeMember))));
    await Promise.all(nodes.map((node) => node.kill()));
    await close();
  });
  await Promise.all(nodes.map((node) => node.start()));
  await waitForWrite(nodes[0]!);
  return nodes;
}

async function describeMember(node: NodeHandle): Promise<string> {
  const [info, lines] = await Promise.all([node.inspect(), node.lastLogLines(40)]);
  return `\n${node.plan.name}: ${JSON.stringify(info)}\n${lines.join('\n')}`;
}

function waitForWrite(node: NodeHandle): Promise<unknown> {
  return waitUntil('a write', () => put(node, '/ready').then(Boolean, () => false));
}
