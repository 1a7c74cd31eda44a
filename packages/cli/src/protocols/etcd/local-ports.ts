// Holds localhost ports in this process and forwards them through the fault proxy to a live member.
import { localPortError, bindLocalPort } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import type { Listener } from '@corral/kit';
import type { FaultProxy } from '@corral/witness';

/**
 * Replaces the default remedy, which also explains how to move a stopped cluster. `run` and `try`
 * never have one.
 */
export function rethrowPortError(error: unknown): never {
  if (!(error instanceof ClusterError)) throw error;
  throw error.withRemedies(
    error.remedies.map((remedy) =>
      remedy.includes('corral up') ? 'use another port with --port' : remedy,
    ),
  );
}

export class LocalPorts {
  readonly #listeners = new Map<number, Listener>();
  readonly #suspended = new Set<number>();
  #serve: ((listener: Listener) => void) | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** Binds all of the ports or none. Throws ClusterError E_PORT_TAKEN. */
  static async bind(portNumbers: readonly number[]): Promise<LocalPorts> {
    const ports = new LocalPorts();
    try {
      for (const port of portNumbers) await ports.#add(port);
    } catch (error) {
      ports.close();
      throw error;
    }
    return ports;
  }

  /** Forwards all ports through the fault proxy, including ports that are added later. */
  forwardTo(faultProxy: FaultProxy, members?: readonly string[]): void {
    this.#serve = (listener) => faultProxy.serve(listener, members);
    this.#listeners.forEach(this.#serve);
  }

  /** Binds one more port. Returns false if another program is using it. */
  tryToAdd(port: number): Promise<boolean> {
    const added = this.#queue
      .then(() => this.#add(port))
      .then(
        () => true,
        () => false,
      );
    this.#queue = added;
    return added;
  }

  /**
   * Reports whether the port is free or held by this object. It probes by briefly binding the port,
   * and sends nothing to it.
   */
  isFree(port: number): Promise<boolean> {
    const probed = this.#queue
      .then(async () => {
        if (!this.#listeners.has(port)) (await bindLocalPort(port)).close();
      })
      .then(
        () => true,
        () => false,
      );
    this.#queue = probed;
    return probed;
  }

  /** Releases the port, unless a client has connected to it. Returns false in that case. */
  releaseIfUnused(port: number): boolean {
    if (this.#listeners.get(port)?.isUsed === true) return false;
    this.suspend(port);
    this.#suspended.delete(port);
    return true;
  }

  /**
   * Releases the port until `reopen`. The listener is closed permanently, because the end of an
   * outage would otherwise bind the port again.
   */
  suspend(port: number): void {
    this.#listeners.get(port)?.close();
    if (this.#listeners.delete(port)) this.#suspended.add(port);
  }

  /**
   * Binds the ports again that `suspend` or an outage released. Throws ClusterError E_PORT_TAKEN if
   * another program took one, because the next run must not start without it.
   */
  async reopen(): Promise<void> {
    for (const port of this.#suspended) await this.#add(port);
    this.#suspended.clear();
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
    const listener = await bindLocalPort(port).catch(rethrowPortError);
    this.#listeners.set(port, listener);
    if (this.#isClosed) listener.close();
    else this.#serve?.(listener);
  }
}
