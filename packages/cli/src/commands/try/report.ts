// Writes the result of `corral try` in each requested format.
import { resolve } from 'node:path';
import { shellQuote } from '@corral/kit';
import {
  objectOf,
  renderFindings,
  verdictOf,
  withAccepted,
  writeAccepted,
  writeFindingsPage,
  writeJunit,
} from '@corral/search';
import type { Findings, Verdict } from '@corral/search';
import type { Context } from '../../context/context.js';
import { show, tell } from '../../context/context.js';
import { printObject } from '../../render/objects.js';
import { optionsOf } from '../../temporary-cluster/boot.js';
import { acceptedName } from './wishes.js';
import type { TryFlags, Wishes } from './wishes.js';

/**
 * Variables to include in reproduce commands, because they control how tests are built or find
 * their server. Others may contain secrets.
 */
const neededVariables = [
  'GO111MODULE',
  'GOFLAGS',
  'GOPATH',
  'PYTHONPATH',
  'KUBEBUILDER_ASSETS',
  'USE_EXISTING_CLUSTER',
];

/**
 * Writes the reports and returns their common verdict. With `--accept`, the verdict treats the
 * findings as accepted.
 */
export async function report(
  searched: Findings,
  { form, accepted, junitPath, pagePath }: Wishes,
  { command, flags, context }: { command: readonly string[]; flags: TryFlags; context: Context },
): Promise<Verdict> {
  const found = flags.accept === true ? withAccepted(searched) : searched;
  if (flags.accept === true) writeAccepted(resolve(context.folder, acceptedName), accepted, found);
  const { kill, operator, list } = flags;
  const options = [
    ...optionsOf(flags),
    ...Object.entries({ kill, operator, list }).flatMap(([name, value]) =>
      value === undefined ? [] : `--${name} ${shellQuote(value)}`,
    ),
  ];
  const variables = neededVariables.flatMap((name) => {
    const value = context.environment[name] ?? '';
    return value === '' ? [] : `${name}=${shellQuote(value)}`;
  });
  const origin = [command, options, variables] as const;
  if (junitPath !== undefined) writeJunit(junitPath, found, ...origin);
  if (pagePath !== undefined) writeFindingsPage(pagePath, found, ...origin);
  // Print the raw findings, so that the user sees what `--accept` is accepting.
  if (form === 'table') show(context, renderFindings(searched, ...origin));
  else await printObject(context, form, objectOf(found, ...origin));
  const written = [
    flags.accept === true ? acceptedName : undefined,
    flags.junit,
    flags.html ?? flags.page,
  ];
  const names = written.filter((name) => name !== undefined);
  if (names.length > 0 && flags.quiet !== true) tell(context, `wrote ${names.join(', ')}\n`);
  return verdictOf(found);
}
