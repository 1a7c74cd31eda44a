// Asks the user to confirm a command that deletes data.
import { ClusterError } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { Context } from '../context/context.js';
import type { CommonOptions } from './output-format.js';

export type ConfirmFlags = CommonOptions & { readonly yes?: boolean; readonly input?: boolean };

/**
 * Asks the user to confirm, unless the session is not interactive, or `--yes` or `--no-input` is given.
 * Throws ClusterError E_FAILED if the user declines.
 */
export async function confirm(
  {
    name,
    question,
    remedy,
  }: { readonly name: string; readonly question: string; readonly remedy: Remedy },
  flags: ConfirmFlags,
  { ask }: Context,
): Promise<void> {
  if (ask === undefined || flags.yes === true || flags.input === false) return;
  if (/^y(es)?$/i.test((await ask(`${question} [y/N] `)).trim())) return;
  throw new ClusterError('E_FAILED', `not confirmed: "${name}" was not changed`, {
    remedies: [remedy],
  });
}
