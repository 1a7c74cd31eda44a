// The options of `runSearch`.
import type { RequestFault } from '@corral/fault-proxy';
import type { Runner, RunnerContext } from '../runners/runner.js';
import type { TestEnvironment } from '../runs/test-environment.js';
import type { Protocol } from '../state/protocol.js';
import type { Shard } from '../state/shard.js';

/** The command that the test environments run. */
export type Suite = Pick<RunnerContext, 'cwd' | 'env'> & {
  readonly command: readonly string[];
  /** The test runner. By default, it is detected from the command. */
  readonly runner?: Runner | undefined;
  /** Restricts the search to the test with this ID. */
  readonly test?: string | undefined;
};

export type SearchOptions = {
  readonly protocol: Protocol;
  /** Creates another test environment. The caller must close them all. */
  readonly open: () => Promise<TestEnvironment>;
  /** The command whose tests are run one at a time. If undefined, the whole command counts as one test. */
  readonly suite?: Suite | undefined;
  /**
   * The directory for temporary files, some of which are executables. The default is the system's temporary
   * directory.
   */
  readonly tempDir?: string;
  /**
   * The directory for copies of the files that Corral overwrites or removes when it restores the user's reports.
   * The copies are never deleted. The default is the system's temporary directory.
   */
  readonly displacedDir?: string;
  /** The maximum number of test environments. */
  readonly jobs: number;
  /** If not empty, only these faults are injected, and every failed test is a finding. */
  readonly only: readonly RequestFault[];
  /** Whether every failed test is a finding. */
  readonly isStrict?: boolean;
  readonly shard?: Shard | undefined;
  readonly timeMs: number;
  /** The timeout of each run. If undefined, it is derived from the test's runs without a fault. */
  readonly limitMs: number | undefined;
  /** How long tests may run without a request before the cluster also listens on the default port. */
  readonly silenceMs?: number;
  /** The text given with `--kill`. The search only needs it for its messages. */
  readonly kill: string | undefined;
  readonly accepted: ReadonlySet<string>;
  readonly signal: AbortSignal;
  /** Prints a progress message for the user. */
  readonly say: (text: string) => void;
  /** Prints a message that the user must see even without progress messages. Default: `say`. */
  readonly warn?: (text: string) => void;
};
