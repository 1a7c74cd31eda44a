// How the face of a cluster reaches the process that holds it: questions, a boot with its progress, and
// waiting for the end of that process.
import { hasErrorCode, poll, systemClock } from '@corral/kit';
import type { Progress } from '../model/make-plan/up-options.js';
import { endLimitMs } from '../model/runtime/end-node.js';
import type { ClusterProvider } from '../model/runtime/provider.js';
import { ClusterState } from '../model/home/state.js';
import { askKeeper } from '../keeper/ask-keeper.js';
import type { AskOptions } from '../keeper/ask-keeper.js';
import type { CallName, Calls } from '../keeper/calls.js';
import { hasKeeper, otherProgram } from '../keeper/control.js';
import { joinedEvent } from '../keeper/shared-boot.js';
import type { JoinedEvent } from '../keeper/shared-boot.js';
import { startKeeper } from '../keeper/start-keeper.js';

export class KeeperLink {
  readonly #state: ClusterState;
  readonly #provider: () => ClusterProvider;

  constructor(state: ClusterState, provider: () => ClusterProvider) {
    this.#state = state;
    this.#provider = provider;
  }

  call<C extends CallName>(
    call: C,
    words: Calls[C]['words'],
    options?: AskOptions<C>,
  ): Promise<Calls[C]['answer']> {
    return askKeeper(this.#state, call, words, options);
  }

  /** As `call`; undefined where no keeper holds the cluster, also when it ends at this very moment. */
  async callIfHeld<C extends CallName>(
    call: C,
    words: Calls[C]['words'],
    options?: AskOptions<C>,
  ): Promise<Calls[C]['answer'] | undefined> {
    if (!(await this.holds())) return undefined;
    try {
      return await this.call(call, words, options);
    } catch (error) {
      if (!hasErrorCode(error, 'E_KEEPER_GONE') || !this.#state.exists) throw error;
      await this.gone();
      return (await this.holds()) ? this.call(call, words, options) : undefined;
    }
  }

  isThere(): Promise<boolean> {
    return hasKeeper(this.#state);
  }

  /** A keeper holds the cluster; nodes that run without one get one now. */
  async holds(): Promise<boolean> {
    if (await this.isThere()) return true;
    if (!(await this.#provider().outlives(this.#state))) return false;
    await startKeeper(this.#state, 'adopt');
    return true;
  }

  /** Lets it end and remove all that it runs; resolves when it, if there is one, is gone. */
  async undo(): Promise<void> {
    if (!(await this.isThere())) return;
    try {
      await this.call('shutdown', { remove: true, orderly: false });
    } catch (error) {
      if (!hasErrorCode(error, 'E_KEEPER_GONE')) throw error;
    }
    await this.gone();
  }

  /** Resolves when it has ended. */
  gone(): Promise<void> {
    return undone('the cluster daemon to exit', async () => !(await this.isThere()));
  }

  /** Resolves when the cluster is up. Aborted, it rejects when all is undone; `keep` keeps what is on disk. */
  async boot(
    onProgress: (progress: Progress) => void,
    signal: AbortSignal | undefined,
    keep: boolean,
  ): Promise<void> {
    const boot = { isOurs: true };
    const onEvent = (event: Progress | JoinedEvent): void => {
      if (event.kind === joinedEvent.kind) boot.isOurs = false;
      else onProgress(event);
    };
    try {
      if (signal?.aborted === true) {
        await this.call('shutdown', { remove: !keep, orderly: false });
        signal.throwIfAborted();
      }
      await this.call('boot', { keep }, { onEvent, signal });
    } catch (error) {
      // The keeper undoes what it made when its caller goes away.
      if (signal?.aborted === true && boot.isOurs) await this.gone();
      throw error;
    }
  }
}

/** The keeper ends the cluster by itself just now. One that is gone before it answers has done so. */
export async function isEnding(state: ClusterState): Promise<boolean> {
  try {
    return await askKeeper(state, 'undoing', {});
  } catch (error) {
    if (hasErrorCode(error, 'E_KEEPER_GONE')) return true;
    throw error;
  }
}

/** Resolves when no keeper is ending the cluster just now, as it does for a command that was left. */
export async function notEnding(home: string, name: string): Promise<void> {
  const state = new ClusterState(home, name);
  if (!(await hasKeeper(state))) return;
  if (await isEnding(state))
    await undone('the cluster daemon to exit', async () => !(await hasKeeper(state)));
}

/**
 * For a cluster that is to be made: the keeper of one whose folder was removed sees that, and leaves. Throws
 * ClusterError E_FAILED when another program stays at the address.
 */
export async function formerKeeperGone(state: ClusterState): Promise<void> {
  const isGone = async (): Promise<true | undefined> =>
    (await hasKeeper(state)) ? undefined : true;
  const limits = { timeoutMs: 5_000, intervalMs: 20 };
  await poll(isGone, {
    clock: systemClock,
    what: 'the previous cluster daemon to exit',
    ...limits,
  }).catch(() => {
    throw otherProgram(state);
  });
}

/** An end in order takes the time that the units of its nodes have. */
export async function undone(what: string, isSo: () => Promise<boolean>): Promise<void> {
  await poll(async () => ((await isSo()) ? true : undefined), {
    clock: systemClock,
    what,
    timeoutMs: endLimitMs,
    intervalMs: 5,
    intervalMaxMs: 20,
  });
}
