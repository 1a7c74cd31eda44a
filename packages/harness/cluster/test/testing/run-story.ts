// Runs a file of stories/ in a vitest of its own, and reads what that reports.
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';

type Result = {
  readonly title: string;
  readonly status: string;
  readonly failureMessages: readonly string[];
};

type StoryRun = {
  /** The working directory of the run. */
  readonly dir: string;
  readonly findResult: (title: string) => {
    readonly status: string | undefined;
    readonly message: string;
  };
};

const root = join(import.meta.dirname, '../../../../..');

export function runStoryBeforeAll(file: string, variables: NodeJS.ProcessEnv = {}): StoryRun {
  const dir = mkdtempSync(join(tmpdir(), 'corral-story-'));
  let results: readonly Result[] = [];

  beforeAll(async () => {
    const config = join(import.meta.dirname, 'stories/vitest.config.js');
    const report = join(dir, 'report.json');
    const args = [
      join(root, 'node_modules/vitest/vitest.mjs'),
      'run',
      file,
      '--config',
      config,
      '--reporter=json',
      `--outputFile=${report}`,
    ];
    const env = {
      ...process.env,
      CORRAL_RUNTIME: '',
      CORRAL_STORE: 'corral',
      CORRAL_API: 'v2',
      CORRAL_KEEP_ON_FAILURE: '',
      ...variables,
    };
    await new Promise((resolve) => execFile(process.execPath, args, { cwd: dir, env }, resolve));
    const { testResults } = JSON.parse(readFileSync(report, 'utf8')) as {
      testResults: { assertionResults: Result[] }[];
    };
    results = testResults.flatMap(({ assertionResults }) => assertionResults);
  });

  afterAll(() => rmSync(dir, { recursive: true, force: true }));

  return {
    dir,
    findResult(title) {
      const result = results.find((candidate) => candidate.title === title);
      return { status: result?.status, message: result?.failureMessages.join('\n') ?? '' };
    },
  };
}
