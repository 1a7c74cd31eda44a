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
  const sendTimes = new Map<string, number>();
  /** Returns the queue that has yet to send the message that `event` receives. */
  const findSender = ({ node, received, atMs = 0 }: TraceEvent): TraceEvent[] | undefined => {
    const sentAtMs = sendTimes.get(`${received?.peer} ${node} ${received?.text}`) ?? -Infinity;
    if (received === undefined || sentAtMs > atMs - clockErrorMaxMs) return undefined;
    const queue = queues.find(([first]) => first?.node === received.peer);
    for (const { sent, atMs: laterMs = 0 } of queue ?? []) {
      if (laterMs > atMs + clockErrorMaxMs) break;
      if (sent.some(({ peer, text }) => peer === node && text === received.text)) return queue;
    }
    return undefined;
  };
  for (;;) {
    let [queue] = queues.sort(([a], [b]) => (a?.atMs ?? Infinity) - (b?.atMs ?? Infinity));
    // The sender may be waiting for a message too. Equal messages can make that chain a cycle.
    for (let hops = 0; hops < queues.length && queue?.[0] !== undefined; hops += 1)
      queue = findSender(queue[0]) ?? queue;
    const next = queue?.shift();
    if (next === undefined) return merged;
    merged.push(next);
    for (const { peer, text } of next.sent)
      sendTimes.set(`${next.node} ${peer} ${text}`, next.atMs ?? 0);
  }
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
