// Describes how a unit's command ended, both as human-readable text and as a systemd result.
import { UnitError } from '../files/unit-file.js';
import { ExecError } from '../processes/exec-error.js';
import type { ProcessExit } from '../processes/processes.js';
import { exitToResult } from './restart-policy.js';
import type { ServiceResult } from './restart-policy.js';

export class CommandFailedError extends UnitError {
  readonly exit: ProcessExit;

  constructor(path: string, exit: ProcessExit) {
    super('E_UNIT_START', `${path} ${describeExit(exit)}`);
    this.exit = exit;
  }
}

export class StartupProtocolError extends UnitError {
  constructor(message: string) {
    super('E_UNIT_START', message);
  }
}

/** Returns text such as "exited with 1", followed by the cause if it is known. */
export function describeExit({ code, signal, problem, refusal }: ProcessExit): string {
  if (problem !== undefined) return `cannot be run: ${problem}`;
  if (code === null && signal === null) return 'exited with an unknown status';
  const description = signal === null ? `exited with ${code}` : `killed by ${signal}`;
  return refusal === undefined ? description : `${description} (${refusal})`;
}

/**
 * Maps a startup error to a systemd result. A program that exits with 0 when it should have kept
 * running gets the result `protocol`.
 */
export function errorToResult(error: unknown): ServiceResult {
  if (error instanceof StartupProtocolError) return 'protocol';
  if (error instanceof ExecError) return 'exit-code';
  if (!(error instanceof CommandFailedError)) return 'resources';
  const result = exitToResult(error.exit);
  return result === 'success' ? 'protocol' : result;
}
