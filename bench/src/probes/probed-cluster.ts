// Starts three members with a probe, which is a module that Node preloads before the store. The
// store has no code for probes, so they cost nothing when not loaded. On SIGUSR2, a probe reports
// what it has recorded since the previous signal.
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { deserialize, serialize } from 'node:v8';
import { retryUntil } from '../harness/http.js';
import { BenchCluster } from '../harness/bench-cluster.js';

export const packagesDir = join(import.meta.dirname, '../../../packages');
const reportTimeoutMs = 30_000;

/**
 * The members preload `probe`. They run tsc's output, because a probe cannot find classes or file
 * names in a bundle.
 */
export function startProbedCluster(probe: URL, dir: string): Promise<BenchCluster> {
  const main = join(packagesDir, 'kv-raft/dist/main.js');
  const program = [process.execPath, '--import', `${probe.href}?${encodeURIComponent(dir)}`, main];
  const side = { name: 'corral', program, v3Flags: ['--enable-v3'] };
  return BenchCluster.start({ side, dir, api: 'v3' });
}

/** Returns one report for each member, in member order. */
export function collectProbeReports<Report>(
  { members }: BenchCluster,
  dir: string,
): Promise<Report[]> {
  return Promise.all(
    members.map(async ({ name, child }) => {
      const file = join(dir, `${child?.pid}.seen`);
      child?.kill('SIGUSR2');
      await retryUntil(`the probe in ${name}`, reportTimeoutMs, () =>
        Promise.resolve(existsSync(file) ? true : undefined),
      );
      const report = deserialize(readFileSync(file)) as Report;
      rmSync(file);
      return report;
    }),
  );
}

/**
 * Maps the URL of a compiled script to its source path under packages/. Returns undefined for
 * Node's own code and for probes.
 */
export function toSourcePath(url: string): string | undefined {
  const builtPath = url.startsWith('file:') ? relative(packagesDir, fileURLToPath(url)) : '';
  if (!/^([\w-]+\/){1,2}dist\//.test(builtPath)) return undefined;
  return builtPath.replace('/dist/', '/src/').replace(/js$/, 'ts');
}

/**
 * Makes a probe write the result of `takeReport` to a file on SIGUSR2. `probeUrl` is the probe's
 * `import.meta.url`.
 */
export function reportOnSignal(probeUrl: string, takeReport: () => unknown): void {
  const dir = decodeURIComponent(new URL(probeUrl).search.slice(1));
  const file = join(dir, `${process.pid}.seen`);
  process.on('SIGUSR2', () => {
    writeFileSync(`${file}.part`, serialize(takeReport()));
    renameSync(`${file}.part`, file);
  });
}
