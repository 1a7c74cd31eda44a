// Reads and removes what the matchers and failed tests have saved.
import { readFileSync, rmSync, rmdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { tryOrUndefined } from '@corral/kit';
import { afterAll } from 'vitest';
import { readResults } from '../../src/report/results-dir.js';
import { locateTestResults } from '../../src/check/test-location.js';

export function removeResultsAfterAll(testPath: string): void {
  afterAll(() => {
    rmSync(dirname(locateTestResults(testPath, undefined).dir), { recursive: true, force: true });
    tryOrUndefined(() => rmdirSync('test-results'));
  });
}

/** Returns the reports that `message` points to. */
export function readReports(message = '') {
  const links = [...message.matchAll(/^ {2}report {5}(.+)\n {2}history {4}(.+)$/gm)];
  return Promise.all(
    links.map(async ([, path = '', historyPath = '']) => ({
      path,
      historyPath,
      page: readFileSync(path, 'utf8'),
      ...(await readResults(dirname(historyPath))),
    })),
  );
}

/** Returns '' if `run` does not throw. */
export function getErrorMessage(run: () => void): string {
  try {
    run();
  } catch (error) {
    return (error as Error).message;
  }
  return '';
}
