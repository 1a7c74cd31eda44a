// Watches Docker's event stream for nodes that start, exit or are paused, which can happen without
// Corral, as after a reboot inside a node or a restart of the Docker daemon. The stream ends when the
// daemon stops, and is then reopened.
import { Readable } from 'node:stream';
import type { Clock } from '@corral/kit';
import type { Engine } from '@corral/images/engine';
import { clusterFilter, nodeLabel } from './labels.js';
import type { ClusterKey } from './labels.js';

const reconnectDelayMs = 500;

type NodeEventHandlers = {
  readonly onStart: (node: string) => void;
  readonly onExit: (node: string) => void;
  readonly onPause: (node: string) => void;
  /** Called if the node exited because a program on it requested a reboot or a power-off. */
  readonly onShutdown: (node: string) => void;
};

type EngineEventHandlers = NodeEventHandlers & {
  /** Called when the Docker daemon responds again after the connection was lost. */
  readonly onReconnect: () => void;
};

/**
 * The exit codes of a node that shut itself down: 133 for a reboot (set by systemd-reboot.service.d
 * in docker/node), and 0 for a power-off.
 */
const shutdownExitCodes = ['133', '0'];

export function watchContainerEvents(
  { docker }: Engine,
  key: ClusterKey,
  clock: Clock,
  handlers: EngineEventHandlers,
): { close(): void } {
  const abortController = new AbortController();
  let closeStream = (): void => undefined;
  const filters = { ...clusterFilter(key), type: ['container'], event: ['start', 'die', 'pause'] };
  // Remember when the stream was last connected, so that Docker can replay the missed events on a reconnect.
  let lastConnectedMs = clock.wallTime();
  const listen = async (): Promise<void> => {
    for (let isReconnect = false; !abortController.signal.aborted; isReconnect = true) {
      try {
        const since = Math.floor(lastConnectedMs / 1000);
        const events = await docker.getEvents({ since, filters: JSON.stringify(filters) });
        const stream = Readable.from(events as AsyncIterable<unknown>);
        closeStream = () => void stream.destroy();
        // The watcher may have been closed while the stream was being opened.
        abortController.signal.throwIfAborted();
        if (isReconnect) handlers.onReconnect();
        await readEvents(stream, handlers).finally(() => (lastConnectedMs = clock.wallTime()));
      } catch {
        // Retry below. The Docker daemon is unreachable for a while when it restarts.
      }
      await clock
        .sleep(reconnectDelayMs, { signal: abortController.signal })
        .catch(() => undefined);
    }
    closeStream();
  };
  void listen();
  return {
    close() {
      abortController.abort();
      closeStream();
    },
  };
}

/**
 * Parses Docker's events, one per line, and calls their handlers. A chunk may hold several lines or part of
 * one.
 */
export async function readEvents(
  stream: AsyncIterable<unknown>,
  { onStart, onExit, onPause, onShutdown }: NodeEventHandlers,
): Promise<void> {
  let partialLine = '';
  for await (const chunk of stream) {
    const lines = (partialLine + String(chunk)).split('\n');
    partialLine = lines.pop() ?? '';
    for (const line of lines) {
      const event = JSON.parse(line) as {
        readonly Action?: string;
        readonly Actor?: { readonly Attributes?: Readonly<Record<string, string>> };
      };
      const { [nodeLabel]: node, exitCode = '' } = event.Actor?.Attributes ?? {};
      if (node === undefined) continue;
      if (event.Action === 'die') {
        onExit(node);
        if (shutdownExitCodes.includes(exitCode)) onShutdown(node);
      } else if (event.Action === 'pause') onPause(node);
      else onStart(node);
    }
  }
}
