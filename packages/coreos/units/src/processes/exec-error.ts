// The error for a program that could not be started. It carries the exit code that systemd reports
// for the failed step, such as 217 for an unknown user. (systemd.exec(5), PROCESS EXIT CODES)
import { UnitError } from '../files/unit-file.js';

const exitCodes = {
  CHDIR: 200,
  EXEC: 203,
  STDIN: 208,
  STDOUT: 209,
  GROUP: 216,
  USER: 217,
  STDERR: 222,
  RUNTIME_DIRECTORY: 233,
  STATE_DIRECTORY: 238,
  CACHE_DIRECTORY: 239,
  LOGS_DIRECTORY: 240,
  CONFIGURATION_DIRECTORY: 241,
} as const;

export class ExecError extends UnitError {
  readonly exitCode: number;

  constructor(
    statusName: keyof typeof exitCodes,
    message: string,
    options?: { readonly cause: unknown },
  ) {
    super('E_UNIT_START', message, options);
    this.exitCode = exitCodes[statusName];
  }
}
