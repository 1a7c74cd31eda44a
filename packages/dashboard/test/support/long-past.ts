// Fills a fake cluster with a long history of 10,000 events that ends at the present.
import type { FakeSource } from './fake-source.js';

export const longPastTerm = 3_332;

export function giveLongPast(source: FakeSource, now: number): void {
  for (let fault = 0; fault <= longPastTerm; fault += 1) {
    const spec = { kind: 'kill', node: `n${(fault % 60) + 1}` } as const;
    source.at = now - (longPastTerm + 1 - fault) * 1_000;
    source.tell({ kind: 'fault', fault, spec });
    source.tell({
      kind: 'election',
      term: fault,
      leader: 'n1',
      before: 'n2',
      waitedMs: 33,
      steps: [],
    });
    source.tell({ kind: 'healed', fault, spec });
  }
}
