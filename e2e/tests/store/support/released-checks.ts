// Runs the current `corral check` on the service, the client and the results directories of release 3ea2a4fa.
import { execFile } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { readHistory } from '@corral/history-checker';
import { corpusDir, extractReleasedData, readRecordedResponse, repoRoot } from './released-data.js';

type CheckOutput = { readonly code: unknown; readonly verdict: unknown; readonly stderr: string };

/** Returns a temporary project directory with the service's files and the recorded results directories. */
export function extractService(): string {
  const dir = extractReleasedData('3ea2a4fa', 'service');
  cpSync(join(corpusDir, '3ea2a4fa-service'), dir, { recursive: true });
  return dir;
}

/** Runs the `repro.sh` of the results directory `name`, and saves the new results in `replay`. */
export function replayCheck(dir: string, name: string): Promise<CheckOutput> {
  return runInService(dir, join(dir, name, 'repro.sh'), '--out', 'replay');
}

/** Adds `-o json` to the command. Resolves even if the check fails. */
export async function runInService(
  dir: string,
  program: string,
  ...args: string[]
): Promise<CheckOutput> {
  const env = {
    ...process.env,
    CORRAL_HOME: join(dir, 'home'),
    PATH: `${join(repoRoot, 'dist/bin')}:${process.env['PATH'] ?? ''}`,
  };
  const { code, stdout, stderr } = await promisify(execFile)(program, [...args, '-o', 'json'], {
    cwd: dir,
    env,
  }).then(
    (output) => ({ ...output, code: 0 }),
    (error: unknown) => error as { code: unknown; stdout: string; stderr: string },
  );
  return { code, verdict: stdout === '' ? undefined : JSON.parse(stdout), stderr };
}

/** Returns what the release's `corral check report -o json` printed for the results directory `name`. */
export function readRecordedVerdict(name: string): Record<string, unknown> {
  const verdicts = readRecordedResponse('3ea2a4fa', 'verdicts') as Record<
    string,
    Record<string, unknown>
  >;
  const verdict = verdicts[name];
  if (verdict === undefined) throw new Error(`no verdict was recorded for ${name}`);
  return verdict;
}

/** Lists the faults that the cluster reported during a check. Unlike `schedule.json`, they cannot merely echo the input. */
export function readFaults(resultsDir: string): readonly string[] {
  const lines = readFileSync(join(resultsDir, 'history.ndjson'), 'utf8').split('\n');
  return readHistory(lines)
    .history.marks.filter(({ kind }) => kind === 'fault')
    .map(({ text }) => text);
}

export function readJson(dir: string, path: string): unknown {
  return JSON.parse(readFileSync(join(dir, path), 'utf8'));
}
