// The runs of a search before any request has arrived: the tests may be looking for their server somewhere else.
import { ClusterError, systemClock } from '@corral/kit';
import type { Protocol } from './protocol.js';
import type { Ran, RunOptions, Stage } from './stage.js';

/** Tests that wait for their server get the usual port after this time, and their user advice after twice as long. */
export const silenceMs = 8_000;
const pollMs = 100;

type Options = {
  readonly protocol: Protocol;
  readonly say: (text: string) => void;
  readonly silenceMs: number;
};

/** The first stage of a search. Once a request has arrived, it only passes runs on. */
export class FirstContact implements Stage {
  readonly #stage: Stage;
  readonly #options: Options;
  #isMade = false;
  #silentMs = 0;
  #hasAdvised = false;
  #taking: Promise<boolean> | undefined;
  /** Undefined until somebody has asked for the usual port. */
  #hasPort: boolean | undefined;

  constructor(stage: Stage, options: Options) {
    this.#stage = stage;
    this.#options = options;
  }

  get isMade(): boolean {
    return this.#isMade;
  }

  /** It leads to this stage alone. */
  get hasPort(): boolean {
    return this.#hasPort === true;
  }

  /** The user has heard that no request arrives. */
  get hasAdvised(): boolean {
    return this.#hasAdvised;
  }

  /** Throws ClusterError E_FAILED when no request arrives, and somebody else has the usual port. */
  async run(options: RunOptions): Promise<Ran> {
    const hadPort = this.hasPort;
    const ran = await this.#listen(options);
    if (hadPort || options.signal?.aborted === true) return ran;
    if (this.#isMade) return { ...ran, isToRepeat: this.hasPort && ran.code !== 0 };
    if (this.#stage.usualPort === undefined) return ran;
    if (await this.takePort()) return { ...ran, isToRepeat: true };
    // One test may well need no server. The command as the user typed it decides, and ends at its first request.
    if (options.invocation !== undefined) {
      const heard = new AbortController();
      const signal = AbortSignal.any([heard.signal, ...(options.signal ? [options.signal] : [])]);
      await this.#listen({ signal }, () => heard.abort());
    }
    if (this.isMade) return ran;
    throw this.unreached(
      `, and port ${this.#stage.usualPort.number} is taken. Your tests may be using the server there, and deleting its keys, so Corral does not run them again`,
    );
  }

  /** For a listing, which needs no server unless it waits for one. */
  readonly forListing: Stage = { run: (options) => this.#listen(options) };

  /** For a search that ends without a request. `why` goes on with the first sentence. */
  unreached(why: string, log: readonly string[] = []): ClusterError {
    const { said = '', remedies = [] } = this.#options.protocol.unreachable ?? {};
    return new ClusterError('E_FAILED', `no request reached the cluster${why}. ${said}`, {
      remedies,
      details: { log },
    });
  }

  advise(): void {
    const { protocol, say } = this.#options;
    if (this.#hasAdvised || protocol.unreachable === undefined) return;
    this.#hasAdvised = true;
    const { said, remedies } = protocol.unreachable;
    const lines = remedies.map((one) => `  ${one}\n`).join('');
    say(`no request has reached the cluster yet. ${said}\n${lines}`);
  }

  async #listen(options: RunOptions, onRequest?: () => void): Promise<Ran> {
    if (this.#isMade) return this.#stage.run(options);
    let last = systemClock.now();
    const look = (): void => {
      if ((this.#stage.requestsSoFar?.() ?? 0) > 0) this.#isMade = true;
      const now = systemClock.now();
      this.#silentMs += now - last;
      last = now;
      if (this.#isMade) return onRequest?.();
      const { silenceMs: patienceMs } = this.#options;
      if (this.#silentMs < patienceMs) return;
      // The run's own call of takePort reports an error.
      this.takePort().catch(() => undefined);
      const isTaken = this.#hasPort === false && this.#stage.usualPort !== undefined;
      if (isTaken || this.#silentMs >= 2 * patienceMs) this.advise();
    };
    const timer = systemClock.every(pollMs, look);
    const ran = await this.#stage.run(options).finally(() => timer.cancel());
    if (ran.seen.length > 0 || (this.#stage.requestsSoFar?.() ?? 0) > 0) this.#isMade = true;
    this.#silentMs += systemClock.now() - last;
    return ran;
  }

  /** False where there is none, or somebody else has it. */
  takePort(): Promise<boolean> {
    const { usualPort } = this.#stage;
    this.#taking ??= (usualPort?.take() ?? Promise.resolve(false)).then((isTaken) => {
      this.#hasPort = isTaken;
      if (isTaken) {
        this.#options.say(
          `no request arrived, so the cluster is now also at localhost:${usualPort?.number}, for one job at a time\n`,
        );
      }
      return isTaken;
    });
    return this.#taking;
  }
}
