// Decides what the result of the suite or of a check says about a bug, and combines repeated runs.
import { exitCodes, tryOrUndefined } from '@corral/kit';
import type { CommandResult } from './sandbox.js';
import type { SuiteReport } from './suite-reporter.js';

/** Only `caught` counts. `error` means that the command itself failed, and gave no verdict. */
export type Outcome = 'caught' | 'survived' | 'undecided' | 'no-build' | 'no-boot' | 'error';

export type RunResult = {
  readonly outcome: Outcome;
  /** One line: the first test that failed, the check's reason, or what went wrong. */
  readonly found: string;
  /** The error of the failed test, or the command that repeats the check. */
  readonly message: string;
};

/**
 * The exit codes of a check that found a violation, or whose cluster did not recover. With any other,
 * FAIL has a cause in the host, such as a full disk.
 */
const findingExitCodes = new Set<number | undefined>([
  exitCodes.E_DIVERGED,
  exitCodes.E_TIMEOUT,
  exitCodes.E_NO_QUORUM,
]);

/** `report` is undefined if vitest ended without one. */
export function classifySuite(report: SuiteReport | undefined, command: CommandResult): RunResult {
  if (report === undefined) return toFailedCommand('error', command);
  const { firstFailure, passed, skipped, errors } = report;
  if (firstFailure !== undefined)
    return { outcome: 'caught', found: firstFailure.test, message: firstFailure.message };
  const [error] = errors;
  if (error !== undefined) return { outcome: 'error', found: firstLine(error), message: error };
  if (passed === 0) {
    const found =
      skipped > 0
        ? 'no test ran: all were skipped, as happens without containers'
        : 'no test ran: check --tests against the files in e2e/tests/failover';
    return { outcome: 'error', found, message: command.stderr };
  }
  if (command.exitCode !== 0) return toFailedCommand('error', command);
  return { outcome: 'survived', found: `tests: ${passed} passed, ${skipped} skipped`, message: '' };
}

/** `command` is a `corral check run -o json`. */
export function classifyCheck(command: CommandResult): RunResult {
  type CheckJson = { verdict?: string; reason?: string | null; repeat?: string; message?: string };
  const json = tryOrUndefined(() => JSON.parse(command.stdout) as CheckJson | null);
  const { verdict, reason, repeat: message = '', message: errorText } = json ?? {};
  // A check that cannot start, as after a failed boot, prints its error as JSON and only progress to stderr.
  if (verdict === undefined && errorText !== undefined)
    return { outcome: 'error', found: firstLine(errorText), message: command.stdout };
  if (verdict === undefined) return toFailedCommand('error', command);
  const found = firstLine(reason ?? 'PASS');
  if (verdict === 'pass') return { outcome: 'survived', found, message };
  if (verdict === 'undecided') return { outcome: 'undecided', found, message };
  const isFinding = findingExitCodes.has(command.exitCode);
  return { outcome: isFinding ? 'caught' : 'error', found, message };
}

export function toFailedCommand(outcome: Outcome, command: CommandResult): RunResult {
  const output = command.stderr.trim() || command.stdout.trim();
  const errorLine = /^.*\berror\b.*:.+$/im.exec(output)?.[0];
  const found = errorLine ?? (firstLine(output) || `exit code ${command.exitCode ?? 'unknown'}`);
  return { outcome, found: found.trim(), message: output.slice(-4_000) };
}

/** Whether further runs can no longer change if the bug is caught in most of `runsMax` runs. */
export function isDecided(runs: readonly RunResult[], runsMax: number): boolean {
  const caught = countCaught(runs);
  return caught > runsMax / 2 || runs.length - caught >= runsMax / 2;
}

/**
 * Returns the run that stands for all of them: a catch if most of `runsMax` runs were one, and
 * otherwise the first run with the most frequent other outcome.
 */
export function pickDecidingRun<Run extends RunResult>(
  runs: readonly Run[],
  runsMax: number,
): Run | undefined {
  const isCaught = countCaught(runs) > runsMax / 2;
  const frequency = (run: Run): number =>
    runs.filter(({ outcome }) => outcome === run.outcome).length;
  return runs
    .filter(({ outcome }) => (outcome === 'caught') === isCaught)
    .sort((a, b) => frequency(b) - frequency(a))[0];
}

export function countCaught(runs: readonly RunResult[]): number {
  return runs.filter(({ outcome }) => outcome === 'caught').length;
}

export function firstLine(text: string): string {
  return text.trim().split('\n')[0] ?? '';
}
