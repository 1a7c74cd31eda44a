// Measures Corral's overhead between two test runs of `corral try`. The test command itself records
// when one run ends and the next begins, so the overhead includes starting a shell.
//
//   node bench/between-runs.js [--runs 30] [-- OPTIONS OF corral try]
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

const { values, positionals } = parseArgs({
  options: { runs: { type: 'string', default: '30' } },
  allowPositionals: true,
});
const corral = join(import.meta.dirname, '../dist/bin/corral');
const dir = mkdtempSync(join(tmpdir(), 'corral-between-runs-'));
const timesFile = join(dir, 'times');

// The test script leaves a key and a lease behind, so that Corral has something to clean up. Each
// run injects one fault, a rejected write, which the script ignores.
const script = `date +%s%N >>"$0"
curl -s "$CORRAL_URL/v3/lease/grant" -d '{"TTL":600}' --next "$CORRAL_URL/v3/kv/put?[1-${values.runs}]" -d '{"key":"YQ=="}'
date +%s%N >>"$0"`;
const faults = Array.from(
  { length: Number(values.runs) },
  (_, i) => `--only=Put a#${i + 1}=refused`,
);
const { status, stdout, stderr } = spawnSync(
  corral,
  ['try', '--jobs', '1', ...faults, ...positionals, '--', 'sh', '-c', script, timesFile],
  {
    cwd: dir,
    env: { ...process.env, CORRAL_HOME: join(dir, 'home') },
    encoding: 'utf8',
  },
);

try {
  if (status !== 0) throw new Error(`corral try exited with ${status}:\n${stdout}${stderr}`);
  const times = readFileSync(timesFile, 'utf8').trim().split('\n').map(BigInt);
  const gaps = times
    .flatMap((time, i) => (i > 0 && i % 2 === 0 ? Number(time - (times[i - 1] ?? 0n)) / 1e6 : []))
    .sort((a, b) => a - b);
  /** @param {number} share */
  const quantile = (share) => gaps[Math.floor((gaps.length - 1) * share)]?.toFixed(0);
  console.log(
    `between two runs: median ${quantile(0.5)} ms, 90th percentile ${quantile(0.9)} ms, longest ${quantile(1)} ms (${gaps.length} gaps)`,
  );
} finally {
  rmSync(dir, { recursive: true, force: true });
}
