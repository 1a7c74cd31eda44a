// Selects the runtime of a new cluster from `--runtime`, then `CORRAL_RUNTIME`, then what is
// available on the host.
import { chooseRuntime } from '@corral/cluster';
import type { RuntimeKind } from '@corral/cluster';
import type { Context } from '../context/context.js';
import { UsageError } from '../render/error.js';

/** Returns the runtime, with the reason for it if it was chosen automatically. Throws UsageError. */
export async function chosenRuntime(
  option: string | undefined,
  context: Context,
): Promise<{ readonly runtime: RuntimeKind; readonly why: string }> {
  const asked = askedRuntime(option, context);
  return asked === 'auto' ? chooseRuntime(context.environment) : { runtime: asked, why: '' };
}

/** Reads `--runtime` or `CORRAL_RUNTIME`. Throws UsageError for an unknown runtime. */
export function askedRuntime(option: string | undefined, context: Context): 'auto' | RuntimeKind {
  const given = option ?? context.environment['CORRAL_RUNTIME'] ?? '';
  if (given === '' || given === 'auto') return 'auto';
  if (given === 'process' || given === 'docker') return given;
  const where = option === undefined ? 'CORRAL_RUNTIME=' : '--runtime ';
  throw new UsageError(`${where}${given}: expected auto, process or docker`);
}
