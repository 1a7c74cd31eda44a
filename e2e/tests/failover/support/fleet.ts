// Boots fleet clusters for the stories, and runs units that record their own starts and stops.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { withNodeImage } from '@corral/cluster/testing';
import { errorMessage, poll, systemClock } from '@corral/kit';
import { expect, failoverTest } from 'corral/vitest';
import type { Cluster } from 'corral/vitest';
import { pollNodes } from '../../../support/helpers.js';
import {
  canRunUnits,
  canUseContainers,
  runScript,
  signalTemplate,
  signalUnit,
  unitRuntime,
} from './machines.js';

/** One execution of a unit. All nodes share the clock of one kernel. */
export type Run = {
  readonly unit: string;
  readonly node: string;
  readonly startMs: number;
  /** Undefined while the unit runs. */
  readonly stopMs: number | undefined;
};

type StoryTest = (title: string, story: (context: { cluster: Cluster }) => Promise<void>) => void;

/** Long enough that a busy host does not cost a healthy machine its units. */
const agentTtlsMs = { docker: 12_000, process: 7_000 };
export const agentTtlMs = agentTtlsMs[unitRuntime];
/** An engine waits one more TTL after an outage, and two if machines do not respond to its poll. */
const moveTimeoutMs = ({ plan }: Cluster): number => 5 * agentTtlsMs[plan.runtime];
/** A boot empties /run, so a killed node leaves no run that seems to last. */
const runLog = '/run/unit-runs.log';
/** The global unit of `waitForAgents`. */
export const markerUnit = 'marker.service';
const canRunFleet = canRunUnits('fleet');

/** A reset keeps fleet's units, so each story needs its own `name`, which gives it a new cluster. */
export function fleetTest(
  name: string,
  size: { readonly central: number; readonly workers: number },
  { needsContainers = false } = {},
): StoryTest {
  const runtime = needsContainers ? ('docker' as const) : unitRuntime;
  const canRun = needsContainers ? canUseContainers(`fleet with ${name}`) : canRunFleet;
  const cloudConfig = (etcdOptions: string) => ({
    file: `${name.replaceAll(' ', '-')}.yaml`,
    text: `#cloud-config
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/3f1c9a7be2d04c58a6e1b7d09c4f2e85
    listen-client-urls: http://0.0.0.0:2379
${etcdOptions}
  fleet:
    agent_ttl: ${agentTtlsMs[runtime] / 1_000}s
    engine_reconcile_interval: 1
    etcd_request_timeout: 1.5
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
    - ${JSON.stringify(signalTemplate('fleet'))}
`,
  });
  const cloudConfigs = {
    central: cloudConfig(`    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-peer-urls: http://$private_ipv4:2380`),
    worker: cloudConfig('    proxy: on'),
  };
  const test = failoverTest
    .extend('spec', { ...size, runtime, cloudConfigs })
    .extend('apis', ['v2'])
    .runIf(canRun).concurrent;
  return (title, story) => test(withNodeImage(title, runtime), story);
}

/** Returns the text of a unit that runs until it is stopped, or of a job that ends at once. */
export function unitText(xFleet: readonly string[] = [], type = 'simple'): string {
  const record = (event: string): string => `echo %n ${event} $$(date +%%s%%3N) >>${runLog}`;
  return `[Service]
Type=${type}
ExecStart=/bin/sh -c '${record('start')}${type === 'oneshot' ? '' : '; exec sleep infinity'}'
ExecStopPost=/bin/sh -c '${record('stop')}'

[X-Fleet]
${xFleet.join('\n')}
`;
}

/** Reads the runs since each node's last boot. Nodes that are down or paused are left out. */
export async function readRuns(cluster: Cluster): Promise<readonly Run[]> {
  const { nodes } = await cluster.status({ units: false });
  const runningNodes = nodes.filter(({ state }) => state === 'running');
  const runsByNode = runningNodes.map(async ({ name: node, root }) => {
    const log = await readRunLog(cluster, node, root);
    const events = log.split('\n').map((line) => line.split(' '));
    return events.flatMap(([unit = '', event, ms], i) => {
      if (event !== 'start') return [];
      const stop = events.slice(i + 1).find(([name, next]) => name === unit && next === 'stop');
      return { unit, node, startMs: Number(ms), stopMs: stop && Number(stop[2]) };
    });
  });
  return (await Promise.all(runsByNode)).flat();
}

