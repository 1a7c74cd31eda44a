// The account of a search: which tests got faults, which did not and why, and how long the rest would take.
import { pluralize } from '@corral/kit';
import { assertionOf, placeOf } from '../findings/assertion.js';
import type { Coverage, Findings } from '../findings/findings.js';
import { clearIn } from '../findings/verdict.js';
import type { Aside } from '../plan/subject.js';
import type { TestRun } from '../runs/test-run.js';

/** After the name of the test. */
export const asideWords: Readonly<Record<Aside['reason'], string>> = {
  'fails-alone': 'fails without a fault: it is broken, or depends on other tests',
  flaky: 'is flaky: it sometimes fails without a fault',
  racy: 'is flaky, so Corral only reordered its requests',
  retried: 'is retried by its runner, which hides failures',
  skipped: 'is skipped',
  'not-run': 'cannot be run individually',
  'too-slow': 'timed out without a fault (raise --run-timeout)',
};

const messageMost = 160;

/** Why a run failed, in one line. */
export function briefly(run: TestRun): string {
  const assertion = assertionOf(run);
  if (run.isHung && run.result?.failure === undefined) return 'it hung and was killed';
  const text = assertion.message.map((line) => line.trim()).join(' ');
  const message = text.length > messageMost ? `${text.slice(0, messageMost)}…` : text;
  const said = [placeOf(assertion), message].filter((one) => one !== undefined && one !== '');
  return said.join(': ') || `it exited with ${run.code}`;
}

export function lineOfAside({ reason, shown }: Aside): string {
  const why = shown.code === 0 || reason === 'too-slow' ? '' : ` (${briefly(shown)})`;
  return `${shown.test ?? 'the command'} ${asideWords[reason]}${why}`;
}

/** Undefined where the whole command is the unit. */
export function sentenceOnTests(coverage: Coverage): string | undefined {
  const { runner, tests, faulted, idle, unrun, setAside } = coverage;
  if (runner === undefined) return undefined;
  const parts = [
    `faults were injected into ${faulted} of ${pluralize(tests, 'test')}`,
    ...(idle > 0 ? [`${idle} sent no requests, or only shared setup and cleanup requests`] : []),
    ...(setAside.length > 0 ? [`${setAside.length} excluded`] : []),
    ...(unrun.length > 0 ? [`${unrun.length} not run (${whyUnfinished(coverage)})`] : []),
  ];
  return `Coverage: ${parts.join('; ')}.`;
}

export function whyUnfinished(coverage: Coverage | undefined): string {
  return coverage?.isInterrupted === true ? 'interrupted' : 'out of time';
}

/** Explains why the progress lines counted more faults than the verdict does. Undefined if they agree. */
export function sentenceOnCounts(found: Findings): string | undefined {
  const [tried, clear] = [found.coverage?.tried ?? 0, clearIn(found)];
  if (tried <= clear || clear === 0) return undefined;
  return `Of the ${tried} faults in the progress lines, ${clear} produced a result. The others were not injected, or their runs were inconclusive.`;
}

/** Undefined for a search that has tried everything. */
export function sentenceOnTime({ coverage, untried, similar }: Findings): string | undefined {
  if (coverage === undefined) return undefined;
  const { unrun, tests, spentMs, completeMs } = coverage;
  if (untried.length + similar.length + unrun.length === 0) return undefined;
  if (coverage.isInterrupted === true) return 'The search was interrupted before it finished.';
  if (unrun.length === tests) {
    return `A single run takes longer than the time limit of ${roughly(spentMs)}, and each fault needs its own run. Raise --time.`;
  }
  const take = `A complete search would take about ${roughly(completeMs)}`;
  if (untried.length + unrun.length === 0) return `${take}, including the similar requests.`;
  const without = similar.length > 0 ? ', not counting similar requests' : '';
  return `${take}${without}. Raise --time, or split the search across machines with --shard.`;
}

function roughly(ms: number): string {
  const seconds = Math.ceil(ms / 1000);
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${(seconds / 3600).toFixed(1)} h`;
}
