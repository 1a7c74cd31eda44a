// Implements `corral dev --watch`, which deploys again after every change to the working tree.
import { Coalescer, watchTree } from '@corral/cluster/dev';
import { errorMessage, systemClock } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import { reportError } from '../../render/error.js';
import type { DevFlags } from './options.js';
import type { DevSession } from './session.js';

/** How long `--watch` waits for further changes before it builds. Editors write a file in several steps. */
const debounceMs = 20;

export async function watchUntilInterrupted(
  session: DevSession,
  tree: string,
  flags: DevFlags,
  context: Context,
): Promise<void> {
  const run = async (): Promise<void> => {
    try {
      await session.deploy();
    } catch (error) {
      if (context.signal.aborted) return;
      await reportError(error, context, { format: flags.output, verbose: flags.verbose === true });
    }
  };
  const coalescer = new Coalescer({ clock: systemClock, quietMs: debounceMs, run });
  const watcher = watchTree(
    tree,
    () => coalescer.poke(),
    (error) => printErr(context, `warning: some changes will be missed: ${errorMessage(error)}\n`),
  );
  await watcher.ready;
  if (flags.quiet !== true) printErr(context, `watching ${tree}; press Ctrl-C to stop\n`);
  coalescer.poke();
  await new Promise<void>((resolve) => {
    if (context.signal.aborted) resolve();
    context.signal.addEventListener('abort', () => resolve(), { once: true });
  });
  watcher.close();
  await coalescer.close();
}
