// What a case is: an error or a hint in a state in which it recommends a command, and the command is tried.
import type { CommandTemplate } from '@corral/kit';

/** `Tested` are the commands of a list of cases, which the compiler compares with the table of remedies. */
export type Case<Tried extends CommandTemplate = CommandTemplate> = {
  /** The command that is recommended, as the table has it: `corral node start *`. */
  readonly advice: Tried;
  /** How it is printed, where another line fits, too. */
  readonly line?: string;
  /** Command lines that lead to the state. */
  readonly state?: readonly string[];
  /** The command line whose output gives the command. */
  readonly raise: string;
  /** It is said when a person answers no, or when Ctrl-C leaves a command that has said what matches. */
  readonly by?: 'no' | RegExp;
  /** Ctrl-C ends its process at once: it would wait for what the remedy removes. */
  readonly isProcess?: boolean;
  /** Why the error does not come on every machine. */
  readonly unless?: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** A line that the shell has taken before what raises the error, and before the remedy. */
  readonly shell?: string;
  /** For words in capitals, which a person replaces. */
  readonly fill?: Readonly<Record<string, string>>;
  /** Happens while the command waits. */
  readonly meanwhile?: string;
  /** The output of a command that mends nothing by itself. */
  readonly shows?: RegExp;
  /** The command only says what it would do: others boot such a cluster. */
  readonly isDry?: boolean;
  /** A line that succeeds afterwards; by default the one that raised the error. */
  readonly then?: string;
  /** Other commands that the same output gives; they mend nothing, and are given first. */
  readonly beside?: readonly Pick<Case<Tried>, 'advice' | 'shows'>[];
  /** Other cases in the same state that mend nothing; they are tried first. */
  readonly before?: readonly Case<Tried>[];
  /** Other errors and hints that recommend this very line in this state. */
  readonly same?: readonly Pick<Case, 'raise' | 'by'>[];
  readonly after?: readonly string[];
};

/** Keeps which commands the cases try, for the compiler. */
export function listCases<Tried extends CommandTemplate>(
  cases: readonly Case<Tried>[],
): readonly Case<Tried>[] {
  return cases;
}

/** An expression for what is printed; a star or a % takes what is filled in, also nothing. */
export function patternOf(advice: string): string {
  return advice
    .split(/[*%]/)
    .map((text) => text.replace(/[.+?^${}()|[\]\\]/g, '\\$&').replace(/^ /, ' ?'))
    .join('[^\\n]*?');
}
