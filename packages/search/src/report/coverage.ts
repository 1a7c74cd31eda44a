// The account of a search: which tests got faults, which did not and why, and how long the rest would take.
import { counted } from '@corral/kit';
import { assertionOf, placeOf } from '../findings/assertion.js';
import type { Coverage, Findings } from '../findings/findings.js';
import type { Aside } from '../plan/subject.js';
import type { Attempt } from '../runs/attempt.js';

/** After the name of the test. */
export const asideWords: Readonly<Record<Aside['reason'], string>> = {
  'fails-alone': 'fails without a fault: it is red, or cannot run alone',
  flaky: 'is flaky: it sometimes fails without a fault',
  racy: 'is flaky, so only the order of its requests was changed',
  retried: 'is retried by its runner, which hides failures',
  skipped: 'is skipped',
  'not-run': 'cannot be selected alone',
  'too-slow': 'did not end without a fault (--limit gives it more time)',
};

const messageMost = 160;

/** Why a run failed, in one line. */
export function briefly(run: Attempt): string {
  const assertion = assertionOf(run);
  if (run.isHung && run.result?.failure === undefined) return 'it did not end, and was stopped';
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
export function sentenceOnTests({
  runner,
  tests,
  faulted,
  idle,
  unrun,
  setAside,
}: Coverage): string | undefined {
  if (runner === undefined) return undefined;
  const parts = [
    `${faulted} of ${counted(tests, 'test')} got a fault`,
    ...(idle > 0 ? [`${idle} had no request of their own`] : []),
    ...(setAside.length > 0 ? [`${setAside.length} set aside`] : []),
    ...(unrun.length > 0 ? [`no time for ${unrun.length}`] : []),
  ];
  return `Coverage: ${parts.join('; ')}.`;
}

/** Undefined for a search that has tried everything. */
export function sentenceOnTime({ coverage, untried, similar }: Findings): string | undefined {
  if (coverage === undefined) return undefined;
  const { unrun, tests, spentMs, completeMs } = coverage;
  if (untried.length + similar.length + unrun.length === 0) return undefined;
  if (unrun.length === tests) {
    return `One run takes more than the ${roughly(spentMs)} that the search had, and each fault needs another: raise --time.`;
  }
  const take = `A complete search would take about ${roughly(completeMs)}`;
  if (untried.length + unrun.length === 0) return `${take}.`;
  const without = similar.length > 0 ? ', not counting similar requests' : '';
  return `${take}${without}. --time gives more, and --shard splits it among machines.`;
}

function roughly(ms: number): string {
  const seconds = Math.ceil(ms / 1000);
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${(seconds / 3600).toFixed(1)} h`;
}
