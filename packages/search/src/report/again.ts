// The command line that repeats one fault.
import { shellQuote } from '@corral/kit';
import type { Outcome } from '../runs/examine.js';
import { formatFaultId } from '../runs/fault-id.js';

/** How the search was started. All but `command` are quoted for a shell. */
export type Origin = {
  readonly command: readonly string[];
  /** Those that say what the cluster was, and how the tests reach it. */
  readonly options: readonly string[];
  /** `NAME=VALUE` for each variable that the run depends on. */
  readonly variables: readonly string[];
};

export function againWith({ failure, shown }: Outcome, origin: Origin): string {
  const { command, options, variables } = origin;
  return [
    ...variables,
    'corral try',
    ...(shown.test === undefined ? [] : ['--test', shellQuote(shown.test)]),
    '--only',
    shellQuote(formatFaultId(failure)),
    ...options,
    '--',
    ...command.map(shellQuote),
  ].join(' ');
}
