// Where nodes of a new cluster run: option, CORRAL_RUNTIME, or what can be had here.
import { chooseRuntime } from '@corral/cluster';
import type { RuntimeKind } from '@corral/cluster';
import type { Context } from '../context/context.js';
import { UsageError } from '../render/error.js';

/** With the reason, where it was not said. Throws UsageError. */
export async function chosenRuntime(
  option: string | undefined,
  context: Context,
): Promise<{ readonly runtime: RuntimeKind; readonly why: string }> {
  const asked = askedRuntime(option, context);
  return asked === 'auto' ? chooseRuntime(context.environment) : { runtime: asked, why: '' };
}

/** Throws UsageError. */
export function askedRuntime(option: string | undefined, context: Context): 'auto' | RuntimeKind {
  const given = option ?? context.environment['CORRAL_RUNTIME'] ?? '';
  if (given === '' || given === 'auto') return 'auto';
  if (given === 'process' || given === 'docker') return given;
  const where = option === undefined ? 'CORRAL_RUNTIME=' : '--runtime ';
  throw new UsageError(`${where}${given}: expected auto, process or docker`);
}
