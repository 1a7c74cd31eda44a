// Defines the test cases for remedies, the commands that errors and hints suggest. A case provokes
// an error and then runs the suggested command.
import type { CommandTemplate } from '@corral/kit';

/**
 * One remedy test case. `Tested` is the union of the tested remedies, which lets the compiler check
 * that every `CommandTemplate` is covered.
 */
export type RemedyCase<Tested extends CommandTemplate = CommandTemplate> = {
  /** The suggested command as a `CommandTemplate`, such as `corral node start *`. */
  readonly remedy: Tested;
  /** Moves a slow case to the nightly tests. Set it only if another case runs the same kind of remedy. */
  readonly isNightly?: boolean;
  /** A more specific template for the printed command, if `remedy` also matches another line. */
  readonly printedAs?: string;
  /** Command lines that prepare the error. */
  readonly setup?: readonly string[];
  /** The command line whose output suggests the remedy. */
  readonly trigger: string;
  /**
   * Cancels `trigger` to provoke the hint: "no" declines its prompt, and a pattern sends Ctrl-C
   * once the output matches.
   */
  readonly cancelWith?: 'no' | RegExp;
  /**
   * Runs `trigger` as a subprocess, so that a second Ctrl-C can end it immediately. Run in-process,
   * it would keep waiting for something that the remedy removes.
   */
  readonly isSubprocess?: boolean;
  /** Why the error does not occur on some hosts. The case is skipped if `trigger` succeeds. */
  readonly skipReason?: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** A shell command that is prepended to both `trigger` and the remedy, for example to export a variable. */
  readonly shellSetup?: string;
  /** Values for the uppercase placeholders that a user would replace. */
  readonly placeholders?: Readonly<Record<string, string>>;
  /** A command line that runs while the remedy is waiting. */
  readonly concurrentCommand?: string;
  /** The output to expect from the remedy. If set, it is checked instead of running `verify`. */
  readonly expectedOutput?: RegExp;
  /** Runs the remedy with `--dry-run`, because other tests already boot such a cluster. */
  readonly isDryRun?: boolean;
  /** A command line that must succeed after the remedy. Defaults to `trigger`. */
  readonly verify?: string;
  /** Other commands that the same output suggests. They run before `remedy`, and must not fix the error. */
  readonly otherRemedies?: readonly Pick<RemedyCase<Tested>, 'remedy' | 'expectedOutput'>[];
  /** These run before this case's remedy, and must not fix the error. */
  readonly casesSharingSetup?: readonly RemedyCase<Tested>[];
  /** Other commands whose error or hint must suggest the same command line in this state. */
  readonly otherTriggers?: readonly Pick<RemedyCase, 'trigger' | 'cancelWith'>[];
  readonly cleanup?: readonly string[];
};

/** Preserves the literal types of the remedies in `cases`. */
export function defineCases<Tested extends CommandTemplate>(
  cases: readonly RemedyCase<Tested>[],
): readonly RemedyCase<Tested>[] {
  return cases;
}

/**
 * Returns the source of a regular expression in which the template's `*` and `%` match zero or more
 * characters within a line.
 */
export function templateToPattern(template: string): string {
  return template
    .split(/[*%]/)
    .map((text) => text.replace(/[.+?^${}()|[\]\\]/g, '\\$&').replace(/^ /, ' ?'))
    .join('[^\\n]*?');
}
