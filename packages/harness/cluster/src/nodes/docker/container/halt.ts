// Shuts a node's container down gracefully through systemd, which gives each unit its stop timeout.
// `docker stop` is not used, because it kills the container after its own timeout without reporting
// that.
import type Docker from 'dockerode';
import { engineStatusCode } from '@corral/images/engine';
import { backoff } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { shutdownTimeoutMs } from '../../../model/runtime/stop-node.js';
import type { NodeStopResult } from '../../../model/runtime/runtime.js';
import { readSingleFile } from '../archive/tar.js';
import { killedUnitsCode, killedUnitsFile, stopSignal } from './node-container.js';

/** The delays grow, because each signal costs the engine a process. */
const resendDelays = { firstMs: 2_000, maxMs: 16_000 };
const sigkillExitCode = 137;
/** The HTTP statuses with which Docker rejects a signal for a container that has already exited. */
const notRunningStatuses = [304, 404, 409];

/**
 * Shuts down a running container. The caller must have disabled its restart policy. Rejects with
 * Docker's error.
 */
export async function halt(container: Docker.Container, clock: Clock): Promise<NodeStopResult> {
  const abortController = new AbortController();
  const exited = container.wait({ condition: 'not-running' }) as Promise<{
    readonly StatusCode: number;
  }>;
  exited.catch(() => undefined);
  const signalUntilExit = async (): Promise<never> => {
    const deadline = clock.now() + shutdownTimeoutMs;
    const delays = backoff(resendDelays);
    // Keep resending the signal, because it is ignored early in the boot, while a shell is still
    // PID 1. systemd tolerates repeated signals.
    while (clock.now() < deadline) {
      await container.kill({ signal: stopSignal });
      await clock.sleep(delays.next(), { signal: abortController.signal });
    }
    await container.kill({ signal: 'SIGKILL' });
    return new Promise<never>(() => undefined);
  };
  const signaling = signalUntilExit().catch((error: unknown) => {
    if (abortController.signal.aborted || notRunningStatuses.includes(engineStatusCode(error) ?? 0))
      return exited;
    throw error;
  });
  const { StatusCode: code } = await Promise.race([exited, signaling]).finally(() =>
    abortController.abort(),
  );
  const killedUnitsArchive =
    code === killedUnitsCode ? await container.getArchive({ path: killedUnitsFile }) : undefined;
  const killedUnits =
    killedUnitsArchive === undefined
      ? []
      : (await readSingleFile(killedUnitsArchive)).split('\n').filter(Boolean);
  return { killedUnits, isKilled: code === sigkillExitCode };
}
