// Shares one snapshot of the socket and process tables among a burst of connections, because on macOS each
// snapshot blocks the proxy while lsof and ps run. Node accepts connections one by one, so a snapshot taken for
// one connection also shows the connections that are still waiting to be accepted.
import type { Clock, ConnectionSnapshot } from '@corral/kit';

/** How long a snapshot may be reused. This is far shorter than the time it takes for PIDs to wrap around. */
const ageMaxMs = 1000;

/** The two ports of a connection within the host. */
export type ConnectionPorts = { readonly client: number; readonly proxy: number };

export class SharedSnapshot {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #takeSnapshot: () => ConnectionSnapshot | undefined;
  readonly #openConnections = new Set<ConnectionPorts>();
  /**
   * The client ports of the connections that have closed since the snapshot was taken. If a new connection
   * reuses such a port, the snapshot may still show the previous owner.
   */
  readonly #closedPorts = new Set<number>();
  #snapshot: ConnectionSnapshot | undefined;
  #takenAt = -Infinity;

  constructor(clock: Pick<Clock, 'now'>, take: () => ConnectionSnapshot | undefined) {
    this.#clock = clock;
    this.#takeSnapshot = take;
  }

  get current(): ConnectionSnapshot | undefined {
    return this.#clock.now() - this.#takenAt < ageMaxMs ? this.#snapshot : undefined;
  }

  onOpen(ports: ConnectionPorts): void {
    this.#openConnections.add(ports);
  }

  onClose(ports: ConnectionPorts): void {
    this.#openConnections.delete(ports);
    if (this.#snapshot !== undefined) this.#closedPorts.add(ports.client);
  }

  /** Returns the client's PID. Takes a new snapshot unless the current one shows this connection. */
  findOwner(ports: ConnectionPorts): number | undefined {
    const pid = this.current?.findOwner(ports.client, ports.proxy);
    if (pid !== undefined && !this.#isReused(ports)) return pid;
    this.#snapshot = this.#takeSnapshot();
    this.#takenAt = this.#clock.now();
    this.#closedPorts.clear();
    return this.#snapshot?.findOwner(ports.client, ports.proxy);
  }

  #isReused(ports: ConnectionPorts): boolean {
    return (
      this.#closedPorts.has(ports.client) ||
      [...this.#openConnections].some((other) => other !== ports && other.client === ports.client)
    );
  }
}
