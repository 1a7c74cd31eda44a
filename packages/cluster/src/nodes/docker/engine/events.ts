// Watches Docker's event stream for containers that start or exit on their own, as after a reboot
// inside a node or a restart of the Docker daemon. The stream ends when the daemon stops, and is
// then reopened.
import { Readable } from 'node:stream';
import type { Clock } from '@corral/kit';
import type { Engine } from '@corral/images/engine';
import { clusterFilter, nodeLabel } from './labels.js';
import type { ClusterKey } from './labels.js';

const againMs = 500;

export type NodeEvents = {
  readonly onStart: (node: string) => void;
  readonly onEnd: (node: string) => void;
  /** Called if the node exited because one of its programs rebooted it or powered it off. */
  readonly onOrder: (node: string) => void;
};

export type EngineEvents = NodeEvents & {
  /** Called when the Docker daemon responds again after the connection was lost. */
  readonly onBack: () => void;
};

/**
 * A node exits with 133 on a reboot (set by systemd-reboot.service.d in docker/node), and with 0
 * when systemd powers off.
 */
const orderedCodes = ['133', '0'];

/** Calls `handlers` with the name of each node that starts or exits, until the watcher is closed. */
export function watchStarts(
  { docker }: Engine,
  key: ClusterKey,
  clock: Clock,
  tell: EngineEvents,
): { close(): void } {
  const end = new AbortController();
  let close = (): void => undefined;
  const filters = { ...clusterFilter(key), type: ['container'], event: ['start', 'die'] };
  // Docker replays the events since this time, so none is missed between two connections.
  let heardMs = clock.wallTime();
  const listen = async (): Promise<void> => {
    for (let wasAway = false; !end.signal.aborted; wasAway = true) {
      try {
        const since = Math.floor(heardMs / 1000);
        const events = await docker.getEvents({ since, filters: JSON.stringify(filters) });
        const whole = Readable.from(events as AsyncIterable<unknown>);
        close = () => void whole.destroy();
        // The watcher may have been closed while the stream was being opened.
        end.signal.throwIfAborted();
        if (wasAway) tell.onBack();
        await readEvents(whole, tell).finally(() => (heardMs = clock.wallTime()));
      } catch {
        // Retry below. The Docker daemon is unreachable for a while when it restarts.
      }
      await clock.sleep(againMs, { signal: end.signal }).catch(() => undefined);
    }
    close();
  };
  void listen();
  return {
    close() {
      end.abort();
      close();
    },
  };
}

/** Dispatches the events in `stream` until it ends. A chunk may hold several lines or part of one. */
export async function readEvents(
  stream: AsyncIterable<unknown>,
  { onStart, onEnd, onOrder }: NodeEvents,
): Promise<void> {
  let rest = '';
  for await (const piece of stream) {
    const lines = (rest + String(piece)).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      const event = JSON.parse(line) as {
        readonly Action?: string;
        readonly Actor?: { readonly Attributes?: Readonly<Record<string, string>> };
      };
      const { [nodeLabel]: node, exitCode = '' } = event.Actor?.Attributes ?? {};
      if (node === undefined) continue;
      if (event.Action !== 'die') {
        onStart(node);
        continue;
      }
      onEnd(node);
      if (orderedCodes.includes(exitCode)) onOrder(node);
    }
  }
}
