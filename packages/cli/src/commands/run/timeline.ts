// Renders the timeline of a failed run: the cluster's events, each with the command's output from
// around that time.
import type { ClusterEvent } from '@corral/cluster';
import { eventEndTime, formatEventTitle } from '@corral/cluster/events';
import type { OutputLine } from '@corral/fault-search';

export type RunRecord = {
  /** The time at which the command started, in milliseconds since the epoch. */
  readonly startWallTime: number;
  readonly events: readonly ClusterEvent[];
  readonly output: readonly OutputLine[];
};

/** Output lines to show before and after each event. The full output is already printed above the timeline. */
const contextLines = 2;
/**
 * The timeline omits output that was printed more than this long before or after an event. Many test runners
 * print all their output at the end.
 */
const contextMs = 1_000;

/** Returns an empty string if there are no events. */
export function renderTimeline({ startWallTime, events, output }: RunRecord): string {
  const lines = output.toSorted((a, b) => a.at - b.at);
  // Injecting a fault takes time, so show the output around both the start and the end of each event.
  const times = events.flatMap((event) => [event.at, eventEndTime(event)]);
  const nearbyLines = new Set(times.flatMap((time) => findLinesNear(time, lines)));
  const entries = [
    ...events.map((event) => ({ at: event.at, text: formatEventTitle(event), isShown: true })),
    ...lines.map((line) => ({
      at: line.at,
      text: `| ${line.text}`,
      isShown: nearbyLines.has(line),
    })),
  ].toSorted((a, b) => a.at - b.at);
  return entries
    .map(({ at, text, isShown }, i) => {
      if (!isShown) return '';
      const gap = entries[i - 1]?.isShown === false ? `${'…'.padStart(9)}\n` : '';
      return `${gap}${`${((at - startWallTime) / 1000).toFixed(2)} s`.padStart(9)}  ${text}\n`;
    })
    .join('');
}

function findLinesNear(time: number, lines: readonly OutputLine[]): readonly OutputLine[] {
  const next = lines.findLastIndex(({ at }) => at < time) + 1;
  return lines
    .slice(Math.max(0, next - contextLines), next + contextLines)
    .filter(({ at }) => Math.abs(at - time) <= contextMs);
}
