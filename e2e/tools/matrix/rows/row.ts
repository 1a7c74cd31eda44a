// A row of the fault matrix: one named scenario, and what was promised for it.
import type { ClusterSpec, RuntimeKind } from '@corral/cluster';
import type { Stage } from '../stage/stage.js';

export type Row = {
  /** As `npm run matrix -- E5` names it; variants of a row share its number: E5, E5b. */
  readonly id: string;
  readonly fault: string;
  readonly promise: string;
  /** The difference to three central nodes and no worker. */
  readonly cluster?: Partial<Omit<ClusterSpec, 'name' | 'runtime'>>;
  /** Why it cannot be injected here; undefined when it can. */
  readonly missing?: (runtime: RuntimeKind) => string | undefined;
  /** Breaks things and tells the stage what was seen; what it throws is a broken promise. */
  readonly run: (stage: Stage) => Promise<void>;
  /** It looks into files of Corral's store, or asks by the v2 API: no real etcd has these. */
  readonly needsCorral?: boolean;
  /** Part of `npm test`. */
  readonly short?: boolean;
  /** Only run when it is named: it takes as long as it is told to. */
  readonly onlyNamed?: boolean;
};
