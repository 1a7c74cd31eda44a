// Implements `corral dev --watch`, which deploys again after every change to the working tree, and
// brings a node up to date when it returns.
import { Coalescer, watchTree } from '@corral/cluster/dev';
import { ClusterError, errorMessage, systemClock } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import { reportError } from '../../render/error.js';
import type { DevFlags } from './options.js';
import type { DevSession } from './session.js';

/** How long `--watch` waits for further changes before it builds. Editors write a file in several steps. */
const debounceMs = 20;
/** How often `--watch` checks whether a node that has missed a rollout is back. */
const catchUpIntervalMs = 1_000;

export async function watchUntilInterrupted(
  session: Pick<DevSession, 'deploy' | 'catchUp'>,
  tree: string,
  flags: DevFlags,
  context: Context,
  watch = watchTree,
): Promise<void> {
  let needsBuild = true;
  const run = async (): Promise<void> => {
    const shouldBuild = needsBuild;
    needsBuild = false;
    try {
      await (shouldBuild ? session.deploy() : session.catchUp());
    } catch (error) {
      if (context.signal.aborted) return;
      await reportError(error, context, { format: flags.output, verbose: flags.verbose === true });
    }
  };
  const coalescer = new Coalescer({ clock: systemClock, quietMs: debounceMs, run });
  const failure = new AbortController();
  const watcher = watch(
    tree,
    () => {
      needsBuild = true;
      coalescer.poke();
    },
    (error) => failure.abort(error),
  );
  await watcher.ready;
  if (flags.quiet !== true) printErr(context, `watching ${tree}; press Ctrl-C to stop\n`);
  const signal = AbortSignal.any([context.signal, failure.signal]);
  while (!signal.aborted) {
    coalescer.poke();
    await systemClock.sleep(catchUpIntervalMs, { signal }).catch(() => undefined);
  }
  watcher.close();
  await coalescer.close();
  // The nodes would keep outdated code after a change that the watcher has missed.
  if (failure.signal.aborted)
    throw new ClusterError(
      'E_FAILED',
      `cannot watch ${tree}: ${errorMessage(failure.signal.reason)}`,
      {
        remedies: [
          'use a higher fs.inotify.max_user_watches if that is the limit, or omit --watch',
        ],
      },
    );
}
