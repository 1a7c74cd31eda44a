// How a command of a unit ended, in words for people and as systemd's result.
import { UnitError } from '../files/unit-file.js';
import { CannotRun } from '../processes/cannot-run.js';
import type { ProcessExit } from '../processes/processes.js';
import { resultOf } from './restart-policy.js';
import type { Result } from './restart-policy.js';

export class CommandFailed extends UnitError {
  readonly exit: ProcessExit;

  constructor(path: string, exit: ProcessExit) {
    super('E_UNIT_START', `${path} ${describeExit(exit)}`);
    this.exit = exit;
  }
}

/** A service did not keep to what Type= says. */
export class ProtocolBroken extends UnitError {
  constructor(message: string) {
    super('E_UNIT_START', message);
  }
}

/** "exited with 1", and why that could not be otherwise where it is known. */
export function describeExit({ code, signal, problem, refusal }: ProcessExit): string {
  if (problem !== undefined) return `cannot be run: ${problem}`;
  if (code === null && signal === null) return 'exited with an unknown status';
  const how = signal === null ? `exited with ${code}` : `killed by ${signal}`;
  return refusal === undefined ? how : `${how} (${refusal})`;
}

/** A program that ended well, and should not have, has not kept to what Type= says. */
export function resultFrom(error: unknown): Result {
  if (error instanceof ProtocolBroken) return 'protocol';
  if (error instanceof CannotRun) return 'exit-code';
  if (!(error instanceof CommandFailed)) return 'resources';
  const result = resultOf(error.exit);
  return result === 'success' ? 'protocol' : result;
}
