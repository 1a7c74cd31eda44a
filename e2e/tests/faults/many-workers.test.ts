// Tests the production preset with 50 workers and 100 units. `--workers N` sets another size, and 0
// skips the tests. They share one cluster, without a reset in between.
import type { Cluster, NodePlan } from '@corral/cluster';
import { describeProblems, saveTestLogs } from '@corral/cluster';
import { errorMessage, systemClock } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { expect, sharedTest } from 'corral/vitest';
import type { TestSpec } from 'corral/vitest';
import { describe } from 'vitest';
import { cpuLimitSkipReason, whileStarved } from './support/cpu-limit.js';
import { failoverMode, usesContainers } from './support/matrix-test.js';
import { UnitLog, loggingUnitText } from './support/unit-log.js';

const workers = parseWorkers(process.env['CORRAL_WORKERS'] || '50');
/** fleet moves units only while most machines are up. */
const lostWorkerCount = Math.min(5, Math.floor(workers / 2));
const units = Array.from({ length: 2 * workers }, (_, i) => `app${i + 1}.service`);
/** The `agent_ttl` that `up` chooses. */
const ttlSeconds = workers > 20 ? workers : 10;
/** A machine that has stopped its heartbeats expires within this time. */
const rateWindowMs = 2_000 * ttlSeconds;
const starvationMs = Math.max(60_000, 3_000 * ttlSeconds);
const recoveryTimeoutMs = 180_000;
/** Allows for periodic requests that fall into one window and not into another. */
const rateTolerance = 1.25;
/**
 * Requests per second. In each TTL, a machine sends six heartbeats, two lease reads and two watches, and a
 * unit's three keys are refreshed up to 2.4 times. The leading engine reads the store's index 24 times.
 * The rounds of the leading and standby engines add a constant.
 */
const idleRateMax = (12 * (workers + 3) + 7.5 * units.length + 24) / ttlSeconds + 5;

const test = sharedTest
  .extend('unitNames', { scope: 'file' }, () => units)
  .extend('unitLog', { scope: 'file' }, ({ unitNames }, { onCleanup }) => {
    const unitLog = new UnitLog(unitNames);
    onCleanup(() => unitLog.remove());
    return unitLog;
  })
  .extend('spec', { scope: 'file' }, ({ unitLog }): TestSpec => ({
    preset: 'production',
    workers,
    runtime: usesContainers ? 'docker' : 'process',
    store: 'corral',
    failover: failoverMode,
    mount: [unitLog.mount],
  }))
  /** Starts the units, and then measures the requests per second before any fault. */
  .extend('idleRate', { scope: 'file' }, async ({ booted, unitLog }) => {
    await waitUntilNone('after the boot', () => findNodeProblems(booted));
    for (const unit of units) await booted.fleet().start(unit, loggingUnitText);
    await waitUntilSettled('after the units were submitted', booted, unitLog);
    const registrations = await readRegistrations(booted);
    const rate = await measureRequestRate(booted);
    expect(
      await listExpired(booted, registrations),
      'machines that expired without a fault',
    ).toEqual([]);
    expect(rate, 'requests per second of the idle cluster').toBeGreaterThan(0);
    expect(rate, 'requests per second of the idle cluster').toBeLessThan(idleRateMax);
    return rate;
  })
  .extend('cluster', async ({ booted, task }, { onCleanup }) => {
    onCleanup(async () => {
      if (task.result?.state !== 'fail') return;
      const dir = `test-results/${booted.name}/${task.id}`;
      process.stderr.write(`${await saveTestLogs(booted, dir, process.env)}\n`);
    });
    // A failed test may have left its faults.
    await booted.heal();
    return booted;
  });

if (workers === 0) reportNotTested('the cluster with many workers is not tested: --workers is 0');

