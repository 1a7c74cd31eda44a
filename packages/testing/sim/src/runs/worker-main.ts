// A worker process of the pool. It receives batches of seeds from its parent, runs them, and
// replies with a report.
import { runBatch } from './pool.js';
import type { SeedBatch } from './pool.js';

process.on('message', (batch: SeedBatch) => {
  void runBatch(batch).then((report) => process.send?.(report));
});
process.on('disconnect', () => process.exit(0));
