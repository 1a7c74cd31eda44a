// Runs the current `corral check` on the services, the clients and the results directories of earlier releases.
import { execFile } from 'node:child_process';
import { cpSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { ClusterPlan } from '@corral/cluster';
import { readHistory } from '@corral/history-checker';
import type { TimelineEvent } from '@corral/history-checker';
import { poll, systemClock, tryOrUndefined } from '@corral/kit';
import { corpusDir, extractReleasedData, readRecordedResponse, repoRoot } from './released-data.js';

type CheckOutput = { readonly code: unknown; readonly verdict: unknown; readonly stderr: string };

/** Returns a temporary project directory with the service's files and the recorded results directories. */
export function extractService(release: string): string {
  const dir = extractReleasedData(release, 'service');
  cpSync(join(corpusDir, `${release}-service`), dir, { recursive: true });
  return dir;
}

/** Runs the `repro.sh` of the results directory `name`, and saves the new results in `replay`. */
export function replayCheck(dir: string, name: string): Promise<CheckOutput> {
  return runInProject(dir, join(dir, name, 'repro.sh'), '--out', 'replay');
}

/** Adds `-o json` to the command. Resolves even if the check fails. */
export async function runInProject(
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

/** Waits until a check in the project `dir` has planned its cluster, and returns the environment of each member. */
export async function readMemberEnvironments(dir: string): Promise<readonly unknown[]> {
  const clustersDir = join(dir, 'home/clusters');
  const readPlan = (): ClusterPlan => {
    const name = readdirSync(clustersDir).find((entry) => entry.startsWith('check-')) ?? '';
    return readJson(clustersDir, `${name}/plan.json`) as ClusterPlan;
  };
  const { nodes } = await poll(() => tryOrUndefined(readPlan), {
    clock: systemClock,
    what: "the plan of the check's cluster",
    timeoutMs: 60_000,
  });
  return nodes.filter(({ role }) => role === 'central').map(({ environment }) => environment);
}

/** Returns what the release's `corral check report -o json` printed for the results directory `name`. */
export function readRecordedVerdict(release: string, name: string): Record<string, unknown> {
  const verdicts = readRecordedResponse(release, 'verdicts') as Record<
    string,
    Record<string, unknown>
  >;
  const verdict = verdicts[name];
  if (verdict === undefined) throw new Error(`no verdict was recorded for ${name}`);
  return verdict;
}

/** Lists the faults that the cluster reported during a check. Unlike `schedule.json`, they cannot merely echo the input. */
export function readFaults(resultsDir: string): readonly string[] {
  return readMarks(resultsDir)
    .filter(({ kind }) => kind === 'fault')
    .map(({ text }) => text);
}

/**
 * Lists the distinct faults of a check of etcd, without the members' names. Each cluster elects its own leader, and
 * a round that misses its situation is repeated.
 */
export function readDistinctFaults(resultsDir: string): ReadonlySet<string> {
  return new Set(readFaults(resultsDir).map((text) => text.replaceAll(/\bn\d\b/g, 'MEMBER')));
}

export function readMarks(resultsDir: string): readonly TimelineEvent[] {
  const lines = readFileSync(join(resultsDir, 'history.ndjson'), 'utf8').split('\n');
  return readHistory(lines).history.marks;
}

export function readJson(dir: string, path: string): unknown {
  return JSON.parse(readFileSync(join(dir, path), 'utf8'));
}
