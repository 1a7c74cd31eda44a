// Runs one outage of the leader while clients use every member, and records what each kind of
// client observes.
import { randomUUID } from 'node:crypto';
import type { Cluster } from '@corral/cluster';
import { poll, systemClock } from '@corral/kit';
import { grantLease, holdsKey, openV2, openV3, renewLease, watchSilently } from './client.js';
import type { Answer, Asker } from './client.js';

export type OutageKind = 'pause' | 'kill' | 'cut' | 'stop' | 'no-leader';
export const outageKinds: readonly OutageKind[] = ['pause', 'kill', 'cut', 'stop', 'no-leader'];

/** How a request ended, and how long that took from the start of the outage. */
export type Outcome = { readonly what: string; readonly ms: number };
/** Outcomes by kind of client, such as "v3 put at a follower". */
export type Sightings = ReadonlyMap<string, readonly Outcome[]>;

const clientsOfEach = 6;
/** The pause between a client's requests. */
const restMs = 20;
/** A request that takes at most this long counts as unaffected by the outage. */
const disturbedMs = 60;
/**
 * How long the clients run before the outage. The short lease is granted at the start, so it has
 * nearly expired by then.
 */
const beforeMs = 4_000;
const leaseSeconds = 5;
/** Long enough for all of etcd's timeouts to expire. */
const outageMs = 10_000;
/**
 * The duration of the `no-leader` outage. It is short enough for pending writes to reach the new
 * leader before they time out.
 */
const leaderlessMs = 5_000;

type Disturbance = Outcome & { readonly key?: string | undefined };
const calm: Disturbance = { what: 'ok', ms: 0 };

type Work = { readonly what: string; readonly answers: Promise<readonly Answer[]> };

/** Runs one outage. With `hasV2`, v2 clients run alongside the v3 clients. */
export async function playOutage(
  cluster: Cluster,
  kind: OutageKind,
  { hasV2 }: { readonly hasV2: boolean },
): Promise<Sightings> {
  const leader = await cluster.waitFor.leader();
  const { nodes } = await cluster.status({ units: false });
  const followers = nodes
    .filter(({ role, name }) => role === 'central' && name !== leader.name)
    .flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
  const [follower = ''] = followers;
  const [ofLeader = ''] = leader.clientUrls;
  const stop = new AbortController();
  const { signal } = stop;

  const kept = await grantLease(follower, 60, 'kept');
  await grantLease(follower, leaseSeconds, 'left');
  const works = [
    ...followers.flatMap((url) => clientsAt(url, 'at a follower', { hasV2, signal })),
    ...clientsAt(ofLeader, 'at the leader', { hasV2, signal }),
  ];
  const successes = writeSteadily(follower, signal);
  const watches = [false, true].map((asksForLeader) =>
    watchSilently(ofLeader, { asksForLeader, signal }),
  );
  await systemClock.sleep(beforeMs);

  const begun = systemClock.now();
  const broken = breakNode(cluster, leader.name, kind);
  // Renew only after the fault is in effect. An earlier renewal would still reach the leader.
  const renewal = broken.then(() => renewLease(follower, kept, signal));
  const expiry = untilGone(follower, 'left');
  await systemClock.sleep(outageMs);
  stop.abort();
  await broken;
  await cluster.heal();
  await cluster.act(leader.name, 'start');
  await cluster.waitFor.healthy({ within: '60s' });

  const since = ({ what, to }: Answer): Outcome => ({ what, ms: Math.max(0, to - begun) });
  const lasted = ({ what, from, to }: Answer): Outcome => ({ what, ms: to - from });
  const [silent, asking] = await Promise.all(watches);
  const seen = new Map<string, Outcome[]>();
  for (const { what, answers } of works) {
    const found = disturbance(await answers, begun);
    const { key } = found;
    // Every request has completed or timed out by now, so this read shows whether a failed write
    // was applied.
    const isWritten = found.what !== 'ok' && key && (await holdsKey(follower, key, true));
    const outcome = { what: `${found.what}${isWritten ? ', yet written' : ''}`, ms: found.ms };
    seen.set(what, [...(seen.get(what) ?? []), outcome]);
  }
  return new Map<string, readonly Outcome[]>([
    ...seen,
    ['next write at a follower', [longestGap(await successes, begun)]],
    ['watch at the leader', silent === undefined ? [] : [since(silent)]],
    ['watch at the leader that asks for one', asking === undefined ? [] : [since(asking)]],
    ['renewal of a lease at a follower', [lasted(await renewal)]],
    ['end of a lease that nobody renews', [since(await expiry)]],
  ]);
}

