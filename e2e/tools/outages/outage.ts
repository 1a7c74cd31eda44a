// Injects one fault while clients send requests to every member, and records what each kind of
// client observes.
import { randomUUID } from 'node:crypto';
import { poll, systemClock } from '@corral/kit';
import type { TestCluster } from '../test-cluster.js';
import {
  grantLease,
  hasKey,
  createV2Client,
  createV3Client,
  renewLease,
  watchIdleKey,
} from './client.js';
import type { RequestResult, ProbeClient } from './client.js';
import { delaySyncs } from './strace.js';

const slowDiskKinds = ['slow-leader', 'slow-follower', 'slow-all'] as const;
export const outageKinds = ['pause', 'kill', 'cut', 'stop', 'no-leader', ...slowDiskKinds] as const;
export type OutageKind = (typeof outageKinds)[number];

export type OutageOptions = {
  readonly hasV2: boolean;
  /** How long a slow disk delays each sync. */
  readonly syncDelayMs: number;
};

/** How a request ended, and how long its client waited. */
export type Outcome = { readonly result: string; readonly ms: number };
/** Outcomes by kind of client, such as "v3 put at a follower". */
export type Observations = ReadonlyMap<string, readonly Outcome[]>;

const clientsPerKind = 6;
const requestIntervalMs = 20;
/** A request that takes at most this long counts as unaffected by the outage. */
const slowThresholdMs = 60;
/**
 * Chosen so that the `leaseSeconds` lease, which is granted at the start, has nearly expired when
 * the outage begins.
 */
const warmUpMs = 4_000;
const leaseSeconds = 5;
/** Long enough for all of etcd's timeouts to expire. */
const outageMs = 10_000;
/** Leaves time for a request to time out even if it starts after two slow syncs. */
const slowDiskMs = 15_000;
/** The `no-leader` outage is short enough for pending writes to reach the new leader before they time out. */
const leaderlessMs = 5_000;

type ClientOutcome = Outcome & { readonly key?: string | undefined };
const unaffected: ClientOutcome = { result: 'ok', ms: 0 };

type RunningClient = {
  readonly label: string;
  readonly results: Promise<readonly RequestResult[]>;
};

export function isSlowDisk(kind: OutageKind): kind is (typeof slowDiskKinds)[number] {
  return slowDiskKinds.some((slowKind) => slowKind === kind);
}

export async function runOutage(
  cluster: TestCluster,
  kind: OutageKind,
  { hasV2, syncDelayMs }: OutageOptions,
): Promise<Observations> {
  const leader = await cluster.waitFor.leader();
  const { nodes } = await cluster.status({ units: false });
  const followers = nodes.filter(({ role, name }) => role === 'central' && name !== leader.name);
  const [followerUrl = '', otherUrl = ''] = followers.map(({ clientUrls }) => clientUrls[0]);
  const otherLocation = kind === 'slow-follower' ? 'at the slow follower' : 'at a follower';
  const [leaderUrl = ''] = leader.clientUrls;
  const stopController = new AbortController();
  const { signal } = stopController;

  const renewedLease = await grantLease(followerUrl, 60, 'renewed');
  await grantLease(followerUrl, leaseSeconds, 'expiring');
  const clients = [
    ...startClients(followerUrl, 'at a follower', { hasV2, signal }),
    ...startClients(otherUrl, otherLocation, { hasV2, signal }),
    ...startClients(leaderUrl, 'at the leader', { hasV2, signal }),
  ];
  const successTimes = writeAtFixedRate(followerUrl, signal);
  const watches = [false, true].map((requiresLeader) =>
    watchIdleKey(leaderUrl, { requiresLeader, signal }),
  );
  await systemClock.sleep(warmUpMs);

  const outageStartMs = systemClock.now();
  const cleanups: (() => Promise<unknown>)[] = [];
  const followerNames = followers.map(({ name }) => name);
  const slowNodes = {
    'slow-leader': [leader.name],
    'slow-follower': followerNames.slice(1),
    'slow-all': [leader.name, ...followerNames],
  };
  const faultInjected: Promise<unknown> = isSlowDisk(kind)
    ? Promise.all(slowNodes[kind].map((node) => delaySyncs(cluster, node, syncDelayMs, cleanups)))
    : injectOutage(cluster, leader.name, kind);
  // Renew only after the fault is in effect. An earlier renewal would still reach the leader.
  const renewal = faultInjected.then(() => renewLease(followerUrl, renewedLease, signal));
  const expiry = waitForExpiry(followerUrl, 'expiring');
  const durationMs = isSlowDisk(kind) ? slowDiskMs : outageMs;
  await systemClock.sleep(durationMs);
  stopController.abort();
  await faultInjected;
  await Promise.all(cleanups.map((cleanup) => cleanup()));
  await cluster.heal();
  await cluster.act(leader.name, 'start');
  await cluster.waitFor.healthy({ within: '60s' });

  const hasSameTerm = (await cluster.waitFor.leader()).raft?.term === leader.raft?.term;

  const sinceOutageStart = ({ result, endedAt }: RequestResult): Outcome => ({
    result,
    ms: Math.max(0, endedAt - outageStartMs),
  });
  const toDuration = ({ result, startedAt, endedAt }: RequestResult): Outcome => ({
    result,
    ms: endedAt - startedAt,
  });
  const [defaultWatch, requireLeaderWatch] = await Promise.all(watches);
  const observations = new Map<string, Outcome[]>();
  for (const { label, results } of clients) {
    const worst = findWorstOutcome(await results, outageStartMs);
    const { key } = worst;
    // Every request has completed or timed out by now, so this read shows whether a failed write
    // was applied.
    const isWritten = worst.result !== 'ok' && key && (await hasKey(followerUrl, key, true));
    const outcome = { result: `${worst.result}${isWritten ? ', yet written' : ''}`, ms: worst.ms };
    observations.set(label, [...(observations.get(label) ?? []), outcome]);
  }
  return new Map<string, readonly Outcome[]>([
    ...observations,
    ...(isSlowDisk(kind)
      ? [['election', [{ result: hasSameTerm ? 'no' : 'yes', ms: 0 }]] as const]
      : []),
    ['next write at a follower', [findLongestGap(await successTimes, outageStartMs)]],
    ['watch at the leader', defaultWatch === undefined ? [] : [sinceOutageStart(defaultWatch)]],
    [
      'watch at the leader that asks for one',
      requireLeaderWatch === undefined ? [] : [sinceOutageStart(requireLeaderWatch)],
    ],
    ['renewal of a lease at a follower', [toDuration(await renewal)]],
    ['end of a lease that nobody renews', [sinceOutageStart(await expiry)]],
  ]);
}

