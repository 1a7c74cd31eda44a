// Splits the Ginkgo flags of a test binary into two sets: flags for listing the specs, and flags for running one
// test.
import { TestListingError } from '../runner.js';

export type SuiteFlags = {
  /**
   * The user's focus flags, which are only used to list the specs. Corral selects a single test with its own focus
   * flag. Ginkgo runs the specs that match any focus flag, so the user's flags would add other specs to that run.
   */
  readonly focus: readonly string[];
  readonly seed: string;
  readonly forwarded: readonly string[];
};

const focusFlags = ['focus', 'focus-file'];
/** Matches the flags to remove. They enable retries, unused output, or files that every run would overwrite. */
const droppedWithValue =
  /^(?:flake-attempts|flakeAttempts|poll-progress-\w+|\w+-report|reportFile|parallel\.\w+)$/;
const droppedSwitch =
  /^(?:v|vv|succinct|no-color|noColor|github-output|show-node-events|silence-skips|randomize-all|randomizeAllSpecs|fail-on-\w+|failOnPending|dry-run|dryRun)$/;

export function parseSuiteFlags(args: readonly string[]): SuiteFlags {
  const focus: string[] = [];
  const forwarded: string[] = [];
  let seed = '1';
  const rest = [...args];
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    const [, name = '', attached] = /^--?ginkgo\.([\w.-]+)(?:=(.*))?$/s.exec(arg) ?? [];
    const takeValue = (): string => attached ?? rest.shift() ?? '';
    if (/^dry-?run$/i.test(name) && attached !== 'false') {
      throw new TestListingError("with Ginkgo's dry-run flag, the command runs no specs");
    }
    if (arg === '--') forwarded.push(arg, ...rest.splice(0));
    else if (focusFlags.includes(name)) focus.push(`-ginkgo.${name}=${takeValue()}`);
    else if (name === 'seed') seed = takeValue();
    else if (droppedWithValue.test(name)) takeValue();
    else if (!droppedSwitch.test(name)) forwarded.push(arg);
  }
  return { focus, seed, forwarded };
}
