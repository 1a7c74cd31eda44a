// What a search has shown, as its exit code, its reports and its page say alike.
import { counted } from '@corral/kit';
import { isSuspect } from '../runs/examine.js';
import type { Outcome } from '../runs/examine.js';
import type { Finding, Findings } from './findings.js';

/** `untested`: the runs do not allow to call the program safe. */
export type Verdict = 'broken' | 'survived' | 'untested';

/** Accepted findings break nothing any more. */
export function verdictOf(found: Findings): Verdict {
  return judge(found).verdict;
}

/** The verdict, and the same in a sentence. */
export function judge(found: Findings): { readonly verdict: Verdict; readonly said: string } {
  const { findings, survived } = found;
  const fresh = findings.filter(({ isAccepted }) => !isAccepted);
  const clear = survived.length + failuresIn(findings);
  if (fresh.length > 0) {
    const broken = failuresIn(fresh);
    const ways = fresh.length < broken ? `, in ${counted(fresh.length, 'way')}` : '';
    const said = `${broken} of ${counted(clear, 'failure')} ${breaks(broken)} your program${ways}`;
    return { verdict: 'broken', said };
  }
  const doubt = doubtIn(found, clear);
  if (doubt !== undefined) return { verdict: 'untested', said: doubt };
  return { verdict: 'survived', said: calmIn(found, clear) };
}

/** Why it is no success; undefined where it is one. */
function doubtIn(found: Findings, clear: number): string | undefined {
  const { findings, survived, unclear, missed, untried, failsAlone, problems } = found;
  const [problem] = problems;
  if (problem !== undefined) return `No verdict: the search broke off: ${problem.message}`;
  const suspects = unclear.filter(isSuspect).length;
  if (suspects > 0) {
    return `No verdict: your tests failed with ${counted(suspects, 'failure')}, and the runs do not tell whether that is the cause`;
  }
  if (clear === 0) return whyNothing(unclear.length, missed);
  if (failsAlone && findings.length === 0) {
    return 'Your tests fail by themselves now and then, and no order of requests explains that';
  }
  // Where nobody could come first, there was nothing to survive.
  const gone = missed.filter(({ failure }) => failure.kind !== 'overtaken');
  const unknown = unclear.length + gone.length + untried.length;
  if (unknown <= clear) return undefined;
  return `Too little was tried: your program survived ${survived.length} of ${clear + unknown} failures`;
}

function calmIn(found: Findings, clear: number): string {
  const { findings, unclear, missed, untried, similar, ofTest } = found;
  const known = failuresIn(findings);
  if (known > 0) {
    return `No new finding: ${counted(known, 'failure')} ${breaks(known)} your program as was accepted`;
  }
  const all =
    clear + unclear.length + missed.length + untried.length + similar.length + ofTest.length;
  if (clear === all)
    return `Your program survived ${all === 1 ? 'the failure' : `all ${all} failures`}`;
  const were = clear === 1 ? 'was' : 'were';
  return `Your program survived the ${counted(clear, 'failure')} that ${were} tried, of ${all}`;
}

function whyNothing(unclear: number, missed: readonly Outcome[]): string {
  if (unclear > 0) return 'No failure gave a clear answer';
  if (missed.length === 0) return 'No failure was tried';
  const problems = missed.map(({ shown }) => shown.seen.find(({ problem }) => problem)?.problem);
  if (!problems.includes(undefined))
    return `Nothing was tried: ${[...new Set(problems)].join('; ')}`;
  return `Your program did not send the request${missed.length === 1 ? '' : 's'}, so nothing was tried`;
}

function failuresIn(findings: readonly Finding[]): number {
  return findings.reduce((sum, { alike }) => sum + 1 + alike.length, 0);
}

function breaks(failures: number): string {
  return failures === 1 ? 'breaks' : 'break';
}