/** Each client reuses its connection from before the outage. */
function startClients(
  url: string,
  location: string,
  { hasV2, signal }: { readonly hasV2: boolean; readonly signal: AbortSignal },
): readonly RunningClient[] {
  return (['put', 'read'] as const).flatMap((operation) =>
    (hasV2 ? [createV3Client, createV2Client] : [createV3Client]).flatMap((createClient) =>
      Array.from({ length: clientsPerKind }, (_, i) => ({
        label: `${createClient === createV3Client ? 'v3' : 'v2'} ${operation} ${location}`,
        results: runClient(createClient(url, operation, `${operation}-${i}`), signal),
      })),
    ),
  );
}

/** Returns the requests that failed or were slow. */
async function runClient(
  client: ProbeClient,
  signal: AbortSignal,
): Promise<readonly RequestResult[]> {
  const results: RequestResult[] = [];
  while (!signal.aborted) {
    // Use a unique key, so that a later read can tell whether this write was applied.
    const response = await client.send(randomUUID());
    if (response.result !== 'ok' || response.endedAt - response.startedAt > slowThresholdMs)
      results.push(response);
    await systemClock.sleep(requestIntervalMs);
  }
  client.close();
  return results;
}

/** Returns the first request that failed during the outage, or else the slowest one. */
function findWorstOutcome(results: readonly RequestResult[], outageStartMs: number): ClientOutcome {
  const outcomes: readonly ClientOutcome[] = results
    .filter(({ endedAt }) => endedAt > outageStartMs)
    .map(({ result, startedAt, endedAt, key }) => ({
      result,
      ms: endedAt - Math.max(outageStartMs, startedAt),
      key,
    }));
  const longest = outcomes.reduce(
    (slowest, outcome) => (outcome.ms > slowest.ms ? outcome : slowest),
    unaffected,
  );
  return outcomes.find(({ result }) => result !== 'ok') ?? longest;
}

/** Does not wait for one write before starting the next. Returns the times at which writes succeeded. */
async function writeAtFixedRate(url: string, signal: AbortSignal): Promise<readonly number[]> {
  const client = createV3Client(url, 'put', 'steady');
  const successTimes: number[] = [];
  while (!signal.aborted) {
    void client.send().then(({ result, endedAt }) => {
      if (result === 'ok') successTimes.push(endedAt);
    });
    await systemClock.sleep(50);
  }
  client.close();
  return successTimes;
}

function findLongestGap(successTimes: readonly number[], outageStartMs: number): Outcome {
  const times = [outageStartMs, ...successTimes.filter((time) => time > outageStartMs)];
  const gaps = times.slice(1).map((time, i) => time - (times[i] ?? time));
  return gaps.length === 0
    ? { result: 'none', ms: outageMs }
    : { result: 'ok', ms: Math.max(...gaps) };
}

async function waitForExpiry(url: string, key: string): Promise<RequestResult> {
  const startedAt = systemClock.now();
  const expired = poll(async () => ((await hasKey(url, key)) ? undefined : true), {
    clock: systemClock,
    what: 'the lease to expire',
    timeoutMs: outageMs,
  });
  const result = await expired.then(
    () => 'ends',
    () => 'stays',
  );
  return { result, startedAt, endedAt: systemClock.now() };
}

async function injectOutage(
  cluster: TestCluster,
  node: string,
  kind: Exclude<OutageKind, `slow-${string}`>,
): Promise<void> {
  if (kind === 'stop') await cluster.act(node, 'stop');
  else if (kind === 'cut') await cluster.isolate(node);
  else if (kind === 'no-leader') await cluster.loseLeader({ forMs: leaderlessMs });
  else await cluster[kind](node);
}
