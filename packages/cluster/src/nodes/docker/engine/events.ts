// When a container of a cluster comes up without having been asked: after a reboot inside, or after a
// restart of the engine. The engine tells it as a stream, which ends with the engine.
import { Readable } from 'node:stream';
import type { Clock } from '@corral/kit';
import type { Engine } from '@corral/images/engine';
import { clusterFilter, nodeLabel } from './labels.js';
import type { ClusterKey } from './labels.js';

const againMs = 500;

export type NodeEvents = {
  readonly onStart: (node: string) => void;
  readonly onEnd: (node: string) => void;
  /** It ended because a program of its own rebooted it or turned it off. */
  readonly onOrder: (node: string) => void;
};

export type EngineEvents = NodeEvents & {
  /** The engine answers again, after it was away. */
  readonly onBack: () => void;
};

/** docker/node says so: systemd-reboot.service.d. systemd itself ends with 0 when it is turned off. */
const orderedCodes = ['133', '0'];

/** Calls back with the name of each node that starts or is ended by itself, until it is closed. */
export function watchStarts(
  { docker }: Engine,
  key: ClusterKey,
  clock: Clock,
  tell: EngineEvents,
): { close(): void } {
  const end = new AbortController();
  let close = (): void => undefined;
  const filters = { ...clusterFilter(key), type: ['container'], event: ['start', 'die'] };
  // The engine tells again what it did since: between two streams nothing is missed.
  let heardMs = clock.wallTime();
  const listen = async (): Promise<void> => {
    for (let wasAway = false; !end.signal.aborted; wasAway = true) {
      try {
        const since = Math.floor(heardMs / 1000);
        const events = await docker.getEvents({ since, filters: JSON.stringify(filters) });
        const whole = Readable.from(events as AsyncIterable<unknown>);
        close = () => void whole.destroy();
        // Closed while it was opened.
        end.signal.throwIfAborted();
        if (wasAway) tell.onBack();
        await readEvents(whole, tell).finally(() => (heardMs = clock.wallTime()));
      } catch {
        // It is asked again: an engine that restarts is away for a while.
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

/** Resolves when the stream ends. A piece may hold several lines, or a part of one. */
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
