// Checks long-running members for leaks, by sampling their memory, open files and files on disk
// every few seconds.
import { readdirSync } from 'node:fs';
import { dataFolder } from '../means/data-folder.js';
import { memoryOf, openFilesOf, storePid } from '../stage/process-facts.js';
import type { Stage } from '../stage/stage.js';
import { keepLooking } from '../stage/until.js';
import { median } from './latency.js';

const sampleIntervalMs = 5_000;

const resources = [
  { what: 'memory', unit: 'MiB', growth: 60 },
  { what: 'open files', unit: '', growth: 30 },
  { what: 'files on disk', unit: '', growth: 6 },
] as const;

/**
 * Starts sampling, and returns a function that stops it. That function records the medians of the
 * first and last third of the samples, and checks the growth between them.
 */
export function followTrend(context: Stage): () => Promise<void> {
  /** Each sample has one value per entry of `resources`, in the same order. */
  const samples: (readonly number[])[] = [];
  const sampleNode = async (node: string): Promise<void> => {
    const pid = await storePid(context, node);
    const dataDir = await dataFolder(context, node);
    const fileCount = readdirSync(dataDir, { recursive: true }).length;
    samples.push([memoryOf(pid), openFilesOf(pid), fileCount]);
  };
  const stopPolling = keepLooking(context.cluster, sampleIntervalMs, async ({ nodes }) => {
    for (const { name, role, state } of nodes) {
      // Ignore errors, because the node may be killed after its status was read.
      if (role === 'central' && state === 'running') await sampleNode(name).catch(() => undefined);
    }
  });
  return async () => {
    await stopPolling();
    const third = Math.ceil(samples.length / 3);
    for (const [i, { what: name, unit, growth: allowedGrowth }] of resources.entries()) {
      const values = samples.map((sample) => sample[i] ?? Number.NaN);
      const initialMedian = median(values.slice(0, third));
      context.saw(`${name} at first`, initialMedian, unit);
      const max = 1.5 * initialMedian + allowedGrowth;
      context.saw(`${name} at last`, median(values.slice(-third)), unit, { most: max });
    }
  };
}