describe.runIf(workers > 0)(`${workers} workers with ${units.length} units`, () => {
  test(`move only the units of a lost leader and ${lostWorkerCount} workers`, async ({
    cluster,
    unitLog,
    idleRate,
  }) => {
    const histories = unitLog.read();
    const busyWorkers = cluster.plan.nodes.filter(
      ({ name, role }) => role === 'worker' && histories.some(({ hosts }) => hosts.includes(name)),
    );
    expect(busyWorkers.length, 'workers with a unit').toBeGreaterThanOrEqual(lostWorkerCount);
    // fleet's leading engine is lost too, as etcd's leader or as one of the workers.
    const engine = await findEngineNode(cluster);
    if (engine.role === 'central' && engine.name !== (await cluster.waitFor.leader()).name)
      await cluster.moveLeader(engine.name);
    const candidates = [await cluster.waitFor.leader(), engine, ...busyWorkers].filter(
      (node, i) => i === 0 || node.role === 'worker',
    );
    const lostNodes = [...new Set(candidates.map(({ name }) => name))].slice(
      0,
      1 + lostWorkerCount,
    );
    const lostUnits = histories
      .filter(({ hosts }) => hosts.some((host) => lostNodes.includes(host)))
      .map(({ unit }) => unit);
    const fault = `the loss of ${lostNodes.join(', ')}`;
    const findWrongRuns = (): readonly string[] =>
      unitLog.describe(
        ({ unit, hosts, startCount, hasOverlap }) =>
          hasOverlap || hosts.length !== 1 || startCount !== (lostUnits.includes(unit) ? 2 : 1),
      );

    await Promise.all(
      lostNodes.map((node) => cluster.kill(node).then(() => unitLog.recordKill(node))),
    );
    await waitUntilNone(`after ${fault}`, () => findUnitProblems(cluster, unitLog));
    expect(findWrongRuns(), `units that restarted or ran twice after ${fault}`).toEqual([]);

    await cluster.heal();
    await waitUntilSettled(`after healing ${fault}`, cluster, unitLog);
    await waitUntilIdle(`after healing ${fault}`, cluster, unitLog, idleRate);
    expect(findWrongRuns(), `units that restarted or ran twice after healing ${fault}`).toEqual([]);
  });

  // Units may run twice during the fault, because a starved fleetd cannot stop them in time.
  test('recover from CPU starvation', async ({ cluster, unitLog, idleRate, skip }) => {
    const skipReason = cpuLimitSkipReason();
    if (skipReason !== undefined) {
      reportNotTested(skipReason);
      skip(skipReason);
    }
    await waitUntilSettled('before the starvation', cluster, unitLog);
    const registrations = await readRegistrations(cluster);

    await whileStarved(cluster, () => systemClock.sleep(starvationMs));

    const endedAt = systemClock.now();
    await waitUntilSettled('after the starvation', cluster, unitLog);
    process.stdout.write(`recovered in ${Math.round((systemClock.now() - endedAt) / 1_000)} s\n`);
    const expired = await listExpired(cluster, registrations);
    const message = `the fault was too weak: it expired only the machines [${expired.join(', ')}]`;
    expect(expired.length, message).toBeGreaterThan(registrations.size / 2);
    await waitUntilIdle('after the starvation', cluster, unitLog, idleRate);
  });
});

function parseWorkers(text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  throw new Error(`CORRAL_WORKERS ${text}: must be a whole number`);
}

/** Waits until `findProblems` returns none. On timeout, the error lists the last problems. */
async function waitUntilNone(
  phase: string,
  findProblems: () => Promise<readonly string[]>,
): Promise<void> {
  const deadline = systemClock.now() + recoveryTimeoutMs;
  for (;;) {
    const problems = await findProblems().catch((error: unknown) => [errorMessage(error)]);
    if (problems.length === 0) return;
    if (systemClock.now() > deadline)
      throw new Error(`${phase}, for ${recoveryTimeoutMs / 1_000} s:\n  ${problems.join('\n  ')}`);
    await systemClock.sleep(2_000);
  }
}

function waitUntilSettled(phase: string, cluster: Cluster, unitLog: UnitLog): Promise<void> {
  return waitUntilNone(phase, () => findAllProblems(cluster, unitLog));
}

/** Waits for a whole window at the idle request rate, in which no unit starts or stops. */
function waitUntilIdle(
  phase: string,
  cluster: Cluster,
  unitLog: UnitLog,
  idleRate: number,
): Promise<void> {
  return waitUntilNone(phase, async () => {
    const descriptions = unitLog.describe(() => true);
    const rate = await measureRequestRate(cluster);
    const rateProblem = `the members get ${rate.toFixed(1)} requests per second, and got ${idleRate.toFixed(1)} when idle`;
    return [
      ...(rate > idleRate * rateTolerance ? [rateProblem] : []),
      ...unitLog.describe(({ description }) => !descriptions.includes(description)),
      ...(await findAllProblems(cluster, unitLog)),
    ];
  });
}

