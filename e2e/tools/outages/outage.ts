// One outage of the leader, with clients at work on its members: what each kind of client saw of it.
import { randomUUID } from 'node:crypto';
import type { Cluster } from '@corral/cluster';
import { poll, systemClock } from '@corral/kit';
import { grantLease, holdsKey, openV2, openV3, renewLease, watchSilently } from './client.js';
import type { Answer, Asker } from './client.js';

export type OutageKind = 'pause' | 'kill' | 'cut' | 'stop' | 'no-leader';
export const outageKinds: readonly OutageKind[] = ['pause', 'kill', 'cut', 'stop', 'no-leader'];

/** The end of a request, and how long after the outage had begun. */
export type Outcome = { readonly what: string; readonly ms: number };
/** By what the clients did, and where. */
export type Sightings = ReadonlyMap<string, readonly Outcome[]>;

const clientsOfEach = 6;
/** Between two requests of a client. */
const restMs = 20;
/** A client that waited no longer was not disturbed. */
const disturbedMs = 60;
/** Clients are at work for so long before; a lease that is as old is nearly over then. */
const beforeMs = 4_000;
const leaseSeconds = 5;
/** All time-outs of etcd are over by then. */
const outageMs = 10_000;
/** After so long without a leader, writes on their way have time enough left to find one. */
const leaderlessMs = 5_000;

type Disturbance = Outcome & { readonly key?: string | undefined };
const calm: Disturbance = { what: 'ok', ms: 0 };

type Work = { readonly what: string; readonly answers: Promise<readonly Answer[]> };

/** `hasV2`: clients of the v2 API are at work, too. */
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
  // One that comes before the outage is there finds the leader.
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
    // Each request had a time-out or an answer: nothing is on its way any more.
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

/** Each has one connection, from before the outage to its end. */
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

/** One request after the other; only those that were disturbed are kept. */
async function askOn(asker: Asker, signal: AbortSignal): Promise<readonly Answer[]> {
  const answers: Answer[] = [];
  while (!signal.aborted) {
    // Afterwards one can see whether it was written.
    const answer = await asker.ask(randomUUID());
    if (answer.what !== 'ok' || answer.to - answer.from > disturbedMs) answers.push(answer);
    await systemClock.sleep(restMs);
  }
  asker.close();
  return answers;
}

/** The first that failed, else the one that waited longest. */
function disturbance(answers: readonly Answer[], begun: number): Disturbance {
  const outcomes: readonly Disturbance[] = answers
    .filter(({ to }) => to > begun)
    .map(({ what, from, to, key }) => ({ what, ms: to - Math.max(begun, from), key }));
  const longest = outcomes.reduce((most, one) => (one.ms > most.ms ? one : most), calm);
  return outcomes.find(({ what }) => what !== 'ok') ?? longest;
}

/** A write every 50 ms, whether the last one has an answer or not; gives when each success came. */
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
    what: 'the end of the lease',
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
