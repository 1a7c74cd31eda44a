// Faults prove nothing about tests that never reach the cluster. This says so, early and at the end.
import { systemClock } from '@corral/kit';
import { tell } from '../../context/context.js';
import type { Context } from '../../context/context.js';
import type { Reach, Surroundings } from '../../temporary-cluster/surroundings.js';

/** Tests that hang would otherwise never get the warning. */
const silenceMs = 5_000;

const elsewhere = `  Unless a fault blocked their first connection, the tests have not used ETCD_ENDPOINTS. Say where they look for etcd:
    --port 2379                  a fixed port of localhost
    --env 'NAME={host}:{port}'   their own variable; also {url} and {urls}
  Embedded etcd and containers that the tests start are out of reach.
`;
const ownEtcd = `  The tests started an etcd of their own, and --fault acts only on Corral's cluster.
  corral try injects faults into the requests to such a server.
`;

export function warnOfBypass(around: Surroundings, context: Context): void {
  const error = around.bypassed?.();
  if (error === undefined) return;
  const remedies = error.remedies.map((one) => `  ${one}\n`).join('');
  tell(context, `corral: ${error.message}\n${remedies}`);
}

export class UnreachedWarning {
  readonly #look: () => Promise<Reach>;
  readonly #context: Context;
  #isReached = false;
  #hasRun = false;
  #hasWarned = false;

  constructor(look: () => Promise<Reach>, context: Context) {
    this.#look = look;
    this.#context = context;
  }

  /** Watches one run of the command. */
  async during<T>(running: Promise<T>): Promise<T> {
    let early: Promise<void> | undefined;
    const warnEarly = (): void => {
      early = this.#warn(`no request has reached the cluster in the first ${silenceMs / 1000} s`);
    };
    const timer = this.#hasRun ? undefined : systemClock.setTimer(silenceMs, warnEarly);
    this.#hasRun = true;
    const result = await running.finally(() => timer?.cancel());
    await early;
    return result;
  }

  /** After each run: a reset may forget what the cluster has seen. */
  async check(): Promise<Reach> {
    // Where the cluster cannot tell, there is no reason to warn.
    const reach = this.#isReached ? 'reached' : await this.#look().catch(() => 'reached' as const);
    if (reach === 'reached' && !this.#isReached && this.#hasWarned) {
      tell(this.#context, 'corral: requests have reached the cluster by now\n');
    }
    this.#isReached = reach === 'reached';
    return reach;
  }

  /** After the last run. */
  async conclude(): Promise<void> {
    if (this.#hasRun) await this.#warn('no request reached the cluster');
  }

  async #warn(text: string): Promise<void> {
    const reach = await this.check();
    if (reach === 'reached') return;
    const advice = reach === 'own-etcd' ? ownEtcd : elsewhere;
    tell(this.#context, `corral: ${text}.\n${advice}`);
    this.#hasWarned = true;
  }
}
