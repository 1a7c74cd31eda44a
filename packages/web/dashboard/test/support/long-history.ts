// Fills a fake cluster with a history of about 10,000 events, ending at the present.
import type { FakeSource } from './fake-source.js';

export const longHistoryLastTerm = 3_332;

export function addLongHistory(source: FakeSource, now: number): void {
  for (let fault = 0; fault <= longHistoryLastTerm; fault += 1) {
    const spec = { kind: 'kill', node: `n${(fault % 60) + 1}` } as const;
    source.now = now - (longHistoryLastTerm + 1 - fault) * 1_000;
    source.emit({ kind: 'fault', fault, spec });
    source.emit({
      kind: 'election',
      term: fault,
      leader: 'n1',
      before: 'n2',
      waitedMs: 33,
      steps: [],
    });
    source.emit({ kind: 'healed', fault, spec });
  }
}