/** Reads from the node's directory on the host if it has one, because a command on the node needs a new sandbox. */
async function readRunLog(cluster: Cluster, node: string, root: string | null): Promise<string> {
  if (root === null) return runScript(cluster, node, `[ ! -e ${runLog} ] || cat ${runLog}`);
  const path = join(root, runLog);
  return existsSync(path) ? readFileSync(path, 'utf8') : '';
}

export function isRunning({ stopMs }: Run): boolean {
  return stopMs === undefined;
}

/** Returns the nodes on which `unit` runs now. */
export function listHosts(runs: readonly Run[], unit: string): readonly string[] {
  return runs.filter((run) => run.unit === unit && isRunning(run)).map(({ node }) => node);
}

export function describeRuns(runs: readonly Run[]): string {
  const texts = runs.map(
    (run) => `${run.unit} ${isRunning(run) ? 'runs' : 'stopped'} on ${run.node}`,
  );
  return texts.join(', ') || 'no unit has started';
}

/** Asserts that no unit started on a node while it ran on another, or only on `oldNode`. */
export function expectNoDoubleRun(runs: readonly Run[], oldNode?: string): void {
  const overlaps = runs
    .filter(({ node }) => node === (oldNode ?? node))
    .flatMap((first) =>
      runs
        .filter(({ unit, node }) => unit === first.unit && node !== first.node)
        .filter(({ startMs }) => first.startMs <= startMs && startMs < (first.stopMs ?? Infinity))
        .map(({ unit, node }) => `${unit} ran on ${first.node} and ${node} at the same time`),
    );
  if (overlaps.length > 0) expect.fail(`${overlaps.join('; ')}\n${JSON.stringify(runs)}`);
}

/** Asserts that each of the `earlier` runs is unchanged in `runs`. */
export function expectUndisturbed(
  runs: readonly Run[],
  earlier: readonly Run[],
  when: string,
): void {
  const stopped = describeMissing(earlier, runs);
  if (stopped !== '') expect.fail(`fleet needlessly stopped ${stopped} ${when}`);
}

/** Like `expectUndisturbed`, and no other run has started. */
export function expectSameRuns(runs: readonly Run[], earlier: readonly Run[], when: string): void {
  expectUndisturbed(runs, earlier, when);
  const started = describeMissing(runs, earlier);
  if (started !== '') expect.fail(`fleet needlessly started ${started} ${when}`);
}

/** Names those of `runs` that `others` lacks. */
function describeMissing(runs: readonly Run[], others: readonly Run[]): string {
  return runs
    .filter((run) => !others.some((other) => isDeepStrictEqual(run, other)))
    .map(({ unit, node }) => `${unit} on ${node}`)
    .join(', ');
}

export function waitForRuns(
  cluster: Cluster,
  description: string,
  condition: (runs: readonly Run[]) => boolean,
  timeoutMs = moveTimeoutMs(cluster),
): Promise<readonly Run[]> {
  let runs: readonly Run[] = [];
  const check = async (): Promise<readonly Run[] | undefined> => {
    runs = await readRuns(cluster);
    return condition(runs) ? runs : undefined;
  };
  return pollNodes(description, check, timeoutMs).catch((error: unknown) => {
    throw new Error(`${errorMessage(error)} (${describeRuns(runs)})`, { cause: error });
  });
}

/** Waits until the units of `runs` have started on other nodes than `lostNodes`. */
export async function waitForMove(
  cluster: Cluster,
  runs: readonly Run[],
  lostNodes: readonly string[],
): Promise<readonly Run[]> {
  const units = runs.filter((run) => isRunning(run) && lostNodes.includes(run.node));
  const description = `the units of ${lostNodes.join(' and ')} to move`;
  const isElsewhere = (node: string): boolean => !lostNodes.includes(node);
  for (const { unit, node } of units)
    await waitUntilReported(cluster, unit, `in place of the lost ${node}`, (nodes) =>
      nodes.some(isElsewhere),
    );
  return waitForRuns(cluster, description, (current) =>
    units.every(({ unit }) => listHosts(current, unit).some(isElsewhere)),
  );
}

