export type TestGroup = {
  /**
   * the name of its vitest project
   */
  name: string;
  /**
   * `npm test` runs the quick tier, `npm run test:all` also the slow one, and `npm run matrix` the last
   */
  tier: 'quick' | 'slow' | 'matrix';
  /**
   * globs
   */
  files: readonly string[];
  /**
   * globs
   */
  except?: readonly string[];
  /**
   * phases run one after another, and the groups of one phase side by side
   */
  phase?: number;
  /**
   * how many files run at once, by default two more than there are cores
   */
  workers?: number;
  options?: import('vitest/config').TestProjectInlineConfiguration['test'];
};
/** Where the failover stories run units. Those of process nodes need user namespaces. */
export declare const unitRuntime: string;
/** @type {readonly TestGroup[]} */
export declare const testGroups: readonly TestGroup[];
/**
 * The part of the slow tier that the gate, `.ci/run`, runs after `npm test`. Each entry is the start of
 * a path. The gate must stay below 25 minutes on two cores: see durations.json before you add a test.
 * If it needs a program, add that to `gate_packages` in .ci/run.
 */
export declare const gateTests: string[];
/**
 * @param {string | undefined} selection CORRAL_TESTS: a tier, `e2e`, or `all` for the quick and slow tiers
 * @param {readonly string[]} args vitest's command line
 */
export declare function selectGroups(
  selection: string | undefined,
  args: readonly string[],
): TestGroup[];
