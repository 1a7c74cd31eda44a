// Defines a scenario of the fault matrix: a fault, and the behavior that the cluster guarantees
// under that fault.
import type { ClusterSpec, RuntimeKind } from '@corral/cluster';
import type { ScenarioContext } from '../harness/context.js';

export type Scenario = {
  /** As in `npm run matrix -- E5`. Variants share a number, such as E5 and E5b. */
  readonly id: string;
  readonly fault: string;
  readonly guarantee: string;
  /** Overrides for the default spec, which has three central nodes and no workers. */
  readonly cluster?: Partial<Omit<ClusterSpec, 'name' | 'runtime'>>;
  /** Returns the reason why the fault cannot be injected on this host, or undefined if it can. */
  readonly skipReason?: (runtime: RuntimeKind) => string | undefined;
  /** Injects the faults and records observations in `context`. A thrown error counts as a violation. */
  readonly run: (context: ScenarioContext) => Promise<void>;
  /**
   * Set if the scenario cannot run against a real etcd, for example because it inspects Corral's
   * data files or uses the v2 API.
   */
  readonly needsCorral?: boolean;
  /** Short scenarios also run in the e2e test suite. */
  readonly isShort?: boolean;
  /** An opt-in scenario runs only when it is selected by ID. */
  readonly isOptIn?: boolean;
};