/** Reads the status last, because polling every node would take much of the CPU that the recovery needs. */
async function findAllProblems(cluster: Cluster, unitLog: UnitLog): Promise<readonly string[]> {
  const problems = await findUnitProblems(cluster, unitLog);
  return problems.length > 0 ? problems : findNodeProblems(cluster);
}

async function findNodeProblems(cluster: Cluster): Promise<readonly string[]> {
  const { state, nodes } = await cluster.status();
  if (state !== 'healthy') {
    const descriptions = nodes
      .filter((node) => node.role === 'central' || node.state !== 'running')
      .map(
        ({ name, state: nodeState, raft }) =>
          `${name} is ${raft?.role ?? `${nodeState}, without a Raft status`}`,
      )
      .concat(describeProblems({ nodes }));
    throw new Error(`the cluster's state is ${state}: ${descriptions.join('; ')}`);
  }
  const registrations = await readRegistrations(cluster);
  return nodes
    .filter(({ name }) => !registrations.has(name))
    .map(({ name }) => `${name} is not registered in fleet`);
}

/** Each unit must run exactly once, on the node that fleet reports. */
async function findUnitProblems(cluster: Cluster, unitLog: UnitLog): Promise<readonly string[]> {
  const problems = unitLog.describe(({ hosts }) => hosts.length !== 1);
  if (problems.length > 0) return problems;
  const status = await cluster.fleet().status();
  return unitLog.read().flatMap(({ unit, hosts, description }) => {
    const { places = [] } = status.units.find(({ name }) => name === unit) ?? {};
    const report = places.map(({ sub, node }) => `${sub} on ${node}`).join(', ');
    if (report === `running on ${hosts.join()}`) return [];
    return `${description}, but fleet reports it ${report || 'nowhere'}`;
  });
}

async function findEngineNode(cluster: Cluster): Promise<NodePlan> {
  await using client = await cluster.client();
  const { node } = await client.keys.get('/_coreos.com/fleet/lease/engine-leader', {
    quorum: true,
  });
  const holder = cluster.plan.nodes.find(
    ({ machineId }) => node.value?.includes(machineId) === true,
  );
  if (holder === undefined) throw new Error(`no node holds the engine lease ${node.value}`);
  return holder;
}

/** Returns the index at which each node's key in fleet was created. Heartbeats do not change it. */
async function readRegistrations(cluster: Cluster): Promise<ReadonlyMap<string, number>> {
  await using client = await cluster.client();
  const { node } = await client.keys.get('/_coreos.com/fleet/machines', {
    recursive: true,
    quorum: true,
  });
  const keys = node.nodes.flatMap((machine) => machine.nodes);
  return new Map(
    cluster.plan.nodes.flatMap(({ name, machineId }) =>
      keys
        .filter(({ key }) => key.endsWith(`/${machineId}/object`))
        .map(({ createdIndex }) => [name, createdIndex] as const),
    ),
  );
}

async function listExpired(
  cluster: Cluster,
  registrations: ReadonlyMap<string, number>,
): Promise<readonly string[]> {
  const current = await readRegistrations(cluster);
  return [...registrations.keys()].filter((node) => current.get(node) !== registrations.get(node));
}

/** Returns the v2 requests per second that all members receive together. */
async function measureRequestRate(cluster: Cluster): Promise<number> {
  const members = cluster.plan.nodes.filter(({ role }) => role === 'central');
  const rates = members.map(async ({ name }) => {
    const countRequests = (): Promise<number> => cluster.metric(name, 'etcd_http_received_total');
    const [countBefore, startedAt] = [await countRequests(), systemClock.now()];
    await systemClock.sleep(rateWindowMs);
    return (1_000 * ((await countRequests()) - countBefore)) / (systemClock.now() - startedAt);
  });
  return (await Promise.all(rates)).reduce((total, rate) => total + rate, 0);
}
