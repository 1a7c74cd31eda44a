// All benchmarks, in the order of the results table.
import type { Benchmark } from './row.js';
import { failoverBenchmarks } from './rows/failover.js';
import { growthBenchmarks } from './rows/growth.js';
import { kubernetesBenchmarks } from './rows/kubernetes.js';
import { largeRequestBenchmarks } from './rows/large.js';
import { loadBenchmarks } from './rows/load.js';
import { memoryBenchmarks } from './rows/memory.js';
import { profileBenchmarks } from './rows/profile.js';
import { proxyBenchmarks } from './rows/proxy.js';
import { scaleBenchmarks } from './rows/scale.js';
import { startBenchmarks } from './rows/start.js';
import { v3Benchmarks } from './rows/v3.js';
import { watchBenchmarks } from './rows/watch.js';

export const allBenchmarks: readonly Benchmark[] = [
  ...loadBenchmarks,
  ...proxyBenchmarks,
  ...v3Benchmarks,
  ...kubernetesBenchmarks,
  ...watchBenchmarks,
  ...profileBenchmarks,
  ...startBenchmarks,
  ...failoverBenchmarks,
  ...memoryBenchmarks,
  ...growthBenchmarks,
  ...scaleBenchmarks,
  ...largeRequestBenchmarks,
];
