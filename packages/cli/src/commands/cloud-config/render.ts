// Implements `corral cloud-config render`, which prints a file with its addresses filled in, or
// writes the files that a node would get from it.
import { resolve } from 'node:path';
import {
  applyPlan,
  planCloudConfig,
  rootTarget,
  substituteAddresses,
  findUnresolvedVariables,
} from '@corral/cloudinit';
import { ClusterError, escapeControls } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import type { CommonOptions } from '../../options/output-format.js';
import { readNodeAddress, parseCloudConfig, readUserFile } from './user-file.js';
import type { AddressFlags } from './user-file.js';

export type RenderFlags = CommonOptions & AddressFlags & { readonly to?: string };

export async function runRender(name: string, flags: RenderFlags, context: Context): Promise<void> {
  const { address, addresses, isExample } = readNodeAddress(flags);
  const file = await readUserFile(name, context);
  const isQuiet = flags.quiet === true;
  if (isExample && !isQuiet && findUnresolvedVariables(file.text, {}).length > 0) {
    printErr(context, `using ${address} as the node address; set it with --address\n`);
  }
  const missing = findUnresolvedVariables(file.text, addresses);
  if (missing.length > 0 && !isQuiet) {
    printErr(
      context,
      `warning: ${missing.join(', ')} has no value and is replaced with an empty string\n`,
    );
  }
  if (flags.to === undefined) {
    const text = substituteAddresses(file.text, addresses);
    const { screen } = context.terminal;
    context.streams.stdout(screen ? text.split('\n').map(escapeControls).join('\n') : text);
    return;
  }
  const root = resolve(context.folder, flags.to);
  const failures: string[] = [];
  const onFailure = ({ message }: Error): void => void failures.push(message);
  const steps = planCloudConfig(parseCloudConfig(file, addresses), addresses, { onFailure });
  const log = (line: string): void => printErr(context, `${escapeControls(line)}\n`);
  await applyPlan(steps, rootTarget({ root }), {
    ...(isQuiet ? {} : { onLine: log }),
    onProblem: (problem) => log(`warning: ${problem}`),
    onFailure,
    signal: context.signal,
  });
  if (failures.length === 0) return;
  const message = failures.map(escapeControls).join('; ');
  throw new ClusterError('E_CLOUD_CONFIG', `${file.file} was only partly applied: ${message}`);
}
