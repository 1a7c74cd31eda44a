// Finds the stale mounts of a container node: the mounts whose source on the host has been replaced. The node
// itself is queried, so the result is also correct after the node has rebooted by itself, or after a new
// daemon has adopted the node.
import type { BigIntStats } from 'node:fs';
import { errorMessage, notObserved, observed } from '@corral/kit';
import type { Clock, Observation } from '@corral/kit';
import { isReplaced, isReplacedInVm, tryStat } from '../../../model/mounts/mount-identity.js';
import type { MountRule } from '../../../model/plan/cluster-plan.js';
import type { ExecResult } from './exec.js';
import { waitAtMost } from '../../../model/runtime/wait-at-most.js';

type MountProbeOptions = {
  readonly mounts: readonly MountRule[];
  readonly isEngineInVm: boolean;
  readonly exec: (args: readonly string[]) => Promise<ExecResult>;
  readonly clock: Clock;
};

type Query = {
  /** The cache key. It identifies the node's boot and the mount sources at the time of the query. */
  readonly key: string;
  readonly done: Promise<void>;
  replaced: Observation<readonly MountRule[]>;
  hasFailed?: true;
};

/**
 * A script that prints the device, inode, link count and mtime of each path, one path per line. It prints
 * zeros if `stat` exits with 1, which happens on a dangling mount of a shared file system.
 */
const statScript = `for path; do
  stat -L -c '%d %i %h %Y' -- "$path" || { [ $? = 1 ] && echo 0 0 0 0; } || exit
done`;
const queryTimeoutMs = 5_000;

export class MountProbe {
  readonly #options: MountProbeOptions;
  #lastQuery: Query | undefined;

  constructor(options: MountProbeOptions) {
    this.#options = options;
  }

  /**
   * Returns the mounts whose source was replaced. The result is cached until the node boots again or a source
   * changes. The call waits for the node's response only if `isThorough` is true.
   */
  async listReplaced(
    startedAt: string | undefined,
    isThorough: boolean,
  ): Promise<Observation<readonly MountRule[]>> {
    const { mounts, isEngineInVm, clock } = this.#options;
    const sources = mounts.map(({ source }) => tryStat(source));
    const key = [
      startedAt,
      ...sources.map((stats) => [stats?.dev, stats?.ino, stats?.birthtimeNs]),
    ].join();
    const cached = this.#lastQuery?.key === key ? this.#lastQuery : undefined;
    // With `isThorough`, bypass the cache if the last query failed. Also bypass it if the engine runs in a
    // virtual machine, which notices changes on the host only after a delay.
    const shouldRepeat = isThorough && (isEngineInVm || cached?.hasFailed === true);
    const query: Query =
      cached !== undefined && !shouldRepeat
        ? cached
        : {
            key,
            replaced:
              cached?.replaced ?? notObserved(`no response within ${queryTimeoutMs / 1000} s`),
            done: this.#queryReplacedMounts(sources).then(
              (replaced) => void (query.replaced = observed(replaced)),
              (error: unknown) => {
                query.hasFailed = true;
                if (query.replaced.kind === 'missing')
                  query.replaced = notObserved(errorMessage(error));
              },
            ),
          };
    this.#lastQuery = query;
    if (isThorough) await waitAtMost(clock, queryTimeoutMs, () => query.done);
    return query.replaced;
  }

  async #queryReplacedMounts(
    sources: readonly (BigIntStats | undefined)[],
  ): Promise<readonly MountRule[]> {
    const { mounts, isEngineInVm, exec } = this.#options;
    const paths = mounts.map(({ path }) => path);
    const { code, stdout, stderr } = await exec(['sh', '-c', statScript, 'sh', ...paths]);
    const rows = stdout.split('\n').filter(Boolean);
    if (code !== 0 || rows.length !== mounts.length)
      throw new Error(stderr.trim() || `exit code ${code}`);
    const isStale = isEngineInVm ? isReplacedInVm : isReplaced;
    return mounts.filter((_, i) => {
      const [dev = 0n, ino = 0n, nlink = 0n, mtime = 0n] = rows[i]?.split(' ').map(BigInt) ?? [];
      const source = sources[i];
      return source !== undefined && isStale({ dev, ino, nlink, mtimeMs: mtime * 1000n }, source);
    });
  }
}
