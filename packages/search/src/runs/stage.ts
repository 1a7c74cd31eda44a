// Where a search runs its commands.
import type { RequestFault, KeyVocabulary } from '@corral/witness';
import type { Pause } from '@corral/witness/kubernetes';
import type { Inspector, Invocation } from '../runners/runner.js';
import type { Attempt } from './attempt.js';
import type { Spares } from './protocol.js';

/** A search adds what it knows of a run. */
export type Ran = Omit<Attempt, 'protocol'> &
  Partial<Pick<Attempt, 'protocol'>> & {
    /** It ran before the cluster was where the tests look for it, and says nothing. */
    readonly isToRepeat?: boolean;
  };

/** Where the command runs again and again, each time with an empty store. */
export interface Stage {
  run(options: RunOptions): Promise<Ran>;
  /** How many requests the present run has sent, those that cannot fail included. */
  requestsSoFar?(): number;
  /** Where clients look for the server when nobody tells them. */
  readonly usualPort?: UsualPort | undefined;
}

export interface UsualPort {
  readonly number: number;
  /** No other program has it. */
  isFree(): Promise<boolean>;
  /** Serves the cluster there from now on, also during a run. False if it is taken, or the user has named an address. */
  take(): Promise<boolean>;
  /** Undoes `take`; false if somebody has connected there. */
  releaseIfUnused(): boolean;
}

export type RunOptions = {
  /** Default: the user's whole command. */
  readonly invocation?: Invocation | undefined;
  readonly inspector?: Inspector | undefined;
  /** Tests that start a server get a new one, not one that earlier runs have used. */
  readonly needsNewServer?: boolean;
  readonly failure?: RequestFault | undefined;
  readonly vocabulary?: KeyVocabulary | undefined;
  readonly spares?: Spares | undefined;
  readonly pause?: Pause | undefined;
  /** Ends it when it takes longer. */
  readonly limitMs?: number;
  /** Ends it; default: the command's own. */
  readonly signal?: AbortSignal;
};
