// Restarts the discovery service, which runs on no node, with new code or options.
import { ClusterError, errorFields, errorMessage } from '@corral/kit';
import type { DiscoveryHandle } from '../../model/runtime/runtime.js';
import type { RolloutEnvironment } from '../rollout/environment.js';
import type { NodeChange } from '../rollout/node-change.js';
import { discoveryName } from '../../model/installation/components.js';

type DiscoveryChange = Pick<NodeChange, 'title' | 'noun'> & {
  /** The text of the progress step, as "BEFORE → AFTER". */
  readonly summary: string;
  apply(): Promise<void> | void;
  /** Replaces `DiscoveryHandle.start` for the start after `apply`. */
  readonly start?: () => Promise<void>;
  undo(): Promise<void> | void;
};

/**
 * Applies `change` and restarts the discovery service. Returns the duration in milliseconds. A stopped
 * service stays stopped. If the service does not start, undoes the change and throws ClusterError
 * E_DEV_WORSE.
 */
export async function restartDiscovery(
  change: DiscoveryChange,
  discovery: DiscoveryHandle,
  { clock, emit, debuggers }: Pick<RolloutEnvironment, 'clock' | 'emit' | 'debuggers'>,
): Promise<number> {
  const startedAt = clock.now();
  const wasRunning = discovery.url !== undefined;
  const restart = (start = (): Promise<void> => discovery.start()): Promise<void> =>
    debuggers.whileDetached(discoveryName, async () => {
      await discovery.stop();
      if (wasRunning) await start();
    });
  await change.apply();
  emit({ kind: 'step', name: discoveryName, state: 'started' });
  try {
    await restart(change.start);
  } catch (error) {
    await change.undo();
    const rollbackText = await restart().then(
      () => `the previous ${change.noun} was restored`,
      (rollbackError: unknown) =>
        `it also failed to start with the previous ${change.noun}: ${errorMessage(rollbackError)}`,
    );
    throw new ClusterError(
      'E_DEV_WORSE',
      `${change.title} failed to start: ${errorMessage(error)}; ${rollbackText}`,
      { cause: error, details: { log: explainStartFailure(error) } },
    );
  }
  const ms = Math.round(clock.now() - startedAt);
  const text = `${change.summary} · ${discovery.url ?? 'stopped'}`;
  emit({ kind: 'step', name: discoveryName, state: 'done', ms, text });
  return ms;
}

/**
 * Returns the lines that explain a failed start: the service's log if it runs in its own process, or the
 * stack trace if it runs inside the daemon.
 */
function explainStartFailure(error: unknown): unknown {
  if (error instanceof ClusterError) return error.details['log'];
  return errorFields(error).stack?.split('\n');
}
