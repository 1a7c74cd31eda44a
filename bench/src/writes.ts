// Sends a given number of writes in short wrk runs, and logs the progress after each.
import type { Context } from './row.js';
import type { Trio } from './trio.js';
import { load } from './wrk.js';
import type { LoadResult, Workload } from './wrk.js';

export type Writes = {
  readonly wanted: number;
  readonly workload: Workload;
  /** The URLs to send to. Defaults to all members. */
  readonly urls?: readonly string[];
  readonly connections?: number;
};

/** Returns the result of each wrk run. Rejects if any request failed. */
export async function write(
  { folder, seconds, say }: Context,
  trio: Trio,
  writes: Writes,
): Promise<readonly LoadResult[]> {
  const { wanted, workload, connections = 256 } = writes;
  const urls = writes.urls ?? trio.members.map(({ client }) => client);
  const parts: LoadResult[] = [];
  let written = 0;
  while (written < wanted) {
    const name = `${workload.name}${parts.length}`;
    const part = await load(folder, { ...workload, name }, { urls, connections, seconds });
    if (part.errors > 0) throw new Error(`${trio.side.name}: ${part.errors} requests failed`);
    parts.push(part);
    written += part.requests;
    say(`${trio.side.name}: ${written} of ${wanted} writes, ${Math.round(part.perSecond)}/s`);
  }
  return parts;
}
