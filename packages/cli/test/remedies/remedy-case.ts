// Defines a remedy test case: a state in which an error or hint suggests a command, which the test
// then runs.
import type { CommandTemplate } from '@corral/kit';

/**
 * `Tested` collects the remedies of a list of cases, so that the compiler can compare them with the
 * table of all remedies.
 */
export type RemedyCase<Tested extends CommandTemplate = CommandTemplate> = {
  /** The suggested command as it appears in the table, such as `corral node start *`. */
  readonly remedy: Tested;
  /** A more specific template for the printed command, if `remedy` also matches another line. */
  readonly printedAs?: string;
  /** Command lines that create the state. */
  readonly setup?: readonly string[];
  /** The command line whose output suggests the remedy. */
  readonly trigger: string;
  /**
   * How the user provokes the hint: by replying "no" to a prompt, or by pressing Ctrl-C once the
   * output matches.
   */
  readonly cancelWith?: 'no' | RegExp;
  /**
   * Runs `trigger` as a subprocess, so that Ctrl-C can end it immediately. It would otherwise wait
   * for something that the remedy removes.
   */
  readonly isSubprocess?: boolean;
  /** Why the error does not occur on some hosts. The case is skipped if `trigger` succeeds. */
  readonly skipReason?: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** A shell command that runs before `trigger` and before the remedy, in the same shell. */
  readonly shellSetup?: string;
  /** Values for the uppercase placeholders that a user would replace. */
  readonly placeholders?: Readonly<Record<string, string>>;
  /** A command line that runs while the remedy is waiting. */
  readonly concurrentCommand?: string;
  /** The expected output of a remedy that does not fix anything by itself. */
  readonly expectedOutput?: RegExp;
  /** Runs the remedy with `--dry-run`, because other tests already boot such a cluster. */
  readonly isDryRun?: boolean;
  /** A command line that must succeed after the remedy. Defaults to `trigger`. */
  readonly verify?: string;
  /** Other commands that the same output suggests. They fix nothing, and run first. */
  readonly otherRemedies?: readonly Pick<RemedyCase<Tested>, 'remedy' | 'expectedOutput'>[];
  /** Other cases in the same state that fix nothing. They run first. */
  readonly priorCases?: readonly RemedyCase<Tested>[];
  /** Other commands whose error or hint must suggest the same command line in this state. */
  readonly otherTriggers?: readonly Pick<RemedyCase, 'trigger' | 'cancelWith'>[];
  readonly cleanup?: readonly string[];
};

/** Returns `cases` unchanged, but preserves the literal types of their remedies. */
export function defineCases<Tested extends CommandTemplate>(
  cases: readonly RemedyCase<Tested>[],
): readonly RemedyCase<Tested>[] {
  return cases;
}

/** Converts a command template to a regular expression in which `*` and `%` match any text, even an empty one. */
export function templateToPattern(template: string): string {
  return template
    .split(/[*%]/)
    .map((text) => text.replace(/[.+?^${}()|[\]\\]/g, '\\$&').replace(/^ /, ' ?'))
    .join('[^\\n]*?');
}
