// Prints an error as text (ID, message and remedies), JSON or YAML, and maps it to an exit code.
import {
  ClusterError,
  CodedError,
  errorMessage,
  excerptLine,
  exitCodes,
  shellQuote,
  shortenMessage,
} from '@corral/kit';
import type { Hint } from '@corral/kit';
import type { Context } from '../context/context.js';
import { createColors, withNpxPrefix, escapeForTerminal, printErr } from '../context/context.js';
import { printObject } from './objects.js';

export { UsageError } from '@corral/kit';

export type ErrorStyle = {
  readonly format?: string | undefined;
  readonly verbose?: boolean;
  /** The command path, such as `check run`, whose help is suggested after a usage error. Empty if there is none. */
  readonly helpTopic?: string;
};

/** An error without an ID is a bug, and exits with 10. */
export function errorExitCode(error: unknown): number {
  if (!(error instanceof CodedError)) return 10;
  const codes: Readonly<Record<string, number>> = exitCodes;
  return codes[String(error.code)] ?? 1;
}

export async function reportError(
  error: unknown,
  context: Context,
  style: ErrorStyle,
): Promise<void> {
  const id = error instanceof CodedError ? String(error.code) : 'E_BUG';
  const rawRemedies = error instanceof ClusterError ? error.remedies.slice(0, 3) : [];
  const remedies = rawRemedies.map((remedy) => shortenMessage(withNpxPrefix(context, remedy)));
  const details: Readonly<Record<string, unknown>> =
    error instanceof CodedError ? (error as CodedError).details : {};
  const exitCode = errorExitCode(error);
  const message = shortenMessage(withNpxPrefix(context, errorMessage(error)));
  const cause =
    error instanceof Error && error.cause !== undefined
      ? shortenMessage(errorMessage(error.cause))
      : null;
  if (style.format === 'json' || style.format === 'yaml') {
    // `text` is a whole file, which may hold secrets. It serves only for the excerpts of `printDetails`.
    const { text: _text, ...fields } = details;
    const result = { id, message, cause, remedies, details: fields, exitCode };
    return printObject(context, style.format, result);
  }
  const c = createColors(context, 'stderr');
  printErr(context, `${c.red(id)} (${exitCode})  ${message}\n`);
  printDetails(details, context);
  if (style.verbose === true) {
    if (cause !== null) printErr(context, `    cause   ${cause}\n`);
    if (id === 'E_BUG' && error instanceof Error) printErr(context, `${error.stack ?? ''}\n`);
  }
  for (const [i, remedy] of remedies.entries()) {
    printErr(context, `    ${i === 0 ? 'fix' : 'or '}     ${remedy}\n`);
  }
  const { helpTopic = '' } = style;
  const topic = id === 'E_USAGE' && helpTopic !== '' ? helpTopic : id;
  printErr(context, c.dim(`    more    corral help ${topic}\n`));
}

type Finding = {
  readonly line: number;
  readonly column: number;
  readonly message?: string;
  readonly hint?: string;
};

/** The maximum number of findings that are printed below an error. */
const printedFindingsMax = 20;

const colorCodePattern = /\u001b\[[\d;]*m/g;

function printDetails(details: Readonly<Record<string, unknown>>, context: Context): void {
  const {
    log = [],
    findings = [],
    text = '',
    file = '',
  } = details as {
    readonly log?: readonly string[];
    readonly findings?: readonly Finding[];
    readonly text?: string;
    readonly file?: string;
  };
  for (const line of log) {
    const plainLine = shortenMessage(line.replace(colorCodePattern, ''));
    context.streams.stderr(escapeForTerminal(`  | ${plainLine}\n`));
  }
  const lines = text.split('\n');
  const printedFindings = findings.slice(0, printedFindingsMax);
  for (const [i, { line, column, message = '', hint }] of printedFindings.entries()) {
    const source = lines[line - 1];
    if (source === undefined || line < 1) continue;
    const margin = ' '.repeat(String(line).length);
    // Do not annotate the first finding, because the error message already contains its text.
    const annotation = i === 0 ? '' : ` ${hint === undefined ? message : `${message}; ${hint}`}`;
    const visible = excerptLine(source, column);
    const caret = `${' '.repeat(visible.column - 1)}^${shortenMessage(annotation)}`;
    const excerpt = `  ${line} | ${visible.text}\n  ${margin} | ${caret}\n`;
    context.streams.stderr(escapeForTerminal(`  ${file}\n${excerpt}`));
  }
  if (findings.length === printedFindings.length) return;
  const listAllHint: Hint = `to list all: corral cloud-config check ${shellQuote(file)}`;
  printErr(
    context,
    `  ${findings.length - printedFindings.length} more not shown; ${listAllHint}\n`,
  );
}
