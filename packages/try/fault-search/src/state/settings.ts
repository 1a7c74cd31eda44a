// The inputs of a search that stay the same while it runs.
import type { RequestFault } from '@corral/fault-proxy';
import type { Protocol } from './protocol.js';
import type { Workload } from './shard.js';

export type SearchSettings = Workload & {
  readonly protocol: Protocol;
  /** The ID given with `--test`. It may name a subtest, which Corral only discovers by running the parent test. */
  readonly selectedTest: string | undefined;
  /** The faults given with `--only`. If empty, the search selects its own. */
  readonly only: readonly RequestFault[];
  /** Whether every failed test is a finding. */
  readonly isStrict: boolean;
  readonly timeMs: number;
  /** The timeout of each run. If undefined, it is derived from the test's runs without a fault. */
  readonly runTimeoutMs: number | undefined;
  readonly accepted: ReadonlySet<string>;
};
