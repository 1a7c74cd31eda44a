// Generates HTTP load with wrk. It runs one process per member with a Lua script for the workload,
// and adds up the results. Unless `isGrowing` is set, the requests are formatted before the run, so
// that wrk uses little CPU.
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { trackChild } from '../harness/child-processes.js';
import { median, sum } from '../harness/statistics.js';

export type Workload = {
  readonly name: string;
  /** The fraction of requests that are writes. The rest are reads. */
  readonly writeRatio: number;
  readonly valueBytes?: number;
  readonly keys?: number;
  /**
   * If true, every write creates a new key, so the store grows. The keys contain the workload's
   * `name`, so workloads with different names do not share keys.
   */
  readonly isGrowing?: boolean;
  /** A query string for reads, such as ?quorum=true. */
  readonly query?: string;
  /** If set, reads fetch this path instead of a key. */
  readonly path?: string;
};

export type LoadResult = {
  readonly requests: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Responses with a status of 400 or above, timeouts and connection errors. */
  readonly errors: number;
};

/** Numbers the wrk runs, so that concurrent runs do not write to the same script file. */
let runCount = 0;

/** `connections` is the total across all `urls`. */
export async function runWrk(
  dir: string,
  workload: Workload,
  target: {
    readonly urls: readonly string[];
    readonly connections: number;
    readonly seconds: number;
  },
): Promise<LoadResult> {
  const { urls, connections, seconds } = target;
  const perUrl = Math.floor(connections / urls.length);
  const remainder = connections % urls.length;
  runCount += 1;
  const scriptPath = join(dir, `${workload.name}-${runCount}`);
  const results = await Promise.all(
    urls.map((url, i) => {
      const scriptFile = `${scriptPath}-${i}.lua`;
      writeFileSync(scriptFile, buildLuaScript(workload, i));
      return spawnWrk(scriptFile, url, perUrl + (i < remainder ? 1 : 0), seconds);
    }),
  );
  return {
    requests: sum(results, ({ requests }) => requests),
    perSecond: sum(results, ({ perSecond }) => perSecond),
    p50Ms: median(results.map(({ p50Ms }) => p50Ms)),
    p99Ms: Math.max(...results.map(({ p99Ms }) => p99Ms)),
    errors: sum(results, ({ errors }) => errors),
  };
}

function spawnWrk(
  scriptPath: string,
  url: string,
  connections: number,
  seconds: number,
): Promise<LoadResult> {
  return new Promise((resolve, reject) => {
    const args = [
      '-t1',
      `-c${connections}`,
      `-d${seconds}s`,
      '--timeout',
      '10s',
      '-s',
      scriptPath,
      url,
    ];
    const wrk = trackChild(spawn('wrk', args, { stdio: ['ignore', 'pipe', 'inherit'] }));
    let output = '';
    wrk.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
    wrk.on('error', reject);
    wrk.on('close', () => {
      const match = /RESULT (\d+) (\d+) ([\d.]+) ([\d.]+) (\d+)/.exec(output);
      if (match === null) {
        reject(new Error(`wrk gave no result for ${url}: ${output}`));
        return;
      }
      const [requests = 0, micros = 1, p50Ms = 0, p99Ms = 0, errors = 0] = match
        .slice(1)
        .map(Number);
      resolve({ requests, perSecond: (requests / micros) * 1e6, p50Ms, p99Ms, errors });
    });
  });
}

export function buildLuaScript(workload: Workload, urlIndex: number): string {
  const {
    name,
    writeRatio,
    valueBytes = 32,
    keys = 1_000,
    isGrowing = false,
    query = '',
    path,
  } = workload;
  // If reads and writes are mixed, the less frequent kind is sent once in every `rareInterval`
  // requests.
  const rareInterval =
    writeRatio > 0 && writeRatio < 1 ? Math.round(1 / Math.min(writeRatio, 1 - writeRatio)) : 0;
  return `
local keys, value, n = ${keys}, string.rep("v", ${valueBytes}), 0
local headers = { ["Content-Type"] = "application/x-www-form-urlencoded" }
local puts, gets = {}, {}
local function put(key)
  return wrk.format("PUT", "/v2/keys/bench/" .. key, headers, "value=" .. value)
end
init = function()
  ${isGrowing ? 'do return end' : ''}
  for i = 1, keys do
    puts[i] = put("k" .. i)
    gets[i] = wrk.format("GET", ${path === undefined ? `"/v2/keys/bench/k" .. i .. "${query}"` : `"${path}"`})
  end
end
request = function()
  n = n + 1
  ${isGrowing ? `do return put("${name}-${urlIndex}/" .. math.floor(n / 1000) .. "/k" .. n) end` : ''}
  local i = (n * 7919) % keys + 1
  ${buildRequestLua(writeRatio, rareInterval)}
end
done = function(summary, latency)
  local errors = summary.errors
  io.write(string.format("RESULT %d %d %f %f %d\\n", summary.requests, summary.duration,
    latency:percentile(50) / 1000, latency:percentile(99) / 1000,
    errors.status + errors.connect + errors.read + errors.timeout))
end
`;
}

function buildRequestLua(writeRatio: number, rareInterval: number): string {
  if (rareInterval === 0) return `return ${writeRatio > 0 ? 'puts' : 'gets'}[i]`;
  const [rare, common] = writeRatio < 0.5 ? ['puts', 'gets'] : ['gets', 'puts'];
  return `if n % ${rareInterval} == 0 then return ${rare}[i] end
  return ${common}[i]`;
}
