// Readiness and ownership for Corral's servers. The owner (a supervisor) passes the child a pipe as
// fd 3, and sets CORRAL_HELD_PIPE=3 to announce it. The child writes READY=1 to the pipe once it is
// serving, and exits when the pipe closes, so that no process outlives its owner. Under systemd
// (NOTIFY_SOCKET is set), readiness is reported through systemd-notify(1) instead.
import { execFile } from 'node:child_process';
import { Socket } from 'node:net';
import { CodedError, errorMessage } from '../errors/errors.js';

export const ownerPipeVariable = 'CORRAL_HELD_PIPE';

/** Lets a server report its readiness and status to its owner. */
export interface ReadinessReporter {
  /** Reports READY=1 (sd_notify(3)), at most once. Also clears the status text, unless `keepsStatus` is set. */
  ready(options?: { readonly keepsStatus?: boolean }): void;
  /** Sets the status text that systemd shows for the unit (sd_notify(3), STATUS=). */
  status(text: string): void;
  /** Closes the pipe so that it no longer keeps the process alive. */
  close(): void;
}

/** Thrown when CORRAL_HELD_PIPE names a descriptor that is not a pipe. */
export class HeldPipeError extends CodedError<'E_HELD_PIPE'> {}

/**
 * Opens the owner's pipe if the environment names one. `onOwnerGone` is called once, when the owner
 * closes its end. Throws `HeldPipeError` if the descriptor is not a pipe, because the process would
 * then outlive its owner.
 */
export function connectToOwner(
  environment: Readonly<Record<string, string | undefined>>,
  onOwnerGone: () => void,
): ReadinessReporter {
  const fd = Number(environment[ownerPipeVariable] ?? Number.NaN);
  const pipe = Number.isInteger(fd) && fd > 2 ? openPipe(fd, onOwnerGone) : undefined;
  let reported = false;
  let hasStatus = false;
  // Send one notification at a time, so that an old status cannot overtake a newer one.
  let lastNotification = Promise.resolve();
  const notifySystemd = (...args: readonly string[]): void => {
    lastNotification = lastNotification.then(() => runSystemdNotify(args));
  };
  return {
    ready({ keepsStatus = false } = {}) {
      if (reported) return;
      reported = true;
      pipe?.write('READY=1\n');
      if (environment['NOTIFY_SOCKET'] !== undefined)
        notifySystemd('--ready', ...(hasStatus && !keepsStatus ? ['--status='] : []));
    },
    status(text) {
      hasStatus = true;
      if (environment['NOTIFY_SOCKET'] !== undefined)
        notifySystemd(`--status=${text.replace(/\s+/g, ' ')}`);
    },
    close() {
      pipe?.destroy();
    },
  };
}

function openPipe(fd: number, onOwnerGone: () => void): Socket {
  let pipe: Socket;
  try {
    pipe = new Socket({ fd, readable: true, writable: true });
  } catch (error) {
    const reason = `${ownerPipeVariable}=${fd}, but descriptor ${fd} is not a pipe: ${errorMessage(error)}`;
    const hint = `Unset ${ownerPipeVariable} to start the program manually`;
    throw new HeldPipeError('E_HELD_PIPE', `${reason}. ${hint}`, { cause: error });
  }
  let isOwnerGone = false;
  const handleClose = (): void => {
    if (isOwnerGone) return;
    isOwnerGone = true;
    onOwnerGone();
  };
  pipe.on('end', handleClose);
  pipe.on('error', handleClose);
  pipe.resume();
  return pipe;
}

function runSystemdNotify(args: readonly string[]): Promise<void> {
  return new Promise((resolve) => execFile('systemd-notify', args, () => resolve()));
}
