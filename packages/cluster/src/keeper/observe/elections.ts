// Reconstructs elections from the members' logs, in Corral's format and in that of etcd 3.4. Pure.
import { blockedLinks } from '@corral/trials/faults';
import { doneAt } from '../../model/news/event-times.js';
import type { ClusterEvent, ElectionStep, Happening } from '../../model/news/news.js';

export type Election = Extract<Happening, { readonly kind: 'election' }> & { readonly at: number };

type Step = ElectionStep & { readonly term: number };
/** A member logged that it follows a leader, which may be a new one or the same one again. */
type Following = Omit<Step, 'did'> & { readonly did: 'follows'; readonly about: string };
type Said = Step | Following;

/** Maps a hex member ID to its node name. Only members that have responded to a status request are known. */
type NameOf = (id: string) => string | undefined;

export function readSteps(node: string, lines: readonly string[], nameOf: NameOf): readonly Said[] {
  return lines.flatMap((line) => {
    const found = line.startsWith('{') ? readOwn(line, nameOf) : readEtcd(line, nameOf);
    return found === undefined ? [] : [{ node, ...found }];
  });
}

type Found = Omit<Step, 'node'> | Omit<Following, 'node'>;

function readOwn(line: string, nameOf: NameOf): Found | undefined {
  const said = ownWords.find((words) => line.includes(`"msg":"${words}"`));
  // The last line may be incomplete.
  if (said === undefined || !line.endsWith('}')) return undefined;
  const fields = JSON.parse(line) as Readonly<Record<string, string>>;
  const named = (field: string): string => {
    const { [field]: id = '', [`${field}Name`]: name = id } = fields;
    return nameOf(id) ?? name;
  };
  const common = { at: Date.parse(fields['time'] ?? ''), term: Number(fields['term']) };
  switch (said) {
    case 'lost leader':
      return { ...common, did: 'lost-leader', about: named('leader') };
    case 'stands for election':
      return { ...common, did: 'stood' };
    case 'votes':
      return { ...common, did: 'voted', about: named('candidate') };
    case 'leader elected':
      if (fields['role'] === 'leader') return { ...common, did: 'won' };
      return { ...common, did: 'follows', about: named('leader') };
  }
}

const ownWords = ['lost leader', 'stands for election', 'votes', 'leader elected'] as const;

/**
 * Matches lines such as `2026-12-21 13:19:40.123456 I | raft: 8e9e05c52164694d became leader at
 * term 3`. The time is UTC.
 */
const etcdLine = /^([\d-]{10}) ([\d:]{8}\.\d{3})\d* \w \| raft: (.*) at term (\d+)$/;
const etcdAbout =
  /\b(lost leader|elected leader|changed leader from \w+ to|cast MsgVote for) (\w+)/;

function readEtcd(line: string, nameOf: NameOf): Found | undefined {
  const [, day, clock, text = '', term] = etcdLine.exec(line) ?? [];
  if (day === undefined) return undefined;
  const common = { at: Date.parse(`${day}T${clock ?? ''}Z`), term: Number(term) };
  if (text.endsWith(' became leader')) return { ...common, did: 'won' };
  if (text.endsWith(' became candidate')) return { ...common, did: 'stood' };
  const [, what, id = ''] = etcdAbout.exec(text) ?? [];
  if (what === undefined) return undefined;
  const about = nameOf(id) ?? id;
  if (what === 'lost leader') return { ...common, did: 'lost-leader', about };
  return { ...common, did: what === 'cast MsgVote for' ? 'voted' : 'follows', about };
}

