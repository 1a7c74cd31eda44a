// Ports of localhost that this process holds, and that lead through the fault-injection proxy to a living member.
import { localPortError, takeLocalPort } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import type { Listener } from '@corral/kit';
import type { Witness } from '@corral/witness';

/** The usual remedy also says how to move a stopped cluster, which `run` and `try` never have. */
export function rethrowPortError(error: unknown): never {
  if (!(error instanceof ClusterError)) throw error;
  throw error.withRemedies(
    error.remedies.map((one) => (one.includes('corral up') ? 'use another port with --port' : one)),
  );
}

export class LocalPorts {
  readonly #listeners = new Map<number, Listener>();
  readonly #yielded = new Set<number>();
  #serve: ((listener: Listener) => void) | undefined;
  #adding: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** All or none. Throws ClusterError E_PORT_TAKEN. */
  static async take(numbers: readonly number[]): Promise<LocalPorts> {
    const ports = new LocalPorts();
    try {
      for (const number of numbers) await ports.#add(number);
    } catch (error) {
      ports.close();
      throw error;
    }
    return ports;
  }

  /** Also for ports that are added later. */
  leadTo(witness: Witness, members?: readonly string[]): void {
    this.#serve = (listener) => witness.serve(listener, members);
    this.#listeners.forEach(this.#serve);
  }

  /** False when another program has the port. */
  tryToAdd(port: number): Promise<boolean> {
    const added = this.#adding
      .then(() => this.#add(port))
      .then(
        () => true,
        () => false,
      );
    this.#adding = added;
    return added;
  }

  /** Ours, or nobody's. It is only bound for a moment: nothing is sent to it. */
  isFree(port: number): Promise<boolean> {
    const probed = this.#adding
      .then(async () => {
        if (!this.#listeners.has(port)) (await takeLocalPort(port)).close();
      })
      .then(
        () => true,
        () => false,
      );
    this.#adding = probed;
    return probed;
  }

  /** False for a port at which somebody has connected. */
  releaseIfUnused(port: number): boolean {
    if (this.#listeners.get(port)?.isUsed === true) return false;
    this.yield(port);
    this.#yielded.delete(port);
    return true;
  }

  /** Until `reopen`. The listener is closed for good, or the end of an outage would take the port back. */
  yield(port: number): void {
    this.#listeners.get(port)?.close();
    if (this.#listeners.delete(port)) this.#yielded.add(port);
  }

  /** An outage gives them up for a while. No run may begin if one was lost. Throws ClusterError E_PORT_TAKEN. */
  async reopen(): Promise<void> {
    for (const port of this.#yielded) await this.#add(port);
    this.#yielded.clear();
    for (const [port, listener] of this.#listeners) {
      await listener.reopen().catch((error: unknown) => {
        rethrowPortError(localPortError(port, error));
      });
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const listener of this.#listeners.values()) listener.close();
  }

  async #add(port: number): Promise<void> {
    if (this.#listeners.has(port)) return;
    const listener = await takeLocalPort(port).catch(rethrowPortError);
    this.#listeners.set(port, listener);
    if (this.#isClosed) listener.close();
    else this.#serve?.(listener);
  }
}
