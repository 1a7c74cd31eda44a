// The command line that repeats one fault.
import { shellQuote } from '@corral/kit';
import type { Outcome } from '../classifier/outcome.js';
import { formatFaultId } from '../runs/fault-id.js';

/** How the search was started. `options` and `variables` are already quoted for a shell. */
export type CommandLine = {
  readonly command: readonly string[];
  /** The flags that a run depends on, each with its value, such as `--port 2379`. */
  readonly options: readonly string[];
  /** `NAME=VALUE` for each environment variable that a run depends on. */
  readonly variables: readonly string[];
};

export function formatReproduceCommand(
  { failure: fault, shown: run }: Outcome,
  { command, options, variables }: CommandLine,
): string {
  // Add a timeout if the run hung. `--only` has none by default, so the command would never end.
  const needsTimeout = run.isHung && !options.some(isTimeoutOption);
  return [
    ...variables,
    'corral try',
    ...(run.test === undefined ? [] : ['--test', shellQuote(run.test)]),
    '--only',
    shellQuote(formatFaultId(fault)),
    ...options,
    ...(needsTimeout ? [`--run-timeout ${Math.ceil(run.lengthMs / 1000)}s`] : []),
    '--',
    ...command.map(shellQuote),
  ].join(' ');
}

export function isTimeoutOption(option: string): boolean {
  return option.startsWith('--run-timeout');
}
