// Merges the events that several members have recorded, each with its own clock.
import type { TraceEvent } from './trace.js';

/** A message may appear to arrive this much earlier than it was sent, because the clocks differ. */
const clockErrorMaxMs = 50;

/**
 * Orders the events by time, except that a message is sent before it arrives. Each list keeps its own
 * order. `names` maps member IDs to node names.
 */
export function mergeEvents(
  lists: readonly (readonly TraceEvent[])[],
  names: ReadonlyMap<string | null, string>,
): readonly TraceEvent[] {
  const queues = lists.map((events) => events.map((event) => withNames(event, names)));
  const merged: TraceEvent[] = [];
  for (;;) {
    const open = queues
      .filter(({ length }) => length > 0)
      .sort(([a], [b]) => (a?.atMs ?? 0) - (b?.atMs ?? 0));
    const next = (open.find(([event]) => event && !awaitsSend(event, open)) ?? open[0])?.shift();
    if (next === undefined) return merged;
    merged.push(next);
  }
}

function awaitsSend(
  { node, received, atMs = 0 }: TraceEvent,
  queues: readonly (readonly TraceEvent[])[],
): boolean {
  if (received === undefined) return false;
  for (const event of queues.find(([first]) => first?.node === received.peer) ?? []) {
    if ((event.atMs ?? 0) > atMs + clockErrorMaxMs) break;
    if (event.sent.some(({ peer, text }) => peer === node && text === received.text)) return true;
  }
  return false;
}

function withNames(event: TraceEvent, names: ReadonlyMap<string | null, string>): TraceEvent {
  const { node, received, sent, state } = event;
  const toName = (id: string): string => names.get(id) ?? id;
  return {
    ...event,
    node: node && toName(node),
    received: received && { ...received, peer: toName(received.peer) },
    sent: sent.map(({ peer, text }) => ({ peer: toName(peer), text })),
    ...(state && { state: { ...state, vote: state.vote && toName(state.vote) } }),
  };
}
