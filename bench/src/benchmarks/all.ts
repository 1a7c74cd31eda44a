// All benchmarks, in the order of the results table.
import type { Benchmark } from '../harness/benchmark.js';
import { failoverBenchmarks } from './failover.js';
import { growthBenchmarks } from './growth.js';
import { kubernetesBenchmarks } from './kubernetes.js';
import { largeRequestBenchmarks } from './large-requests.js';
import { loadBenchmarks } from './load.js';
import { memoryBenchmarks } from './memory.js';
import { productionBenchmarks } from './production.js';
import { profileBenchmarks } from './profile.js';
import { proxyBenchmarks } from './proxy.js';
import { scaleBenchmarks } from './scale.js';
import { startBenchmarks } from './start.js';
import { v3Benchmarks } from './v3.js';
import { watchBenchmarks } from './watch.js';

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
  ...productionBenchmarks,
  ...largeRequestBenchmarks,
];