/** Starts the clients for one member. Each keeps a single connection from before the outage until its end. */
function clientsAt(
  url: string,
  where: string,
  { hasV2, signal }: { readonly hasV2: boolean; readonly signal: AbortSignal },
): readonly Work[] {
  return (['put', 'read'] as const).flatMap((operation) =>
    (hasV2 ? [openV3, openV2] : [openV3]).flatMap((open) =>
      Array.from({ length: clientsOfEach }, (_, i) => ({
        what: `${open === openV3 ? 'v3' : 'v2'} ${operation} ${where}`,
        answers: askOn(open(url, operation, `${operation}-${i}`), signal),
      })),
    ),
  );
}

/** Sends requests in sequence until `signal` aborts, and returns those that failed or were slow. */
async function askOn(asker: Asker, signal: AbortSignal): Promise<readonly Answer[]> {
  const answers: Answer[] = [];
  while (!signal.aborted) {
    // Use a unique key, so that a later read can tell whether this write was applied.
    const answer = await asker.ask(randomUUID());
    if (answer.what !== 'ok' || answer.to - answer.from > disturbedMs) answers.push(answer);
    await systemClock.sleep(restMs);
  }
  asker.close();
  return answers;
}

/** Returns the first request that failed during the outage, or else the slowest one. */
function disturbance(answers: readonly Answer[], begun: number): Disturbance {
  const outcomes: readonly Disturbance[] = answers
    .filter(({ to }) => to > begun)
    .map(({ what, from, to, key }) => ({ what, ms: to - Math.max(begun, from), key }));
  const longest = outcomes.reduce((most, one) => (one.ms > most.ms ? one : most), calm);
  return outcomes.find(({ what }) => what !== 'ok') ?? longest;
}

/**
 * Starts a write every 50 ms without waiting for the previous one, and returns the times at which
 * writes succeeded.
 */
async function writeSteadily(url: string, signal: AbortSignal): Promise<readonly number[]> {
  const asker = openV3(url, 'put', 'steady');
  const successes: number[] = [];
  while (!signal.aborted) {
    void asker.ask().then(({ what, to }) => {
      if (what === 'ok') successes.push(to);
    });
    await systemClock.sleep(50);
  }
  asker.close();
  return successes;
}

function longestGap(successes: readonly number[], begun: number): Outcome {
  const times = [begun, ...successes.filter((at) => at > begun)];
  const gaps = times.slice(1).map((at, i) => at - (times[i] ?? at));
  return gaps.length === 0 ? { what: 'none', ms: outageMs } : { what: 'ok', ms: Math.max(...gaps) };
}

async function untilGone(url: string, key: string): Promise<Answer> {
  const from = systemClock.now();
  const gone = poll(async () => ((await holdsKey(url, key)) ? undefined : true), {
    clock: systemClock,
    what: 'the lease to expire',
    timeoutMs: outageMs,
  });
  const what = await gone.then(
    () => 'ends',
    () => 'stays',
  );
  return { what, from, to: systemClock.now() };
}

async function breakNode(cluster: Cluster, node: string, kind: OutageKind): Promise<void> {
  if (kind === 'stop') await cluster.act(node, 'stop');
  else if (kind === 'cut') await cluster.isolate(node);
  else if (kind === 'no-leader') await cluster.loseLeader({ forMs: leaderlessMs });
  else await cluster[kind](node);
}