/** Returns the elections that were won after the election `since`, each with the steps that led to it. */
export function electionsOf(
  said: readonly Said[],
  since: { readonly at: number; readonly leader: string | null; readonly term: number },
): readonly Omit<Election, 'waitedMs'>[] {
  const sorted = said.filter(({ at }) => at > since.at).sort((a, b) => a.at - b.at);
  const wins = winsOf(sorted);
  const acts = [...sorted.filter(isAct), ...wins];
  const news = wins.filter(({ term }) => term > since.term);
  return news.map((win, i) => {
    const last = news[i - 1] ?? { ...since, node: since.leader };
    const own = acts.filter(({ term }) => term > last.term && term <= win.term);
    const losses = [...new Set(own.map(({ node }) => node))].flatMap(
      (node) => lossOf(node, sorted, { after: last.at, win }) ?? [],
    );
    const steps = [...losses, ...own].sort((a, b) => a.at - b.at).map(withoutTerm);
    const { at, term, node: leader } = win;
    return { kind: 'election', at, term, leader, before: last.node, steps };
  });
}

/**
 * Returns the wins in order of their terms. The log of a winner that is down is not read, so its
 * win is inferred from its followers. The latest win is never inferred, because the winner's own
 * line may arrive slightly after theirs.
 */
function winsOf(said: readonly Said[]): readonly Step[] {
  const own = said.filter((line): line is Step => line.did === 'won');
  const lastTerm = Math.max(0, ...own.map(({ term }) => term));
  const told = said.flatMap((line): Step[] =>
    line.did === 'follows' && line.term < lastTerm
      ? [{ at: line.at, term: line.term, node: line.about, did: 'won' }]
      : [],
  );
  const byTerm = new Map([...told.reverse(), ...own].map((win) => [win.term, win]));
  return [...byTerm.values()].sort((a, b) => a.term - b.term);
}

function isAct(line: Said): line is Step {
  return line.did === 'stood' || line.did === 'voted';
}

/**
 * Returns the step in which `node` lost its leader before the election `win`. An earlier loss does
 * not count if the node found its leader again.
 */
function lossOf(
  node: string,
  said: readonly Said[],
  { after, win }: { readonly after: number; readonly win: Step },
): Step | undefined {
  const last = said.findLast(
    (line) =>
      line.node === node &&
      line.at <= win.at &&
      (line.did === 'lost-leader' || (line.did === 'follows' && line.term < win.term)),
  );
  return last?.did === 'lost-leader' && last.at > after ? last : undefined;
}

function withoutTerm({ at, node, did, about }: Step): ElectionStep {
  return { at, node, did, ...(about === undefined ? {} : { about }) };
}

/**
 * Returns the time at which writes became impossible before an election. That is the time of the
 * fault that disabled the previous leader, or else the time at which it lost its majority. Returns
 * undefined if there is no evidence.
 */
export function outageBegin(
  { before, steps, at }: Pick<Election, 'before' | 'steps' | 'at'>,
  events: readonly ClusterEvent[],
  central: readonly string[],
): number | undefined {
  const losses = steps.filter(({ did }) => did === 'lost-leader');
  const decisive = losses[Math.ceil(central.length / 2) - 1] ?? losses.at(-1);
  const noticed = (decisive ?? steps.find(({ did }) => did !== 'won'))?.at;
  const lastWin = events.findLast((event) => event.kind === 'election' && event.at < at)?.at ?? 0;
  // Use each event's completion time, because a leader that is being stopped keeps serving until it
  // hands over.
  const earlier = events.filter((event) => {
    const time = doneAt(event);
    return time > lastWin && time <= (noticed ?? at);
  });
  const healed = earlier.flatMap((event) => (event.kind === 'healed' ? [event.fault] : []));
  const fault = earlier.find(
    (event) =>
      event.kind === 'fault' &&
      before !== null &&
      silences(event, before, central) &&
      !healed.some((id) => id === event.fault),
  );
  return fault === undefined ? noticed : doneAt(fault);
}

/** Whether the fault prevents `leader` from reaching a majority. */
function silences(
  { spec }: Extract<ClusterEvent, { readonly kind: 'fault' }>,
  leader: string,
  central: readonly string[],
): boolean {
  if ('node' in spec) return spec.node === leader;
  if (spec.kind === 'no-leader') return true;
  const blocked = blockedLinks(spec);
  const lost = central.filter(
    (name) =>
      name !== leader &&
      blocked.some(({ from, to }) => [from, to].sort().join() === [name, leader].sort().join()),
  );
  return central.length - lost.length <= central.length / 2;
}
