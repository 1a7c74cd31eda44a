// A loopback port that forwards to one member. It refuses connections whenever the member does.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { TLSSocket, createSecureContext } from 'node:tls';
import type { SecureContext } from 'node:tls';
import type { Clock } from '@corral/kit';
import { blockPortsMax, systemErrorCode } from '@corral/kit';
import type { Address } from './address.js';
import { ProxiedConnection } from './proxied-connection.js';
import { rejectConnection } from './reject-connection.js';
import { nextPort } from '../../host/ports.js';

const host = '127.0.0.1';
/** How often to check whether a member that is down has come back. */
const pollIntervalMs = 20;

type MemberProxyOptions = {
  readonly clock: Clock;
  readonly member: Address;
  readonly onConnection: (connection: ProxiedConnection) => void;
  /** Called for each new connection. If it returns false, the connection is reset. */
  readonly admitConnection?: () => boolean;
  /** The certificates with which the proxy serves TLS. If undefined, clients connect without TLS. */
  readonly tls: ProxyTlsOptions | undefined;
};

/** The settings with which a proxy serves TLS. The certificates and the key are in PEM format. */
export type ProxyTlsOptions = {
  readonly cert: string;
  readonly key: string;
  /** The proxy requests a client certificate signed by this CA, but does not require one. */
  readonly ca: string;
  /**
   * The host name to use in the proxy's URL if the certificate is not valid for 127.0.0.1. The name must
   * resolve to 127.0.0.1.
   */
  readonly hostName?: string;
};

/**
 * The protocols that the proxy accepts over TLS, in order of preference. HTTP/1.1 comes first, because a client
 * that offers both protocols is calling the JSON gateway. The proxy connects to members without TLS, where the
 * gateway supports only HTTP/1.1.
 */
const alpnProtocols = ['http/1.1', 'h2'];

export class MemberProxy {
  readonly #clock: Clock;
  readonly #secureContext: SecureContext | undefined;
  readonly #hostName: string;
  readonly #member: Address;
  readonly #onConnection: (connection: ProxiedConnection) => void;
  readonly #admitConnection: () => boolean;
  readonly #connections = new Set<ProxiedConnection>();
  #server: Server | undefined;
  /** The attempt to reopen the port that is in progress, if any. */
  #pendingListen: Promise<void> | undefined;
  #port = 0;
  #isPortClosed = false;
  #isMemberDown = false;
  #isClosed = false;
  /** An idle connection to the member, used to detect when the member goes down. */
  #monitorSocket: Socket | undefined;
  #monitorLoop: Promise<void> | undefined;

  private constructor({
    clock,
    member,
    onConnection,
    admitConnection = () => true,
    tls,
  }: MemberProxyOptions) {
    this.#clock = clock;
    this.#member = member;
    this.#onConnection = onConnection;
    this.#admitConnection = admitConnection;
    this.#secureContext = tls && createSecureContext(tls);
    this.#hostName = tls?.hostName ?? host;
  }

  static async open(options: MemberProxyOptions): Promise<MemberProxy> {
    const proxy = new MemberProxy(options);
    for (let attempt = 1; ; attempt += 1) {
      proxy.#port = await nextPort();
      try {
        await proxy.#listen();
        proxy.#monitorLoop = proxy.#monitorMember();
        return proxy;
      } catch (error) {
        if (systemErrorCode(error) !== 'EADDRINUSE' || attempt === blockPortsMax) throw error;
      }
    }
  }

  get url(): string {
    return `http${this.#secureContext === undefined ? '' : 's'}://${this.#hostName}:${this.#port}`;
  }

  get isMemberUp(): boolean {
    return !this.#isMemberDown;
  }

  closeConnections(): void {
    for (const connection of this.#connections) connection.destroy();
  }

  setPortClosed(isClosed: boolean): void {
    this.#isPortClosed = isClosed;
    this.#updateListener();
  }

  /** Checks whether the member is up, then opens or closes the proxy's port to match. */
  async syncWithMember(): Promise<void> {
    const socket = connect(this.#member);
    this.#setMemberUp(await isReachable(socket));
    socket.destroy();
    await this.#pendingListen;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#monitorSocket?.destroy();
    this.closeConnections();
    this.#updateListener();
    await Promise.all([this.#pendingListen, this.#monitorLoop]);
  }

  async #listen(): Promise<void> {
    const options = { allowHalfOpen: true, noDelay: true };
    const server = createServer(options, (rawSocket) => this.accept(rawSocket));
    await once(server.listen({ host, port: this.#port }), 'listening');
    this.#server = server;
  }

  #updateListener(): void {
    if (this.#pendingListen !== undefined) return;
    const shouldListen = !this.#isPortClosed && !this.#isMemberDown && !this.#isClosed;
    if (shouldListen && this.#server === undefined) {
      this.#pendingListen = this.#listen()
        // Another process may hold the port briefly, so wait and retry.
        .catch(() => this.#clock.sleep(pollIntervalMs))
        .then(() => {
          this.#pendingListen = undefined;
          this.#updateListener();
        });
    } else if (!shouldListen) {
      this.#server?.close();
      this.#server = undefined;
    }
  }

  /** Connects a client's socket to the member. The socket may come from a listener on another port. */
  accept(rawSocket: Socket): void {
    if (!this.#admitConnection()) {
      rejectConnection(rawSocket);
      return;
    }
    const secureContext = this.#secureContext;
    const client =
      secureContext === undefined
        ? rawSocket
        : new TLSSocket(rawSocket, {
            isServer: true,
            secureContext,
            ALPNProtocols: alpnProtocols,
            requestCert: true,
            rejectUnauthorized: false,
          });
    const member = connect({ ...this.#member, allowHalfOpen: true, noDelay: true });
    const connection = new ProxiedConnection({ client, member, rawSocket }, this.#member.url, () =>
      this.#checkMemberUp(),
    );
    this.#connections.add(connection);
    client.once('close', () => this.#connections.delete(connection));
    this.#onConnection(connection);
    client.resume();
  }

  /** Returns whether the member is still up. This is called after the member has closed a connection. */
  async #checkMemberUp(): Promise<boolean> {
    if (!this.#isMemberDown && !this.#isClosed) await this.syncWithMember();
    return !this.#isMemberDown;
  }

  /** Keeps a connection to the member open, and probes the member again whenever that connection closes. */
  async #monitorMember(): Promise<void> {
    while (!this.#isClosed) {
      const socket = connect(this.#member);
      this.#monitorSocket = socket.resume();
      const closed = new Promise((resolve) => socket.once('close', resolve));
      this.#setMemberUp(await isReachable(socket));
      await closed;
      await this.#clock.sleep(pollIntervalMs);
    }
  }

  #setMemberUp(isUp: boolean): void {
    this.#isMemberDown = !isUp;
    this.#updateListener();
  }
}

/** Waits for the outcome of a connection attempt. Resolves to false only if the connection is refused. */
function isReachable(socket: Socket): Promise<boolean> {
  return new Promise((resolve) => {
    socket.once('connect', () => resolve(true));
    socket.on('error', (error) => resolve(systemErrorCode(error) !== 'ECONNREFUSED'));
    socket.once('close', () => resolve(true));
  });
}
