// Parses and formats a node's update status file, which uses update_engine's text format. Any
// program that updates the node writes this file, from inside or outside the node. locksmithd reads
// it to decide when to reboot. No I/O.
import { escapeControls } from '@corral/kit';
import { LocksmithError } from './errors.js';

/**
 * The path of the status file. Writers must replace it atomically, because readers watch it. A
 * missing file means `idleUpdateStatus`.
 */
export const updateStatusFile = '/run/update-engine/status';

const updateOperations = [
  'UPDATE_STATUS_IDLE',
  'UPDATE_STATUS_CHECKING_FOR_UPDATE',
  'UPDATE_STATUS_UPDATE_AVAILABLE',
  'UPDATE_STATUS_DOWNLOADING',
  'UPDATE_STATUS_VERIFYING',
  'UPDATE_STATUS_FINALIZING',
  'UPDATE_STATUS_UPDATED_NEED_REBOOT',
  'UPDATE_STATUS_REPORTING_ERROR_EVENT',
] as const;

export type UpdateStatus = {
  /** locksmithd reboots the node only for UPDATE_STATUS_UPDATED_NEED_REBOOT. */
  readonly operation: (typeof updateOperations)[number];
  /** Time of the last check in milliseconds since the Unix epoch, or 0 for never. The file stores whole seconds. */
  readonly checkedAt: number;
  /** The progress of the update, from 0 to 1. */
  readonly progress: number;
  readonly newVersion: string;
  /** Size of the update in bytes. */
  readonly newSize: number;
};

export const idleUpdateStatus: UpdateStatus = {
  operation: 'UPDATE_STATUS_IDLE',
  checkedAt: 0,
  progress: 0,
  newVersion: '',
  newSize: 0,
};

/** Formats a status like the output of `update_engine_client -status`. */
export function formatUpdateStatus(status: UpdateStatus): string {
  const { operation, checkedAt, progress, newVersion, newSize } = status;
  return `LAST_CHECKED_TIME=${Math.floor(checkedAt / 1_000)}
PROGRESS=${progress.toFixed(6)}
CURRENT_OP=${operation}
NEW_VERSION=${escapeControls(newVersion)}
NEW_SIZE=${newSize}
`;
}

/**
 * Parses the text of a status file. Missing fields get their values from `idleUpdateStatus`. Throws
 * LocksmithError (E_UPDATE_STATUS).
 */
export function parseUpdateStatus(text: string): UpdateStatus {
  const fields = new Map(
    text.split('\n').map((line) => {
      const separator = line.indexOf('=');
      // trim() also removes the byte order mark that some editors put at the start of a file.
      return [line.slice(0, separator).trim(), line.slice(separator + 1).trim()] as const;
    }),
  );
  const readNumber = (name: string): number => {
    const value = fields.get(name) ?? '0';
    if (/^\d+(\.\d+)?$/.test(value)) return Number(value);
    throw invalidFieldError(name, value, 'a number');
  };
  const operation = fields.get('CURRENT_OP') ?? idleUpdateStatus.operation;
  const knownOperation = updateOperations.find((candidate) => candidate === operation);
  if (knownOperation === undefined) {
    throw invalidFieldError('CURRENT_OP', operation, `one of ${updateOperations.join(', ')}`);
  }
  return {
    operation: knownOperation,
    checkedAt: readNumber('LAST_CHECKED_TIME') * 1_000,
    progress: readNumber('PROGRESS'),
    newVersion: fields.get('NEW_VERSION') ?? '',
    newSize: readNumber('NEW_SIZE'),
  };
}

function invalidFieldError(name: string, value: string, expected: string): LocksmithError {
  const message = `the update status has ${name}=${JSON.stringify(value)}, which is not ${expected}`;
  return new LocksmithError('E_UPDATE_STATUS', message);
}
