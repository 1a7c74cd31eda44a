// Shares one snapshot of the socket and process tables among a burst of connections. On macOS, each snapshot blocks the
// proxy while lsof and ps run. Node accepts connections one by one, so a snapshot also serves those still in the backlog.
import type { Clock, ConnectionSnapshot } from '@corral/kit';

/** Far shorter than the time in which PIDs wrap around. */
const ageMaxMs = 1000;

/** The two ports of a connection within the host. */
export type ConnectionPorts = { readonly client: number; readonly proxy: number };

export class SharedSnapshot {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #take: () => ConnectionSnapshot | undefined;
  readonly #open = new Set<ConnectionPorts>();
  /** Client ports that the snapshot may attribute to an earlier connection. */
  readonly #closedPorts = new Set<number>();
  #snapshot: ConnectionSnapshot | undefined;
  #takenAt = -Infinity;

  constructor(clock: Pick<Clock, 'now'>, take: () => ConnectionSnapshot | undefined) {
    this.#clock = clock;
    this.#take = take;
  }

  get current(): ConnectionSnapshot | undefined {
    return this.#clock.now() - this.#takenAt < ageMaxMs ? this.#snapshot : undefined;
  }

  onOpen(ports: ConnectionPorts): void {
    this.#open.add(ports);
  }

  onClose(ports: ConnectionPorts): void {
    this.#open.delete(ports);
    if (this.#snapshot !== undefined) this.#closedPorts.add(ports.client);
  }

  /** Returns the client's PID. Takes a new snapshot unless the current one shows this connection. */
  findOwner(ports: ConnectionPorts): number | undefined {
    const pid = this.current?.findOwner(ports.client, ports.proxy);
    if (pid !== undefined && !this.#isReused(ports)) return pid;
    this.#snapshot = this.#take();
    this.#takenAt = this.#clock.now();
    this.#closedPorts.clear();
    return this.#snapshot?.findOwner(ports.client, ports.proxy);
  }

  #isReused(ports: ConnectionPorts): boolean {
    return (
      this.#closedPorts.has(ports.client) ||
      [...this.#open].some((other) => other !== ports && other.client === ports.client)
    );
  }
}
