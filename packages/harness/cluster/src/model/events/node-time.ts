// Converts the times in a node's log to the host's clock, by undoing clock faults. Does no I/O.
import { getAffectedNodes, getMachineEffect } from '@corral/check/faults';
import type { ClusterEvent } from './events.js';

/** A time during which the node's clock had one offset. It lasts until the next period. */
type Period = { readonly from: number; readonly offsetMs: number };

/**
 * Returns a function that converts a timestamp in the node's log to host time. Clock faults come and go, so it
 * is unknown which offset was in effect when a line was logged. The function tries the offset of each period,
 * and picks the result that lies closest to that period. In a tie, the latest period wins.
 */
export function createHostTimeConverter(
  node: string,
  events: readonly ClusterEvent[],
  now: number,
): (nodeTime: number) => number {
  const periods = listPeriods(node, events);
  return (nodeTime) =>
    periods
      .map(({ from, offsetMs }, i) => {
        const time = nodeTime - offsetMs;
        return { time, distance: Math.max(0, from - time, time - (periods[i + 1]?.from ?? now)) };
      })
      .reduce((best, candidate) => (candidate.distance <= best.distance ? candidate : best)).time;
}

function listPeriods(node: string, events: readonly ClusterEvent[]): readonly Period[] {
  const periods = [{ from: -Infinity, offsetMs: 0 }];
  const offsetsByFault = new Map<number | null, number>();
  for (const event of events) {
    if (event.kind !== 'fault' && event.kind !== 'healed') continue;
    const offsetMs = getMachineEffect(event.spec)?.clockOffsetMs;
    if (offsetMs === undefined || !getAffectedNodes(event.spec).includes(node)) continue;
    offsetsByFault.set(event.fault, event.kind === 'fault' ? offsetMs : 0);
    periods.push({
      from: event.at,
      offsetMs: [...offsetsByFault.values()].reduce((a, b) => a + b),
    });
  }
  return periods;
}
