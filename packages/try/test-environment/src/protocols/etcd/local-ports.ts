// Holds localhost ports in this process and forwards them through the fault proxy to a live member.
import { bindLocalPort, localPortError, markTemporaryServer } from '@corral/cluster';
import type { Listener } from '@corral/kit';
import { SerialQueue } from '@corral/kit';
import type { FaultProxy } from '@corral/fault-proxy';

export class LocalPorts {
  readonly #listeners = new Map<number, Listener>();
  readonly #suspendedPorts = new Set<number>();
  #serve: ((listener: Listener) => void) | undefined;
  readonly #queue = new SerialQueue();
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

  /** Forwards the connections of all ports to the fault proxy, including those of ports that are added later. */
  forwardTo(faultProxy: FaultProxy, members?: readonly string[]): void {
    this.#serve = (listener) => faultProxy.serve(listener, members);
    this.#listeners.forEach(this.#serve);
  }

  /** Binds one more port. Returns false if the port cannot be bound. */
  tryToAdd(port: number): Promise<boolean> {
    return this.#queue
      .run(() => this.#add(port))
      .then(
        () => true,
        () => false,
      );
  }

  /**
   * Whether a port is available to Corral. A port that this object holds counts as free. Other ports are probed
   * by binding them briefly, never by connecting.
   */
  isFree(port: number): Promise<boolean> {
    return this.#queue
      .run(async () => {
        if (!this.#listeners.has(port)) (await bindLocalPort(port)).close();
      })
      .then(
        () => true,
        () => false,
      );
  }

  /**
   * Releases the port for good, unless a client has connected to it. In that case, keeps the port and returns
   * false.
   */
  releaseIfUnused(port: number): boolean {
    if (this.#listeners.get(port)?.isUsed === true) return false;
    this.suspend(port);
    this.#suspendedPorts.delete(port);
    return true;
  }

  /**
   * Releases the port until `reopen` is called. The listener is closed permanently, because it
   * would otherwise rebind the port when an injected outage ends.
   */
  suspend(port: number): void {
    this.#listeners.get(port)?.close();
    if (this.#listeners.delete(port)) this.#suspendedPorts.add(port);
  }

  /**
   * Rebinds the ports that `suspend` or an injected outage released. Throws ClusterError
   * E_PORT_TAKEN if another program took one, because the next run must not start without it.
   */
  async reopen(): Promise<void> {
    for (const port of this.#suspendedPorts) await this.#add(port);
    this.#suspendedPorts.clear();
    for (const [port, listener] of this.#listeners) {
      await listener.reopen().catch((error: unknown) => {
        throw localPortError(port, error);
      });
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const listener of this.#listeners.values()) listener.close();
  }

  async #add(port: number): Promise<void> {
    if (this.#listeners.has(port)) return;
    markTemporaryServer([port]);
    const listener = await bindLocalPort(port);
    this.#listeners.set(port, listener);
    if (this.#isClosed) listener.close();
    else this.#serve?.(listener);
  }
}
