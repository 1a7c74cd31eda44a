// Writes the result of `corral try` in each requested format.
import { resolve } from 'node:path';
import { shellQuote } from '@corral/kit';
import {
  toReportObject,
  renderFindings,
  getVerdict,
  withAccepted,
  writeAccepted,
  writeFindingsPage,
  writeJunit,
} from '@corral/fault-search';
import type { Findings, Verdict } from '@corral/fault-search';
import { formatBootFlags } from '@corral/test-environment';
import type { Context } from '../../context/context.js';
import { printOut, printErr } from '../../context/context.js';
import { printObject } from '../../render/objects.js';
import { acceptedFileName } from './options.js';
import type { TryFlags, TryOptions } from './options.js';

/**
 * The environment variables to include in the command that reproduces a finding. They control how tests are
 * built or how they find their server. Other variables are omitted, because they may contain secrets.
 */
const reproduceVariables = [
  'GO111MODULE',
  'GOFLAGS',
  'GOPATH',
  'PYTHONPATH',
  'KUBEBUILDER_ASSETS',
  'USE_EXISTING_CLUSTER',
];

/**
 * Prints the findings, writes the requested report files, and returns the verdict. With `--accept`, the
 * findings are accepted before the verdict is computed.
 */
export async function reportFindings(
  rawFindings: Findings,
  { format, accepted, junitPath, htmlPath }: TryOptions,
  { command, flags, context }: { command: readonly string[]; flags: TryFlags; context: Context },
): Promise<Verdict> {
  const findings = flags.accept === true ? withAccepted(rawFindings) : rawFindings;
  if (flags.accept === true)
    writeAccepted(resolve(context.folder, acceptedFileName), accepted, findings);
  const { kill, operator, list } = flags;
  const runTimeout = flags.runTimeout ?? flags.limit;
  const options = [
    ...formatBootFlags(flags),
    ...Object.entries({ kill, operator, list, 'run-timeout': runTimeout }).flatMap(
      ([name, value]) => (value === undefined ? [] : `--${name} ${shellQuote(value)}`),
    ),
  ];
  const variables = reproduceVariables.flatMap((name) => {
    const value = context.environment[name] ?? '';
    return value === '' ? [] : `${name}=${shellQuote(value)}`;
  });
  const invocation = [command, options, variables] as const;
  if (junitPath !== undefined) writeJunit(junitPath, findings, ...invocation);
  if (htmlPath !== undefined) writeFindingsPage(htmlPath, findings, ...invocation);
  // Print the raw findings, so that the user sees what `--accept` is accepting.
  if (format === 'table') printOut(context, renderFindings(rawFindings, ...invocation));
  else await printObject(context, format, toReportObject(findings, ...invocation));
  const outputFiles = [
    flags.accept === true ? acceptedFileName : undefined,
    flags.junit,
    flags.html ?? flags.page,
  ];
  const names = outputFiles.filter((name) => name !== undefined);
  if (names.length > 0 && flags.quiet !== true) printErr(context, `wrote ${names.join(', ')}\n`);
  return getVerdict(findings);
}
