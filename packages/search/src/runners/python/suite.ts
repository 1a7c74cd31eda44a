// Lists and runs tests through a command that has the driver or the plugin in it.
import type { Invocation, Test, RunnerContext } from '../runner.js';
import { resultOf, withStableIds } from './results.js';
import { listedIn, newSession } from './session.js';

/** Throws TestListingError. */
export async function listThrough(
  invocation: Omit<Invocation, 'env'>,
  bench: RunnerContext,
  runner: string,
): Promise<readonly Test[]> {
  const listing = newSession(bench.scratch);
  const listingExit = await bench.exec({ ...invocation, env: listing.env });
  const listed = listedIn(listing.events(), listingExit, runner);
  return withStableIds(listed, bench.cwd).map(({ id, group, selector }) => ({
    id,
    group,
    start: () => {
      const session = newSession(bench.scratch, selector);
      return {
        invocation: { ...invocation, env: session.env },
        read: (exit) => resultOf(session.events(), exit, bench.cwd),
      };
    },
  }));
}
