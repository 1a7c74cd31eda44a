// Checks long-running members for leaks, by sampling their memory, open files and files on disk
// every few seconds.
import { readdirSync } from 'node:fs';
import { findDataDir } from '../faults/data-dir.js';
import { readRssMiB, countOpenFiles, findMemberPid } from '../harness/process-info.js';
import type { ScenarioContext } from '../harness/context.js';
import { pollStatus } from '../harness/polling.js';
import { median } from './latency.js';

const sampleIntervalMs = 5_000;

const resources = [
  { name: 'memory', unit: 'MiB', allowedGrowth: 60 },
  { name: 'open files', unit: '', allowedGrowth: 30 },
  { name: 'files on disk', unit: '', allowedGrowth: 6 },
] as const;

/** Returns a function that stops sampling, and compares the medians of the first and last third of the samples. */
export function trackResourceGrowth(context: ScenarioContext): () => Promise<void> {
  /** Each sample has one value per entry of `resources`, in the same order. */
  const samples: (readonly number[])[] = [];
  const sampleNode = async (node: string): Promise<void> => {
    const pid = await findMemberPid(context, node);
    const dataDir = await findDataDir(context, node);
    const fileCount = readdirSync(dataDir, { recursive: true }).length;
    samples.push([readRssMiB(pid), countOpenFiles(pid), fileCount]);
  };
  const stopPolling = pollStatus(context.cluster, sampleIntervalMs, async ({ nodes }) => {
    for (const { name, role, state } of nodes) {
      // Ignore errors, because the node may be killed after its status was read.
      if (role === 'central' && state === 'running') await sampleNode(name).catch(() => undefined);
    }
  });
  return async () => {
    await stopPolling();
    const sliceLength = Math.ceil(samples.length / 3);
    for (const [i, { name, unit, allowedGrowth }] of resources.entries()) {
      const values = samples.map((sample) => sample[i] ?? Number.NaN);
      const initialMedian = median(values.slice(0, sliceLength));
      context.recordMetric(`${name} at the start`, initialMedian, unit);
      const max = 1.5 * initialMedian + allowedGrowth;
      context.recordMetric(`${name} at the end`, median(values.slice(-sliceLength)), unit, { max });
    }
  };
}
