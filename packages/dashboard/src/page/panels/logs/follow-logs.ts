// A hook that exposes the log stream as a signal, which changes at most once per animation frame.
import type { LogLine } from '@corral/cluster';
import { useSignal } from '@preact/signals';
import type { ReadonlySignal, Signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { pageClock } from '../../common/clock.js';
import { follow } from '../../common/follow.js';
import { keptMax, noLines, withLines } from './lines.js';
import type { Lines } from './lines.js';

/** Parsing more lines than this in one frame would block the browser. */
const perPicture = 500;
const sinceMs = 10 * 60_000;

export type Wanted = {
  /** The nodes whose logs are shown. Empty means all nodes. */
  readonly nodes: readonly string[];
  readonly unit: string;
};

export type Followed = {
  readonly lines: ReadonlySignal<Lines>;
  /** The number of lines that arrived during a pause and are not shown yet. */
  readonly waiting: ReadonlySignal<number>;
  /** The reason why the stream is down. Null while it is connected, and undefined before the first response. */
  readonly problem: ReadonlySignal<unknown>;
};

/**
 * Follows the logs, starting ten minutes ago. Changing the nodes or the unit restarts the stream
 * and ends a pause.
 */
export function useLogs({ nodes, unit }: Wanted, isPaused: Signal<boolean>): Followed {
  const lines = useSignal(noLines);
  const waiting = useSignal(0);
  const problem = useSignal<unknown>(undefined);
  const chosen = nodes.join(' ');
  useEffect(() => {
    let unread: LogLine[] = [];
    let next = noLines;
    let picture = 0;
    isPaused.value = false;
    lines.value = noLines;
    problem.value = undefined;
    const draw = (): void => {
      picture = 0;
      unread = unread.slice(-keptMax);
      waiting.value = isPaused.peek() ? unread.length : 0;
      if (isPaused.peek()) return;
      next = withLines(next, unread.slice(0, perPicture));
      unread = unread.slice(perPicture);
      // Render only after the backlog is parsed, since only its last lines are visible anyway.
      if (unread.length > 0) plan();
      else lines.value = next;
    };
    const plan = (): void => {
      if (picture === 0) picture = requestAnimationFrame(draw);
    };
    const stopWaiting = isPaused.subscribe(plan);
    /**
     * The timestamp of each node's last line. A new connection resends older lines, so
     * `resumeAfter` takes a copy on connect and filters them out.
     */
    const newest = new Map<string, string>();
    let known: ReadonlyMap<string, string> = new Map();
    const pathOf = (): string => {
      const since = new Date(pageClock.wallTime() - sinceMs).toISOString();
      const query = new URLSearchParams({ unit, since, tail: String(keptMax), follow: '1' });
      for (const name of chosen.split(' ')) if (name !== '') query.append('node', name);
      return `api/v1/logs?${query.toString()}`;
    };
    const stop = follow(pathOf, {
      onOpen() {
        problem.value = null;
        known = new Map(newest);
      },
      onMessage(json) {
        const line = JSON.parse(json) as LogLine;
        const { node, time } = line;
        if (time !== '' && time <= (known.get(node) ?? '')) return;
        newest.set(node, time);
        unread.push(line);
        plan();
      },
      onLost: (reason) => (problem.value = reason),
    });
    return () => {
      stop();
      stopWaiting();
      cancelAnimationFrame(picture);
    };
  }, [chosen, unit]);
  return { lines, waiting, problem };
}
