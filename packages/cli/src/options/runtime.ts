// Selects the runtime of a new cluster from `--runtime`, then `CORRAL_RUNTIME`, then what is
// available on the host.
import { chooseRuntime } from '@corral/cluster';
import type { RuntimeKind } from '@corral/cluster';
import type { Context } from '../context/context.js';
import { UsageError } from '../render/error.js';

/** `why` is the reason for an automatic choice, and empty otherwise. Throws UsageError. */
export async function resolveRuntime(
  option: string | undefined,
  context: Context,
): Promise<{ readonly runtime: RuntimeKind; readonly why: string }> {
  const requested = readRequestedRuntime(option, context);
  return requested === 'auto'
    ? chooseRuntime(context.environment)
    : { runtime: requested, why: '' };
}

export function readRequestedRuntime(
  option: string | undefined,
  context: Context,
): 'auto' | RuntimeKind {
  const value = option ?? context.environment['CORRAL_RUNTIME'] ?? '';
  if (value === '' || value === 'auto') return 'auto';
  if (value === 'process' || value === 'docker') return value;
  const source = option === undefined ? 'CORRAL_RUNTIME=' : '--runtime ';
  throw new UsageError(`${source}${value}: expected auto, process or docker`);
}
