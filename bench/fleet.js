// Measures how long fleet takes to schedule units, and how many requests idle machines send to the
// store.
//
//   node bench/fleet.js [--units 1000] [--machines 5] [--runs 3]
//
// The store and every machine's fleetd run in this process. The units are fakes, so that only fleet
// is measured and not the programs that it starts.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { EtcdClient } from '@corral/etcd-client';
import { Fleetd, Registry, parseUnitText } from '@corral/fleet';
import { randomPrng, silentLogger, systemClock } from '@corral/kit';
import { startEmbeddedStore } from '@corral/kv-raft';
import { FakeUnits } from '@corral/units/testing';

const stringOption = /** @type {const} */ ({ type: 'string' });
const { values } = parseArgs({
  options: { units: stringOption, machines: stringOption, runs: stringOption },
});
const units = Number(values.units ?? 1000);
const machines = Number(values.machines ?? 5);
const runs = Number(values.runs ?? 3);
const idleSeconds = 20;
const batchSize = 10;
/** @param {readonly number[]} list */
const median = (list) => [...list].sort((a, b) => a - b)[Math.floor(list.length / 2)] ?? NaN;

const dir = mkdtempSync(join(tmpdir(), 'corral-fleet-'));
const clock = systemClock;
const logger = silentLogger;
try {
  const results = [];
  for (let run = 1; run <= runs; run += 1) results.push(await measure(join(dir, String(run))));
  const seconds = results.map(({ placedMs }) => placedMs / 1_000);
  const rates = results.map(({ requests }) => requests / idleSeconds);
  console.log(
    `${units} units on ${machines} machines, from the first launch until all run: ` +
      `median ${median(seconds).toFixed(1)} s, max ${Math.max(...seconds).toFixed(1)} s of ${runs}`,
  );
  console.log(`requests a second at the store afterwards: median ${median(rates).toFixed(1)}`);
} finally {
  rmSync(dir, { recursive: true, force: true });
}

/** @param {string} dataDir */
async function measure(dataDir) {
  /** @param {unknown} error */
  const onFatal = (error) => {
    throw error;
  };
  const store = await startEmbeddedStore({
    dataDir,
    clock,
    logger,
    prng: randomPrng(),
    pid: process.pid,
    onFatal,
  });
  let requests = 0;
  const endpoints = [store.clientUrl];
  const fleet = Array.from({ length: machines }, (_, i) =>
    startFleetd(`m${i + 1}`, { endpoints, onRequest: () => (requests += 1) }),
  );
  const client = new EtcdClient({ endpoints });
  const registry = new Registry({ etcd: client, logger });
  const countRunning = async () => {
    const states = await Promise.all(fleet.map(({ fakeUnits }) => fakeUnits.states()));
    return states.flat().filter(({ activeState }) => activeState === 'active').length;
  };
  while ((await registry.assignments()).machines.size < machines) await clock.sleep(20);

  const startMs = clock.now();
  const options = parseUnitText('[Service]\nExecStart=/bin/sleep 60\n');
  // Submit in concurrent batches, as several fleetctl users would.
  for (let i = 0; i < units; i += batchSize) {
    const batch = Array.from(
      { length: Math.min(batchSize, units - i) },
      (_, j) => `u${i + j}.service`,
    );
    await Promise.all(
      batch.map((name) => registry.createUnit({ name, options, targetState: 'launched' })),
    );
  }
  while ((await countRunning()) < units) await clock.sleep(20);
  const placedMs = clock.now() - startMs;
  // Wait until all unit states have been published.
  await clock.sleep(5_000);
  requests = 0;
  await clock.sleep(idleSeconds * 1_000);
  const idleRequests = requests;

  await Promise.all(fleet.map(({ daemon }) => daemon.abandon()));
  client.close();
  await store.close();
  return { placedMs, requests: idleRequests };
}

/** @param {string} machineId @param {ConstructorParameters<typeof Fleetd>[0]['etcd']} etcd */
function startFleetd(machineId, etcd) {
  const fakeUnits = new FakeUnits();
  const daemon = new Fleetd({
    config: {
      keyPrefix: '/_coreos.com/fleet/',
      engineIntervalMs: 2_000,
      agentTtlMs: 30_000,
      metadata: new Map(),
      pageLimit: 100,
      reportsPort: 0,
      isEngineDisabled: false,
      isWatching: true,
      isFencing: true,
      movesInMinority: false,
    },
    etcd,
    machineId,
    clock,
    logger,
    units: fakeUnits,
    publicIp: () => `10.0.0.${machineId.slice(1)}`,
    fenceMemory: { ageMs: () => undefined, keep: () => undefined },
  });
  return { daemon, fakeUnits };
}
