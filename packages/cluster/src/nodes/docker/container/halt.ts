// Shuts a node's container down gracefully through systemd, which gives each unit its stop timeout.
// `docker stop` is not used, because it kills the container after its own timeout without reporting
// that.
import type Docker from 'dockerode';
import { statusOf } from '@corral/images/engine';
import type { Clock } from '@corral/kit';
import { endLimitMs } from '../../../model/runtime/end-node.js';
import type { NodeEnd } from '../../../model/runtime/runtime.js';
import { fileIn } from '../archive/tar.js';
import { killedUnitsCode, killedUnitsFile, stopSignal } from './node-container.js';

const againMs = 2_000;
const killedCode = 137;
/** The HTTP statuses with which Docker rejects a signal for a container that has already exited. */
const endedCodes = [304, 404, 409];

/** Halts a running container, whose restart policy must already be disabled. Rejects with Docker's error. */
export async function halt(container: Docker.Container, clock: Clock): Promise<NodeEnd> {
  const over = new AbortController();
  const ended = container.wait({ condition: 'not-running' }) as Promise<{
    readonly StatusCode: number;
  }>;
  ended.catch(() => undefined);
  const order = async (): Promise<never> => {
    const deadline = clock.now() + endLimitMs;
    // Repeat the signal, because the shell that runs before systemd ignores it. systemd tolerates
    // repeated signals.
    while (clock.now() < deadline) {
      await container.kill({ signal: stopSignal });
      await clock.sleep(againMs, { signal: over.signal });
    }
    await container.kill({ signal: 'SIGKILL' });
    return new Promise<never>(() => undefined);
  };
  const ordered = order().catch((error: unknown) => {
    if (over.signal.aborted || endedCodes.includes(statusOf(error) ?? 0)) return ended;
    throw error;
  });
  const { StatusCode: code } = await Promise.race([ended, ordered]).finally(() => over.abort());
  const names =
    code === killedUnitsCode ? await container.getArchive({ path: killedUnitsFile }) : undefined;
  const killedUnits = names === undefined ? [] : (await fileIn(names)).split('\n').filter(Boolean);
  return { killedUnits, isKilled: code === killedCode };
}
