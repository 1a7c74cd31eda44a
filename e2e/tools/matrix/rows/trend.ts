// Checks long-running members for leaks, by sampling their memory, open files and files on disk
// every few seconds.
import { readdirSync } from 'node:fs';
import { dataFolder } from '../means/data-folder.js';
import { memoryOf, openFilesOf, storePid } from '../stage/process-facts.js';
import type { Stage } from '../stage/stage.js';
import { keepLooking } from '../stage/until.js';
import { median } from './latency.js';

const lookMs = 5_000;

const figures = [
  { what: 'memory', unit: 'MiB', growth: 60 },
  { what: 'open files', unit: '', growth: 30 },
  { what: 'files on disk', unit: '', growth: 6 },
] as const;

/**
 * Starts sampling, and returns a function that stops it. That function records the medians of the
 * first and last third of the samples, and checks the growth between them.
 */
export function followTrend(stage: Stage): () => Promise<void> {
  /** Each sample has one value per entry of `resources`, in the same order. */
  const looks: (readonly number[])[] = [];
  const lookAt = async (node: string): Promise<void> => {
    const pid = await storePid(stage, node);
    const folder = await dataFolder(stage, node);
    const files = readdirSync(folder, { recursive: true }).length;
    looks.push([memoryOf(pid), openFilesOf(pid), files]);
  };
  const end = keepLooking(stage.cluster, lookMs, async ({ nodes }) => {
    for (const { name, role, state } of nodes) {
      // Ignore errors, because the node may be killed after its status was read.
      if (role === 'central' && state === 'running') await lookAt(name).catch(() => undefined);
    }
  });
  return async () => {
    await end();
    const third = Math.ceil(looks.length / 3);
    for (const [i, { what, unit, growth }] of figures.entries()) {
      const values = looks.map((look) => look[i] ?? Number.NaN);
      const early = median(values.slice(0, third));
      stage.saw(`${what} at first`, early, unit);
      const most = 1.5 * early + growth;
      stage.saw(`${what} at last`, median(values.slice(-third)), unit, { most });
    }
  };
}
