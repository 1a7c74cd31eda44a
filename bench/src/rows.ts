// All benchmarks, in the order of the results table.
import type { Row } from './row.js';
import { failoverRows } from './rows/failover.js';
import { growthRows } from './rows/growth.js';
import { kubernetesRows } from './rows/kubernetes.js';
import { largeRows } from './rows/large.js';
import { loadRows } from './rows/load.js';
import { memoryRows } from './rows/memory.js';
import { profileRows } from './rows/profile.js';
import { proxyRows } from './rows/proxy.js';
import { scaleRows } from './rows/scale.js';
import { startRows } from './rows/start.js';
import { v3Rows } from './rows/v3.js';
import { watchRows } from './rows/watch.js';

export const rows: readonly Row[] = [
  ...loadRows,
  ...proxyRows,
  ...v3Rows,
  ...kubernetesRows,
  ...watchRows,
  ...profileRows,
  ...startRows,
  ...failoverRows,
  ...memoryRows,
  ...growthRows,
  ...scaleRows,
  ...largeRows,
];
