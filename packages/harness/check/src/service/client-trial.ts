// Starts the client program before the cluster boots, so that a wrong command fails at once. The process keeps
// running and gets the check's first request, because killing it could interrupt a build.
import { ContractError } from '../workload/service-calls.js';
import { hold } from '../workload/waits.js';
import { ClientProcess } from './client-process.js';
import type { ClientCommand } from './client-process.js';

export interface ClientTrial extends AsyncDisposable {
  /** Transfers the process to the caller. Returns undefined if it has ended, or has already been taken. */
  take(): ClientProcess | undefined;
}

/** Long enough for an interpreter to report a syntax error or a missing module. */
const trialMs = 1_000;
/** How long an unused process gets to finish its build. Most clients then exit, because their stdin has ended. */
const exitMs = 10_000;
const heldChunksMax = 1_000;

/** Throws `ClusterError` E_USAGE if the program does not wait silently for its first request. */
export async function startClientTrial(
  command: ClientCommand,
  signal?: AbortSignal,
  waitMs = trialMs,
): Promise<ClientTrial> {
  // Hold back the log, so that a check that never starts leaves no results directory.
  const heldChunks: Buffer[] = [];
  let isTaken = false;
  const log = (chunk: Buffer): void => {
    if (isTaken) command.log(chunk);
    else if (heldChunks.push(chunk) > heldChunksMax) heldChunks.shift();
  };
  const client = new ClientProcess({ ...command, log });
  const exited = new AbortController();
  void client.exited.then(() => exited.abort());
  const endOfWait = AbortSignal.any([exited.signal, signal ?? []].flat());
  await hold(waitMs, endOfWait);
  client.broken.throwIfAborted();
  if (exited.signal.aborted) throw toEarlyExitError(command, await client.exited);
  return {
    take() {
      if (isTaken) return undefined;
      isTaken = true;
      for (const chunk of heldChunks.splice(0)) command.log(chunk);
      client.broken.throwIfAborted();
      return exited.signal.aborted ? undefined : client;
    },
    async [Symbol.asyncDispose]() {
      if (isTaken) return;
      client.closeStdin();
      await hold(exitMs, endOfWait);
      client.kill();
      await client.exited;
    },
  };
}

function toEarlyExitError({ command }: ClientCommand, status: string): ContractError {
  return new ContractError(
    'E_USAGE',
    `before its first request, the client "${command}" ${status}`,
    {
      remedies: [
        /^exited with code 12[67]\b/.test(status)
          ? 'name the program with its path, as in ./client.py, and make it executable with chmod +x'
          : 'run the command by hand: it must keep running, and wait for requests on stdin',
      ],
    },
  );
}
