// Writes the supervisor's own messages, such as starts and exits, to a unit's log in systemd's
// wording. They are JSON lines like those of Corral's programs. The output of the unit's programs
// is left unchanged.
import { appendFileSync } from 'node:fs';
import { constants } from 'node:os';
import { RotatedLog, jsonLogger } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { exitStatusNames } from '../options/exit-statuses.js';
import type { ProcessExit } from '../processes/processes.js';
import { exitToResult } from './restart-policy.js';

export function createUnitJournal(logFile: string, clock: Clock): Logger {
  const write = (line: string): void => appendLine(logFile, line);
  return jsonLogger({ clock, write, fields: { pkg: 'units' } });
}

/** Whether a line of a unit's log was written by the supervisor, as opposed to one of the unit's programs. */
export function isSupervisorLine(line: string): boolean {
  return /^\{"time":"[^"]+","level":.*,"pkg":"units"[,}]/.test(line);
}

/** Formats an exit like "code=exited, status=1/FAILURE" or "code=killed, status=9/KILL". */
export function formatExitStatus(exit: ProcessExit): string {
  const { code, signal } = exit;
  if (signal === null) {
    return code === null
      ? 'code=unknown'
      : `code=exited, status=${code}/${exitStatusNames[code] ?? 'n/a'}`;
  }
  const outcome = exitToResult(exit) === 'core-dump' ? 'dumped' : 'killed';
  return `code=${outcome}, status=${constants.signals[signal]}/${signal.replace('SIG', '')}`;
}

/** Appends a line to the log. If a program left the last line unterminated, a newline is inserted first. */
function appendLine(path: string, line: string): void {
  try {
    appendFileSync(path, endsMidLine(path) ? `\n${line}` : line, { mode: 0o644 });
  } catch {
    // A failure to write the log must not affect the unit.
  }
}

function endsMidLine(path: string): boolean {
  const log = RotatedLog.open(path);
  if (log === undefined) return false;
  try {
    const lastByte = Buffer.alloc(1, '\n');
    if (log.end > log.start) log.readSync(lastByte, 1, log.end - 1);
    return lastByte.toString('latin1') !== '\n';
  } finally {
    log.close();
  }
}
