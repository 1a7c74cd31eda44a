// Faults prove nothing about tests that never reach the cluster. This says so, early and at the end.
import { systemClock } from '@corral/kit';
import { tell } from '../../context/context.js';
import type { Context } from '../../context/context.js';
import type { Reach, Surroundings } from '../../temporary-cluster/surroundings.js';

/** Tests that hang would otherwise never get the warning. */
const silenceMs = 5_000;

const elsewhere = `  Unless the tests failed to start or a fault blocked their first connection, they do not use ETCD_ENDPOINTS.
  Specify where they connect to etcd:
    --port 2379                  a fixed port on localhost
    --env 'NAME={host}:{port}'   another environment variable; {url} and {urls} also work
  Corral cannot inject faults into an embedded etcd or a container that the tests start.
`;
const ownEtcd = `  The tests started their own etcd, but --fault only affects Corral's cluster.
  Use corral try to inject faults into requests to that etcd.
`;

/** For a command that has failed: it may not have got as far as its tests. */
export function warnOfBypass(around: Surroundings, context: Context): void {
  const error = around.bypassed?.();
  if (error === undefined) return;
  const remedies = error.remedies.map((one) => `  ${one}\n`).join('');
  tell(
    context,
    `corral: ${error.message}\nIf the command failed before its tests ran, for example with a compile error, fix that first. Otherwise:\n${remedies}`,
  );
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
      tell(this.#context, 'corral: requests are now reaching the cluster\n');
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
