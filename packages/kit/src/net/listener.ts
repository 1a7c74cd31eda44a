// Listens on several addresses as one server, and can release them temporarily.
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { systemErrorCode } from '../errors/errors.js';
import type { Clock } from '../seams/clock.js';

export type ListenAddress = {
  readonly host: string;
  readonly port: number;
  /** Whether to skip the address on a machine that does not have it. */
  readonly isOptional?: boolean;
};

const missingAddressCodes = new Set(['EADDRNOTAVAIL', 'EAFNOSUPPORT', 'EPROTONOSUPPORT']);

/** Whether `error` says that this machine does not have the address to listen on. */
export function isAddressMissing(error: unknown): boolean {
  return missingAddressCodes.has(systemErrorCode(error) ?? '');
}

/** Whether `error`, or one of its causes, says that another socket holds the address to listen on. */
export function isAddressInUse(error: unknown): boolean {
  if (systemErrorCode(error) === 'EADDRINUSE') return true;
  return error instanceof Error && isAddressInUse(error.cause);
}

/** Calls `bind`, and retries it with growing delays while its address is in use. Rethrows the error at `deadline`. */
export async function retryWhileAddressInUse(
  bind: () => Promise<void>,
  clock: Clock,
  deadline: number,
): Promise<void> {
  for (let delayMs = 5; ; delayMs *= 4) {
    const remainingMs = deadline - clock.now();
    try {
      await bind();
      return;
    } catch (error) {
      if (remainingMs <= 0 || !isAddressInUse(error)) throw error;
    }
    await clock.sleep(Math.min(delayMs, remainingMs));
  }
}

/** Both addresses that `localhost` can resolve to. */
export function localhostAddresses(port: number): readonly ListenAddress[] {
  return [
    { host: '127.0.0.1', port },
    { host: '::1', port, isOptional: true },
  ];
}

export class Listener {
  readonly #addresses: readonly ListenAddress[];
  readonly #queuedSockets = new Set<Socket>();
  #handler: ((socket: Socket) => void) | undefined;
  #servers: readonly Server[] = [];
  #binding: Promise<void> | undefined;
  isUsed = false;
  /** `shut` is a pause that `reopen` ends, and `closed` is permanent. */
  #state: 'open' | 'shut' | 'closed' = 'shut';

  private constructor(addresses: readonly ListenAddress[]) {
    this.#addresses = addresses;
  }

  /** Binds all addresses or none. Throws the system's error. */
  static async open(addresses: readonly ListenAddress[]): Promise<Listener> {
    const listener = new Listener(addresses);
    await listener.reopen();
    return listener;
  }

  /**
   * Sets the connection handler, which receives paused sockets. Connections are queued while there
   * is no handler.
   */
  serve(handler: ((socket: Socket) => void) | undefined): void {
    this.#handler = handler;
    const waiting = [...this.#queuedSockets];
    this.#queuedSockets.clear();
    for (const socket of waiting) this.#accept(socket);
  }

  /** Refuses new connections until `reopen`. */
  shut(): void {
    if (this.#state === 'open') this.#state = 'shut';
    for (const server of this.#servers) server.close();
    this.#servers = [];
  }

  /** Does nothing after `close`. Throws the system's error if another program has taken an address. */
  async reopen(): Promise<void> {
    if (this.#state === 'closed') return;
    this.#state = 'open';
    if (this.#servers.length > 0) return;
    await (this.#binding ??= this.#bind().finally(() => (this.#binding = undefined)));
  }

  /** Stops listening permanently. Connections that were already passed to a handler stay open. */
  close(): void {
    this.#state = 'closed';
    this.shut();
    for (const socket of this.#queuedSockets) socket.destroy();
    this.#queuedSockets.clear();
  }

  async #bind(): Promise<void> {
    const options = { allowHalfOpen: true, noDelay: true, pauseOnConnect: true };
    const servers: Server[] = [];
    for (const { host, port, isOptional = false } of this.#addresses) {
      const server = createServer(options, (socket) => this.#accept(socket));
      try {
        await once(server.listen({ host, port }), 'listening');
      } catch (error) {
        if (isOptional && isAddressMissing(error)) continue;
        for (const boundServer of servers) boundServer.close();
        throw error;
      }
      // A failed accept, for example when file descriptors run out, must not crash the process.
      servers.push(server.on('error', () => undefined));
    }
    this.#servers = servers;
    if (this.#state !== 'open') this.shut();
  }

  #accept(socket: Socket): void {
    this.isUsed = true;
    if (this.#handler === undefined) this.#queuedSockets.add(socket);
    else this.#handler(socket);
  }
}
