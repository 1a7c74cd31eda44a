// Saves the cluster's logs after a failed test, as `corral logs --export` does.
import { appendFileSync, existsSync, mkdtempSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { errorMessage, makeDirs } from '@corral/kit';
import type { Cluster } from '../client/cluster.js';
import { exportLogs } from '../client/log-export/export-logs.js';
import type { Environment } from '../model/runtime/provider.js';
import { testHome } from './test-home.js';

/**
 * Saves the logs in `resultsDir`, and returns a report line with their path. Never rejects, so that the test's
 * own error stays visible.
 */
export async function saveTestLogs(
  cluster: Cluster,
  resultsDir: string,
  environment: Environment,
): Promise<string> {
  if (!existsSync(cluster.folder)) return 'cannot save the logs: the cluster was removed';
  try {
    makeDirs(resultsDir);
    // Each attempt gets its own directory, which only its owner can read.
    const dir = mkdtempSync(join(resultsDir, 'logs-'));
    const append = (name: string, data: string | Buffer): void => {
      makeDirs(dirname(join(dir, name)));
      appendFileSync(join(dir, name), data);
    };
    const { signal } = new AbortController();
    const errors = await exportLogs(cluster, { home: testHome, environment, signal, append });
    return `unit logs  ${dir}${errors.length === 0 ? '' : ' (incomplete: see errors.txt)'}`;
  } catch (error) {
    return `cannot save the logs in ${resultsDir}: ${errorMessage(error)}`;
  }
}
