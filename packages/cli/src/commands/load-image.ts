// Implements `corral node load-image`, which copies images from the host's Docker into running nodes.
import { loadImages } from '@corral/cluster';
import type { Context } from '../context/context.js';
import { printOut } from '../context/context.js';
import { createProgress } from '../options/options.js';
import { openRunningCluster } from '../options/select-cluster.js';
import { readOutputFormat } from '../options/output-format.js';
import type { CommonOptions } from '../options/output-format.js';
import { printObject } from '../render/objects.js';

export async function runLoadImage(
  requests: readonly string[],
  flags: CommonOptions,
  context: Context,
): Promise<void> {
  const format = readOutputFormat(flags);
  const cluster = await openRunningCluster(flags, context);
  const progress = createProgress(flags, context, 'corral node load-image');
  const options = { onProgress: progress.on, signal: context.signal };
  const images = await loadImages(cluster, requests, options).finally(() => progress.close());
  if (format !== 'table') return printObject(context, format, { images });
  const loadedCount = images.filter(({ result }) => result === 'loaded').length;
  printOut(context, `${loadedCount} loaded, ${images.length - loadedCount} skipped\n`);
}
