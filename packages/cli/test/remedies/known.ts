// Defines a remedy test case: a state in which an error or hint suggests a command, which the test
// then runs.
import type { CommandTemplate } from '@corral/kit';

/**
 * `Tested` collects the remedies of a list of cases, so that the compiler can compare them with the
 * table of all remedies.
 */
export type Case<Tested extends CommandTemplate = CommandTemplate> = {
  /** The suggested command as it appears in the table, such as `corral node start *`. */
  readonly advice: Tested;
  /** A more specific template for the printed command, if `remedy` also matches another line. */
  readonly line?: string;
  /** Command lines that create the state. */
  readonly state?: readonly string[];
  /** The command line whose output suggests the remedy. */
  readonly raise: string;
  /**
   * How the user provokes the hint: by replying "no" to a prompt, or by pressing Ctrl-C once the
   * output matches.
   */
  readonly by?: 'no' | RegExp;
  /**
   * Runs `trigger` as a subprocess, so that Ctrl-C can end it immediately. It would otherwise wait
   * for something that the remedy removes.
   */
  readonly isProcess?: boolean;
  /** Why the error does not occur on some hosts. The case is skipped if `trigger` succeeds. */
  readonly unless?: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** A shell command that runs before `trigger` and before the remedy, in the same shell. */
  readonly shell?: string;
  /** Values for the uppercase placeholders that a user would replace. */
  readonly fill?: Readonly<Record<string, string>>;
  /** A command line that runs while the remedy is waiting. */
  readonly meanwhile?: string;
  /** The expected output of a remedy that does not fix anything by itself. */
  readonly shows?: RegExp;
  /** Runs the remedy with `--dry-run`, because other tests already boot such a cluster. */
  readonly isDry?: boolean;
  /** A command line that must succeed after the remedy. Defaults to `trigger`. */
  readonly then?: string;
  /** Other commands that the same output suggests. They fix nothing, and run first. */
  readonly beside?: readonly Pick<Case<Tested>, 'advice' | 'shows'>[];
  /** Other cases in the same state that fix nothing. They run first. */
  readonly before?: readonly Case<Tested>[];
  /** Other commands whose error or hint must suggest the same command line in this state. */
  readonly same?: readonly Pick<Case, 'raise' | 'by'>[];
  readonly after?: readonly string[];
};

/** Returns `cases` unchanged, but preserves the literal types of their remedies. */
export function listCases<Tested extends CommandTemplate>(
  cases: readonly Case<Tested>[],
): readonly Case<Tested>[] {
  return cases;
}

/** Converts a command template to a regular expression in which `*` and `%` match any text, even an empty one. */
export function patternOf(template: string): string {
  return template
    .split(/[*%]/)
    .map((text) => text.replace(/[.+?^${}()|[\]\\]/g, '\\$&').replace(/^ /, ' ?'))
    .join('[^\\n]*?');
}
