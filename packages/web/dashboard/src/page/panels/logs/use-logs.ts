// A hook that exposes the log stream as a signal, which changes at most once per animation frame.
import type { LogLine } from '@corral/cluster';
import { useSignal } from '@preact/signals';
import type { ReadonlySignal, Signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { browserClock } from '../../common/clock.js';
import { subscribe } from '../../common/event-stream.js';
import { bufferedLinesMax, emptyLogBuffer, appendLines } from './log-buffer.js';
import type { LogBuffer } from './log-buffer.js';

/** Parsing more lines in one animation frame would block the browser. */
const linesPerFrame = 500;

type LogSelection = {
  /** Empty means all nodes. */
  readonly nodes: readonly string[];
  readonly unit: string;
};

type LogStream = {
  readonly lines: ReadonlySignal<LogBuffer>;
  /** The number of lines that arrived during a pause and are not shown yet. */
  readonly pendingCount: ReadonlySignal<number>;
  /** The reason why the stream is down. Null while it is connected, and undefined before the first response. */
  readonly streamError: ReadonlySignal<unknown>;
};

/**
 * Streams the logs, starting with as many earlier lines as the buffer holds. Changing the nodes or
 * the unit restarts the stream and unpauses it.
 */
export function useLogs({ nodes, unit }: LogSelection, isPaused: Signal<boolean>): LogStream {
  const lines = useSignal(emptyLogBuffer);
  const pendingCount = useSignal(0);
  const streamError = useSignal<unknown>(undefined);
  const nodeList = nodes.join(' ');
  useEffect(() => {
    let pending: LogLine[] = [];
    let nextLines = emptyLogBuffer;
    let frameId = 0;
    isPaused.value = false;
    lines.value = emptyLogBuffer;
    streamError.value = undefined;
    const flush = (): void => {
      frameId = 0;
      pending = pending.slice(-bufferedLinesMax);
      pendingCount.value = isPaused.peek() ? pending.length : 0;
      if (isPaused.peek()) return;
      nextLines = appendLines(nextLines, pending.slice(0, linesPerFrame), browserClock.wallTime());
      pending = pending.slice(linesPerFrame);
      // Render only after the backlog is parsed, since only its last lines are visible anyway.
      if (pending.length > 0) scheduleFlush();
      else lines.value = nextLines;
    };
    const scheduleFlush = (): void => {
      if (frameId === 0) frameId = requestAnimationFrame(flush);
    };
    const unsubscribeFromPause = isPaused.subscribe(scheduleFlush);
    /** The timestamp of each node's latest line. */
    const latestTimes = new Map<string, string>();
    // A copy of `latestTimes` from when the stream last connected. Used to skip the lines that a
    // new connection resends.
    let resumeAfter: ReadonlyMap<string, string> = new Map();
    const getPath = (): string => {
      const query = new URLSearchParams({ unit, tail: String(bufferedLinesMax), follow: '1' });
      for (const name of nodeList.split(' ')) if (name !== '') query.append('node', name);
      return `api/v1/logs?${query.toString()}`;
    };
    const stop = subscribe(getPath, {
      onOpen() {
        streamError.value = null;
        resumeAfter = new Map(latestTimes);
      },
      onMessage(json) {
        const line = JSON.parse(json) as LogLine;
        const { node, time } = line;
        if (time !== '' && time <= (resumeAfter.get(node) ?? '')) return;
        latestTimes.set(node, time);
        pending.push(line);
        scheduleFlush();
      },
      onDisconnect: (reason) => (streamError.value = reason),
    });
    return () => {
      stop();
      unsubscribeFromPause();
      cancelAnimationFrame(frameId);
    };
  }, [nodeList, unit]);
  return { lines, pendingCount, streamError };
}
