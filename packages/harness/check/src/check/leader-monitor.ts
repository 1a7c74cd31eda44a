// Checks three of Raft's guarantees on what the members report (Raft thesis, figure 3.2). A cluster that breaks
// them may stop serving its clients, so that no history could show the violation.
import { fetchDirectly, memberProbePath, parseMemberProbe } from '@corral/kit';
import type { MemberProbe } from '@corral/kit';
import type { StoreAddress } from '../workload/options.js';
import { hold } from '../workload/waits.js';
import { LeadersByTerm } from './leaders-by-term.js';

export type MemberReport = Pick<
  MemberProbe,
  'role' | 'term' | 'commit' | 'lastIndex' | 'committedTerm'
> & {
  readonly name: string;
};

const intervalMs = 300;
const probeTimeoutMs = 500;

export class LeaderInvariants {
  readonly #leaders = new LeadersByTerm();
  /** The highest commit index that a member has reported in each term. */
  readonly #commits = new Map<number, number>();
  /** The indexes at which each member has committed entries of each term. */
  readonly #ranges = new Map<string, { name: string; term: number; first: number; last: number }>();

  /** Returns the violation in `reports`, which must all have been requested after the previous call. */
  add(reports: readonly MemberReport[]): string | undefined {
    for (const { name, role, term, lastIndex = Infinity } of reports) {
      if (role !== 'leader') continue;
      this.#leaders.record(term, name);
      const [contested] = this.#leaders.contestedTerms;
      if (contested !== undefined)
        return `${contested.leaders.join(' and ')} were both leader in term ${contested.term}`;
      // A deposed leader rightly lacks the entries of later terms.
      const committed = Math.max(
        ...[...this.#commits].map(([at, commit]) => (at <= term ? commit : 0)),
      );
      if (lastIndex < committed)
        return `${name} was leader in term ${term} without all committed entries: its log ended at index ${lastIndex}, but index ${committed} had been committed`;
    }
    for (const { term, commit } of reports)
      this.#commits.set(term, Math.max(commit, this.#commits.get(term) ?? 0));
    return reports.map((report) => this.#addRange(report)).find(Boolean);
  }

  /** A snapshot may later repair a member that has committed the wrong entries, so its final data can be correct. */
  #addRange({ name, commit, committedTerm }: MemberReport): string | undefined {
    if (committedTerm === undefined) return undefined;
    const { term, firstIndex } = committedTerm;
    const known = this.#ranges.get(`${name} ${term}`);
    const first = Math.min(firstIndex, known?.first ?? Infinity);
    const last = Math.max(commit, known?.last ?? 0);
    this.#ranges.set(`${name} ${term}`, { name, term, first, last });
    for (const other of this.#ranges.values()) {
      if (other.term !== term && other.first <= last && first <= other.last)
        return `${name} committed an entry of term ${term} at index ${Math.max(first, other.first)}, where ${other.name} had committed one of term ${other.term}`;
    }
    return undefined;
  }
}

/** Polls the members until it is disposed. A real etcd has no such probe, so it is not checked. */
export function monitorLeaders(
  members: readonly StoreAddress[],
  onViolation: (reason: string) => void,
): Disposable {
  const stopped = new AbortController();
  const invariants = new LeaderInvariants();
  const run = async (): Promise<void> => {
    while (!stopped.signal.aborted) {
      const reports = await Promise.all(members.map(fetchReport));
      const violation = invariants.add(reports.flat());
      if (violation !== undefined) {
        onViolation(violation);
        return;
      }
      await hold(intervalMs, stopped.signal);
    }
  };
  void run();
  return { [Symbol.dispose]: () => stopped.abort() };
}

/** Returns nothing for a member that is down or paused. */
async function fetchReport({ name, url }: StoreAddress): Promise<readonly MemberReport[]> {
  const body = await fetchDirectly(`${url}${memberProbePath}`, {
    signal: AbortSignal.timeout(probeTimeoutMs),
  })
    .then((response) => response.text())
    .catch(() => '');
  const probe = parseMemberProbe(body);
  return probe === undefined ? [] : [{ ...probe, name }];
}
