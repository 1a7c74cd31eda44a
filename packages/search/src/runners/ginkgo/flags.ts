// Ginkgo's flags among the arguments of a test binary: what a listing keeps of them, and what a run of one test keeps.
import { TestListingError } from '../runner.js';

export type SuiteFlags = {
  /** Ginkgo runs what any of these matches, so a run of one test has its own in their place. */
  readonly focus: readonly string[];
  readonly seed: string;
  readonly kept: readonly string[];
};

const focusing = ['focus', 'focus-file'];
/** Retries, output that nobody reads, and files that every run would overwrite. */
const droppedWithValue =
  /^(?:flake-attempts|flakeAttempts|poll-progress-\w+|\w+-report|reportFile|parallel\.\w+)$/;
const droppedSwitch =
  /^(?:v|vv|succinct|no-color|noColor|github-output|show-node-events|silence-skips|randomize-all|randomizeAllSpecs|fail-on-\w+|failOnPending|dry-run|dryRun)$/;

export function parseSuiteFlags(args: readonly string[]): SuiteFlags {
  const focus: string[] = [];
  const kept: string[] = [];
  let seed = '1';
  const rest = [...args];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [, name = '', attached] = /^--?ginkgo\.([\w.-]+)(?:=(.*))?$/s.exec(word) ?? [];
    const takeValue = (): string => attached ?? rest.shift() ?? '';
    if (/^dry-?run$/i.test(name) && attached !== 'false') {
      throw new TestListingError("with Ginkgo's dry-run flag, the command runs no specs");
    }
    if (word === '--') kept.push(word, ...rest.splice(0));
    else if (focusing.includes(name)) focus.push(`-ginkgo.${name}=${takeValue()}`);
    else if (name === 'seed') seed = takeValue();
    else if (droppedWithValue.test(name)) takeValue();
    else if (!droppedSwitch.test(name)) kept.push(word);
  }
  return { focus, seed, kept };
}