/** Waits until all machines have registered. */
export async function waitForMachines(cluster: Cluster): Promise<void> {
  await using v2 = await cluster.client();
  await pollRegistry(cluster, 'not all machines registered with fleet', async () => {
    const { node } = await v2.keys.get('/_coreos.com/fleet/machines', {
      recursive: true,
      quorum: true,
    });
    const keys = node.nodes.filter(({ nodes }) => nodes.length > 0).map(({ key }) => key);
    const missing = cluster.plan.nodes.filter(
      ({ machineId }) => !keys.some((key) => key.endsWith(machineId)),
    );
    if (missing.length > 0)
      throw new Error(`it lacks ${missing.map(({ name }) => name).join(', ')}`);
  });
}

/** Starts a new unit for each machine that runs none. fleet gives a unit to the machine with the fewest. */
export async function occupyMachines(cluster: Cluster): Promise<readonly Run[]> {
  await waitForMachines(cluster);
  // An engine may plan with a view that is one read behind. The first unit brings its list of machines up
  // to date. The others arrive in the order in which it places them, so that all views give one result.
  const runs = await startUnits(cluster, await readRuns(cluster), 1);
  const occupied = await startUnits(cluster, runs, listIdle(cluster, runs).length);
  expect(
    listIdle(cluster, occupied),
    `fleet left machines without a unit (${describeRuns(occupied)})`,
  ).toEqual([]);
  return occupied;
}

function listIdle({ plan }: Cluster, runs: readonly Run[]): readonly string[] {
  const busyNodes = runs.filter(isRunning).map(({ node }) => node);
  return plan.nodes.map(({ name }) => name).filter((name) => !busyNodes.includes(name));
}

/** Starts `count` new units if a machine is idle, and returns all runs once they run. */
async function startUnits(
  cluster: Cluster,
  runs: readonly Run[],
  count: number,
): Promise<readonly Run[]> {
  if (listIdle(cluster, runs).length === 0) return runs;
  const names = Array.from({ length: count }, (_, i) => `app${runs.length + i}.service`).toSorted();
  for (const name of names) await cluster.fleet().start(name, unitText());
  for (const name of names)
    await waitUntilReported(cluster, name, 'on any machine', (nodes) => nodes.length > 0);
  return waitForRuns(cluster, 'the new units to run', (current) =>
    names.every((name) => listHosts(current, name).length > 0),
  );
}

/**
 * Starts a global unit and waits until it runs everywhere, which proves that each agent has acted on
 * the current registry. Returns the runs of all other units.
 */
export async function waitForAgents(
  cluster: Cluster,
  marker = markerUnit,
): Promise<readonly Run[]> {
  await waitForMachines(cluster);
  await cluster.fleet().start(marker, unitText(['Global=true']));
  await waitUntilReported(
    cluster,
    marker,
    'on every machine',
    (nodes) => nodes.length === cluster.plan.nodes.length,
  );
  const runs = await waitForRuns(
    cluster,
    'a global unit on each machine',
    (current) => listHosts(current, marker).length === cluster.plan.nodes.length,
  );
  return runs.filter(({ unit }) => unit !== marker);
}

export async function signalFleetd(cluster: Cluster, node: string, signal: string): Promise<void> {
  await runScript(cluster, node, signalUnit('fleet', signal));
}

/** Waits for the nodes that the registry lists for a unit, which costs much less than polling the nodes. */
async function waitUntilReported(
  cluster: Cluster,
  unit: string,
  where: string,
  condition: (nodes: readonly string[]) => boolean,
): Promise<void> {
  await pollRegistry(cluster, `fleet did not start ${unit} ${where}`, async () => {
    const { places = [] } = (await cluster.fleet().unit(unit)) ?? {};
    const nodes = places.filter(({ sub }) => sub === 'running').map(({ node }) => node);
    if (!condition(nodes)) throw new Error(`it is listed on ${nodes.join(', ') || 'no machine'}`);
  });
}

/** Repeats `check` until it resolves. An election or a link fault makes single requests fail. */
async function pollRegistry(
  cluster: Cluster,
  failure: string,
  check: () => Promise<void>,
): Promise<void> {
  let reason = 'etcd did not respond';
  const attempt = (): Promise<boolean | undefined> =>
    check().then(
      () => true,
      (error: unknown) => void (reason = errorMessage(error)),
    );
  const timeoutMs = moveTimeoutMs(cluster);
  const options = { clock: systemClock, timeoutMs, intervalMs: 100, intervalMaxMs: 500 };
  await poll(attempt, { ...options, what: failure }).catch((error: unknown) => {
    throw new Error(`${failure} within ${timeoutMs} ms: ${reason}`, { cause: error });
  });
}
