// Finds the mounts of a container node whose source was replaced. The node itself is queried, so the
// result also holds after it has rebooted by itself, or a new daemon has adopted it.
import type { BigIntStats } from 'node:fs';
import { errorMessage } from '@corral/kit';
import { notObserved, observed } from '@corral/kit/internal';
import type { Observation } from '@corral/kit/internal';
import type { Clock } from '@corral/kit';
import { isReplaced, isReplacedInVm, tryStat } from '../../../model/mounts/mount-identity.js';
import type { MountRule } from '../../../model/plan/cluster-plan.js';
import type { ExecResult } from './exec.js';
import { waitAtMost } from '../../../model/runtime/wait-at-most.js';

export type MountProbeOptions = {
  readonly mounts: readonly MountRule[];
  readonly isEngineInVm: boolean;
  readonly exec: (args: readonly string[]) => Promise<ExecResult>;
  readonly clock: Clock;
};

type Query = {
  /** Identifies the boot and the sources for which `replaced` holds. */
  readonly key: string;
  readonly done: Promise<void>;
  replaced: Observation<readonly MountRule[]>;
  hasFailed?: true;
};

/** Prints one line for each path. `stat` exits with 1 on a dangling mount of a shared file system. */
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

  /** Queries the node once for each boot and each new source. Only a thorough call waits for the response. */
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
    // A virtual machine notices changes on the host with a delay, so its response is never final.
    const shouldRepeat = isThorough && (isEngineInVm || cached?.hasFailed === true);
    const query: Query =
      cached !== undefined && !shouldRepeat
        ? cached
        : {
            key,
            replaced:
              cached?.replaced ?? notObserved(`no response within ${queryTimeoutMs / 1000} s`),
            done: this.#compare(sources).then(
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

  async #compare(sources: readonly (BigIntStats | undefined)[]): Promise<readonly MountRule[]> {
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
