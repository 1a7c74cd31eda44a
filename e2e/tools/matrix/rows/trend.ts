// Memory, open files and files on disk of members that live long. One look every few seconds.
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
 * Looks from now on. What it gives ends that, tells the medians of the first and of the last third, and bounds the
 * growth.
 */
export function followTrend(stage: Stage): () => Promise<void> {
  /** In the order of `resources`. */
  const looks: (readonly number[])[] = [];
  const lookAt = async (node: string): Promise<void> => {
    const pid = await storePid(stage, node);
    const folder = await dataFolder(stage, node);
    const files = readdirSync(folder, { recursive: true }).length;
    looks.push([memoryOf(pid), openFilesOf(pid), files]);
  };
  const end = keepLooking(stage.cluster, lookMs, async ({ nodes }) => {
    for (const { name, role, state } of nodes) {
      // It may be killed between two questions.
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
