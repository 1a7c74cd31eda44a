// Reconstructs elections from the members' logs, in Corral's format and in that of etcd 3.4. Does no I/O.
import type { ElectionStep, ClusterEventData } from '../../model/events/events.js';

export type Election = Extract<ClusterEventData, { readonly kind: 'election' }> & {
  readonly at: number;
};

type TermStep = ElectionStep & { readonly term: number };
/** A log line in which a member recognizes a leader, either a new one or the same one again. */
type FollowStep = Omit<TermStep, 'did'> & { readonly did: 'follows'; readonly about: string };
type LogRecord = TermStep | FollowStep;

/**
 * Maps a hex member ID to its node name. Returns undefined for a member that has never responded to
 * a status request.
 */
type ResolveName = (id: string) => string | undefined;

export function parseElectionLog(
  node: string,
  lines: readonly string[],
  resolveName: ResolveName,
): readonly LogRecord[] {
  return lines.flatMap((line) => {
    const record = line.startsWith('{')
      ? parseCorralLine(line, resolveName)
      : parseEtcdLine(line, resolveName);
    return record === undefined ? [] : [{ node, ...record }];
  });
}

type ParsedLine = Omit<TermStep, 'node'> | Omit<FollowStep, 'node'>;

function parseCorralLine(line: string, resolveName: ResolveName): ParsedLine | undefined {
  const message = corralMessages.find((text) => line.includes(`"msg":"${text}"`));
  // Also skip a line without a closing brace, because the log's last line may be incomplete.
  if (message === undefined || !line.endsWith('}')) return undefined;
  const fields = JSON.parse(line) as Readonly<Record<string, string>>;
  const memberName = (field: string): string => {
    const { [field]: id = '', [`${field}Name`]: name = id } = fields;
    return resolveName(id) ?? name;
  };
  const common = { at: Date.parse(fields['time'] ?? ''), term: Number(fields['term']) };
  switch (message) {
    case 'lost leader':
      return { ...common, did: 'lost-leader', about: memberName('leader') };
    case 'stands for election':
      return { ...common, did: 'stood' };
    case 'votes':
      return { ...common, did: 'voted', about: memberName('candidate') };
    case 'leader elected':
      if (fields['role'] === 'leader') return { ...common, did: 'won' };
      return { ...common, did: 'follows', about: memberName('leader') };
  }
}

const corralMessages = ['lost leader', 'stands for election', 'votes', 'leader elected'] as const;

/**
 * Matches lines such as `2026-12-21 13:19:40.123456 I | raft: 8e9e05c52164694d became leader at
 * term 3`. The time is UTC.
 */
const etcdLinePattern = /^([\d-]{10}) ([\d:]{8}\.\d{3})\d* \w \| raft: (.*) at term (\d+)$/;
const etcdActionPattern =
  /\b(lost leader|elected leader|changed leader from \w+ to|cast MsgVote for) (\w+)/;

function parseEtcdLine(line: string, resolveName: ResolveName): ParsedLine | undefined {
  const [, day, time, text = '', term] = etcdLinePattern.exec(line) ?? [];
  if (day === undefined) return undefined;
  const common = { at: Date.parse(`${day}T${time ?? ''}Z`), term: Number(term) };
  if (text.endsWith(' became leader')) return { ...common, did: 'won' };
  if (text.endsWith(' became candidate')) return { ...common, did: 'stood' };
  const [, action, id = ''] = etcdActionPattern.exec(text) ?? [];
  if (action === undefined) return undefined;
  const about = resolveName(id) ?? id;
  if (action === 'lost leader') return { ...common, did: 'lost-leader', about };
  return { ...common, did: action === 'cast MsgVote for' ? 'voted' : 'follows', about };
}

/**
 * Returns the elections that were won after the election described by `since`, each with the steps
 * that led to it.
 */
export function findElections(
  records: readonly LogRecord[],
  since: { readonly at: number; readonly leader: string | null; readonly term: number },
): readonly Omit<Election, 'waitedMs'>[] {
  const sorted = records.filter(({ at }) => at > since.at).sort((a, b) => a.at - b.at);
  const wins = findWins(sorted);
  const actions = [...sorted.filter(isCandidacyOrVote), ...wins];
  const newWins = wins.filter(({ term }) => term > since.term);
  return newWins.map((win, i) => {
    const previous = newWins[i - 1] ?? { ...since, node: since.leader };
    const termActions = actions.filter(({ term }) => term > previous.term && term <= win.term);
    const losses = [...new Set(termActions.map(({ node }) => node))].flatMap(
      (node) => findLeaderLoss(node, sorted, { after: previous.at, win }) ?? [],
    );
    const steps = [...losses, ...termActions].sort((a, b) => a.at - b.at).map(withoutTerm);
    const { at, term, node: leader } = win;
    return { kind: 'election', at, term, leader, before: previous.node, steps };
  });
}

/**
 * Returns the election wins, sorted by term. The logs of stopped nodes are not read, so their wins
 * are inferred from their followers' logs. That is done only for terms before the last logged win,
 * because a newer winner's own log line may simply be late.
 */
function findWins(records: readonly LogRecord[]): readonly TermStep[] {
  const loggedWins = records.filter((line): line is TermStep => line.did === 'won');
  const lastTerm = Math.max(0, ...loggedWins.map(({ term }) => term));
  const inferredWins = records.flatMap((line): TermStep[] =>
    line.did === 'follows' && line.term < lastTerm
      ? [{ at: line.at, term: line.term, node: line.about, did: 'won' }]
      : [],
  );
  const byTerm = new Map([...inferredWins.reverse(), ...loggedWins].map((win) => [win.term, win]));
  return [...byTerm.values()].sort((a, b) => a.term - b.term);
}

function isCandidacyOrVote(line: LogRecord): line is TermStep {
  return line.did === 'stood' || line.did === 'voted';
}

/**
 * Returns the step in which `node` lost its leader before the election `win`. Returns undefined if the node
 * followed a leader again between the loss and the election.
 */
function findLeaderLoss(
  node: string,
  records: readonly LogRecord[],
  { after, win }: { readonly after: number; readonly win: TermStep },
): TermStep | undefined {
  const ownRecords = records.filter((line) => line.node === node && line.at <= win.at);
  const lastFollowIndex = ownRecords.findLastIndex(
    (line) => line.did === 'follows' && line.term < win.term && !isOutdated(line, records),
  );
  return ownRecords
    .slice(lastFollowIndex + 1)
    .find((line): line is TermStep => line.did === 'lost-leader' && line.at > after);
}

/** Whether the leader had already stepped down. A healed link delivers the heartbeats that it has held back. */
function isOutdated({ about, term, at }: FollowStep, records: readonly LogRecord[]): boolean {
  return records.some(
    (line) =>
      line.did === 'lost-leader' && line.node === about && line.term === term && line.at < at,
  );
}

function withoutTerm({ at, node, did, about }: TermStep): ElectionStep {
  return { at, node, did, ...(about === undefined ? {} : { about }) };
}
