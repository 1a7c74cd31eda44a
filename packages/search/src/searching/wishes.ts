// What somebody asks of a search.
import type { RequestFault } from '@corral/witness';
import type { Shard } from '../plan/shard.js';
import type { Runner, RunnerContext } from '../runners/runner.js';
import type { Protocol } from '../runs/protocol.js';
import type { TestEnvironment } from '../runs/test-environment.js';

/** The command that the stages run. */
export type Suite = Pick<RunnerContext, 'cwd' | 'env'> & {
  readonly command: readonly string[];
  /** Default: the one that the command is recognized as. */
  readonly runner?: Runner | undefined;
  /** The id of the one test to search. */
  readonly test?: string | undefined;
};

export type SearchOptions = {
  readonly protocol: Protocol;
  /** Gives one more stage. The caller closes them. */
  readonly open: () => Promise<TestEnvironment>;
  /** Without it, the whole command is the unit. */
  readonly suite?: Suite | undefined;
  /** So many stages at most. */
  readonly jobs: number;
  /** These faults alone, and each failed run is a finding; without any the search chooses. */
  readonly only: readonly RequestFault[];
  /** Each failed run is a finding. */
  readonly isStrict?: boolean;
  readonly shard?: Shard | undefined;
  readonly timeMs: number;
  /** A run that takes longer hangs; undefined: by the length of the baseline runs. */
  readonly limitMs: number | undefined;
  /** How long tests may run without a request before they get the usual port. */
  readonly silenceMs?: number;
  /** The word by which the stages know what they may kill. */
  readonly kill: string | undefined;
  readonly accepted: ReadonlySet<string>;
  readonly signal: AbortSignal;
  readonly say: (text: string) => void;
};
