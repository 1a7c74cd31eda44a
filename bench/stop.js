// Measures how long each preset takes to boot, to stop and to start again.
//
//   node bench/stop.js [--runs 3] [--runtime process] [--preset production]
//
// Both runtimes and all presets are measured by default. Build the node image first.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

const presets = ['plain', 'laptop', 'dev', 'easy', 'production'];
const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '3' },
    runtime: { type: 'string', multiple: true, default: ['process', 'docker'] },
    preset: { type: 'string', multiple: true, default: presets },
  },
});
const corral = join(import.meta.dirname, '../node_modules/.bin/corral');
const home = mkdtempSync(join(tmpdir(), 'corral-stop-'));
// NODE_EXTRA_CA_CERTS would slow down the start of every Node process.
const { NODE_EXTRA_CA_CERTS: _, ...environment } = process.env;

try {
  for (const runtime of values.runtime) {
    // The laptop preset needs containers.
    for (const preset of values.preset.filter((name) => name !== 'laptop' || runtime === 'docker'))
      measurePreset(runtime, preset);
  }
} finally {
  rmSync(home, { recursive: true, force: true });
}

/** @param {string} runtime @param {string} preset */
function measurePreset(runtime, preset) {
  const up = [];
  const stop = [];
  const start = [];
  for (let run = 0; run < Number(values.runs); run += 1) {
    try {
      up.push(measureSeconds('up', '--runtime', runtime, '--preset', preset, '--no-pull'));
      stop.push(measureSeconds('stop'));
      start.push(measureSeconds('start'));
    } finally {
      measureSeconds('down', '--if-exists');
    }
  }
  console.log(
    `${runtime}, ${preset}: up ${summarize(up)}, stop ${summarize(stop)}, start ${summarize(start)}`,
  );
}

/** @param {string} command @param {readonly string[]} flags */
function measureSeconds(command, ...flags) {
  const startMs = performance.now();
  const env = { ...environment, CORRAL_HOME: home };
  execFileSync(corral, [command, 'bench', ...flags], { env, cwd: home, stdio: 'pipe' });
  return (performance.now() - startMs) / 1000;
}

/** Formats the median and the maximum. @param {readonly number[]} seconds */
function summarize(seconds) {
  const median = seconds.toSorted((a, b) => a - b)[Math.floor(seconds.length / 2)] ?? NaN;
  return `${median.toFixed(1)} s (max ${Math.max(...seconds).toFixed(1)})`;
}
