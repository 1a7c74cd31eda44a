// The runs of a search before any request has arrived: the tests may be looking for their server somewhere else.
import { ClusterError, systemClock } from '@corral/kit';
import type { Protocol } from './protocol.js';
import type { RunResult, RunOptions, TestEnvironment } from './test-environment.js';

/** Tests that wait for their server get the usual port after this time, and their user advice after twice as long. */
export const silenceMs = 8_000;
const pollMs = 100;
const buildLinesMax = 20;

type Options = {
  readonly protocol: Protocol;
  readonly say: (text: string) => void;
  readonly silenceMs: number;
};

/** The first stage of a search. Once a request has arrived, it only passes runs on. */
export class FirstContact implements TestEnvironment {
  readonly #stage: TestEnvironment;
  readonly #options: Options;
  #isMade = false;
  #silentMs = 0;
  #hasAdvised = false;
  #taking: Promise<boolean> | undefined;
  #hasPort = false;
  /** The output of a build that failed, until the command has passed nevertheless. */
  #buildErrors: readonly string[] | undefined;

  constructor(stage: TestEnvironment, options: Options) {
    this.#stage = stage;
    this.#options = options;
  }

  get isMade(): boolean {
    return this.#isMade;
  }

  /** The usual port leads to this stage alone. False if the tests use it; otherwise it is given up. */
  allowsMoreStages(): boolean {
    if (this.#hasPort && this.#stage.usualPort?.releaseIfUnused() === true) this.#hasPort = false;
    return !this.#hasPort;
  }

  /** The user has heard that no request arrives. */
  get hasAdvised(): boolean {
    return this.#hasAdvised;
  }

  /** Throws ClusterError E_FAILED when no request arrives, and somebody else has the usual port. */
  async run(options: RunOptions): Promise<RunResult> {
    if (this.#isMade) return this.#stage.run(options);
    const isOver = (): boolean => options.signal?.aborted === true;
    if (options.invocation !== undefined && (await this.#isPortForeign())) {
      // A single test may need no server, so the one run that is allowed is the command as the user typed it.
      const heard = new AbortController();
      const signal = AbortSignal.any([heard.signal, ...(options.signal ? [options.signal] : [])]);
      const whole = await this.#listen({ signal, limitMs: Infinity }, () => heard.abort());
      if (!this.isMade && !isOver()) throw this.#portIsForeign();
      return { ...whole, isToRepeat: true };
    }
    const hadPort = this.#hasPort;
    const ran = await this.#listen(options);
    if (hadPort || isOver()) return ran;
    if (this.isMade) return { ...ran, isToRepeat: this.#hasPort && ran.code !== 0 };
    if (await this.takePort()) return { ...ran, isToRepeat: true };
    if (await this.#isPortForeign()) throw this.#portIsForeign();
    return ran;
  }

  /** For a listing, which needs no server unless it waits for one. */
  readonly forListing: TestEnvironment = { run: (options) => this.#listen(options) };

  noteFailedBuild(lines: readonly string[]): void {
    this.#buildErrors = lines;
  }

  /** For a search that ends without a request. `why` goes on with the first sentence. */
  unreached(why: string, log: readonly string[] = []): ClusterError {
    if (this.#buildErrors !== undefined) {
      return new ClusterError('E_FAILED', 'the tests failed to build, so no fault was injected', {
        remedies: ['correct the build errors, and run corral try again'],
        details: { log: log.length > 0 ? log : this.#buildErrors.slice(-buildLinesMax) },
      });
    }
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

  async #listen(options: RunOptions, onRequest?: () => void): Promise<RunResult> {
    if (this.#isMade) return this.#stage.run(options);
    let last = systemClock.now();
    const look = (): void => {
      if (this.#hasRequests()) this.#isMade = true;
      const now = systemClock.now();
      this.#silentMs += now - last;
      last = now;
      if (this.#isMade) return onRequest?.();
      const { silenceMs: patienceMs } = this.#options;
      if (this.#silentMs < patienceMs) return;
      // The run's own call of takePort reports an error.
      this.takePort().catch(() => undefined);
      if (this.#silentMs >= 2 * patienceMs) this.advise();
    };
    const timer = systemClock.every(pollMs, look);
    const ran = await this.#stage.run(options).finally(() => timer.cancel());
    if (ran.code === 0) this.#buildErrors = undefined;
    if (ran.seen.length > 0 || this.#hasRequests()) this.#isMade = true;
    this.#silentMs += systemClock.now() - last;
    return ran;
  }

  #hasRequests(): boolean {
    try {
      return (this.#stage.requestsSoFar?.() ?? 0) > 0;
    } catch {
      // The proxy has broken down at a request, and the run reports that.
      return true;
    }
  }

  async #isPortForeign(): Promise<boolean> {
    return (await this.#stage.usualPort?.isFree()) === false;
  }

  #portIsForeign(): ClusterError {
    return this.unreached(
      `, and port ${this.#stage.usualPort?.number} is in use by another program. Your tests may be connecting to that server and deleting its keys, so Corral will not run them again`,
    );
  }

  /** False where the stage cannot. */
  takePort(): Promise<boolean> {
    const { usualPort } = this.#stage;
    this.#taking ??= (usualPort?.take() ?? Promise.resolve(false)).then((isTaken) => {
      this.#hasPort = isTaken;
      if (isTaken) {
        this.#options.say(
          `no request has arrived yet, so the cluster now also listens on localhost:${usualPort?.number}\n`,
        );
      }
      return isTaken;
    });
    return this.#taking;
  }
}
