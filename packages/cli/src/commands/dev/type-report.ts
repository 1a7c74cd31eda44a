// Prints the result of the type check that runs alongside a rollout.
import { formatBuildProblem } from '@corral/cluster/dev';
import type { TypeReport } from '@corral/cluster/dev';
import type { Context } from '../../context/context.js';
import { createProgress } from '../../options/options.js';
import type { DevFlags } from './options.js';

const printedProblemsMax = 10;

/**
 * Waits for the type check, which may take longer than the rollout, and prints its result. Prints no result
 * if the check was canceled.
 */
export async function reportTypeCheck(
  check: Promise<TypeReport>,
  flags: DevFlags,
  context: Context,
  signal: AbortSignal,
): Promise<TypeReport> {
  const progress = createProgress(flags, context, 'types');
  const startedAt = performance.now();
  // In watch mode, show no "started" step, because the next build or rollout needs the progress line.
  if (flags.watch !== true) progress.on({ kind: 'step', name: 'types', state: 'started' });
  const typeReport = await Promise.race([check, canceledOnAbort(signal)]);
  if (typeReport.state !== 'canceled') {
    const ms = Math.round(performance.now() - startedAt);
    progress.on({
      kind: 'step',
      name: 'types',
      state: 'done',
      ms,
      text: describeTypes(typeReport),
    });
  }
  const problems =
    typeReport.state === 'checked' ? typeReport.problems.slice(0, printedProblemsMax) : [];
  for (const problem of problems)
    progress.on({ kind: 'warning', text: formatBuildProblem(problem) });
  progress.close();
  return typeReport;
}

function describeTypes(typeReport: TypeReport): string {
  switch (typeReport.state) {
    case 'canceled':
      return 'check canceled';
    case 'failed':
      return `not checked: ${typeReport.why}`;
    case 'checked': {
      const count = typeReport.problems.length;
      if (count === 0) return 'no errors';
      return `${count} ${count === 1 ? 'error' : 'errors'}; the code was deployed anyway`;
    }
    default:
      return typeReport satisfies never;
  }
}

function canceledOnAbort(signal: AbortSignal): Promise<TypeReport> {
  return new Promise((resolve) => {
    const cancel = (): void => resolve({ state: 'canceled' });
    if (signal.aborted) cancel();
    signal.addEventListener('abort', cancel, { once: true });
  });
}
