// A loopback port that forwards to one member. It refuses connections whenever the member does.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { TLSSocket, createSecureContext } from 'node:tls';
import type { SecureContext } from 'node:tls';
import type { Clock } from '@corral/kit';
import { blockPortsMax, systemErrorCode } from '@corral/kit';
import type { Address } from './address.js';
import { Pair } from './pair.js';
import { turnAway } from './turn-away.js';
import { nextPort } from '../../machine/ports.js';

const host = '127.0.0.1';
/** How often to check whether a member that is down has come back. */
const askMs = 20;

export type MemberProxyOptions = {
  readonly clock: Clock;
  readonly member: Address;
  /** Called with each client connection, paired with its connection to the member. */
  readonly onPair: (pair: Pair) => void;
  /** Called for each new connection. If it returns false, the connection is reset. */
  readonly admits?: () => boolean;
  /** If undefined, clients connect without TLS, as they would to the member. */
  readonly tls: Tls | undefined;
};

/** The proxy's TLS settings, in PEM format. */
export type Tls = {
  readonly cert: string;
  readonly key: string;
  /** The proxy requests a client certificate signed by this CA, but does not require one. */
  readonly ca: string;
};

/**
 * HTTP/1.1 is preferred, because a client that offers both protocols wants the JSON gateway.
 * Without TLS, members serve the gateway only over HTTP/1.1.
 */
const protocols = ['http/1.1', 'h2'];

export class MemberProxy {
  readonly #clock: Clock;
  readonly #secure: SecureContext | undefined;
  readonly #member: Address;
  readonly #onPair: (pair: Pair) => void;
  readonly #admits: () => boolean;
  readonly #pairs = new Set<Pair>();
  #server: Server | undefined;
  /** Pending while the server is starting to listen. */
  #opening: Promise<void> | undefined;
  #port = 0;
  #isShut = false;
  #isMemberDown = false;
  #isClosed = false;
  /** An idle connection to the member, used to detect when the member goes down. */
  #watching: Socket | undefined;
  #watched: Promise<void> | undefined;

  private constructor({ clock, member, onPair, admits = () => true, tls }: MemberProxyOptions) {
    this.#clock = clock;
    this.#member = member;
    this.#onPair = onPair;
    this.#admits = admits;
    this.#secure = tls && createSecureContext(tls);
  }

  static async open(options: MemberProxyOptions): Promise<MemberProxy> {
    const proxy = new MemberProxy(options);
    for (let tried = 1; ; tried += 1) {
      proxy.#port = await nextPort();
      try {
        await proxy.#listen();
        proxy.#watched = proxy.#watchMember();
        return proxy;
      } catch (error) {
        if (systemErrorCode(error) !== 'EADDRINUSE' || tried === blockPortsMax) throw error;
      }
    }
  }

  get url(): string {
    return `http${this.#secure === undefined ? '' : 's'}://${host}:${this.#port}`;
  }

  get isMemberUp(): boolean {
    return !this.#isMemberDown;
  }

  clear(): void {
    for (const pair of this.#pairs) pair.destroy();
  }

  /** Closes or reopens the port. While it is closed, connections are refused. */
  shut(isShut: boolean): void {
    this.#isShut = isShut;
    this.#follow();
  }

  /** Probes the member, and resolves once the port accepts or refuses connections accordingly. */
  async follow(): Promise<void> {
    const socket = connect(this.#member);
    this.#noteMember(await isTaken(socket));
    socket.destroy();
    await this.#opening;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#watching?.destroy();
    this.clear();
    this.#follow();
    await Promise.all([this.#opening, this.#watched]);
  }

  async #listen(): Promise<void> {
    const options = { allowHalfOpen: true, noDelay: true };
    const server = createServer(options, (wire) => this.accept(wire));
    await once(server.listen({ host, port: this.#port }), 'listening');
    this.#server = server;
  }

  /** Starts or stops listening to match the current state. */
  #follow(): void {
    if (this.#opening !== undefined) return;
    const isOpen = !this.#isShut && !this.#isMemberDown && !this.#isClosed;
    if (isOpen && this.#server === undefined) {
      this.#opening = this.#listen()
        // Another process may hold the port briefly, so wait and retry.
        .catch(() => this.#clock.sleep(askMs))
        .then(() => {
          this.#opening = undefined;
          this.#follow();
        });
    } else if (!isOpen) {
      this.#server?.close();
      this.#server = undefined;
    }
  }

  /** Proxies a client connection, which may have been accepted on another port. */
  accept(wire: Socket): void {
    if (!this.#admits()) {
      turnAway(wire);
      return;
    }
    const secureContext = this.#secure;
    const client =
      secureContext === undefined
        ? wire
        : new TLSSocket(wire, {
            isServer: true,
            secureContext,
            ALPNProtocols: protocols,
            requestCert: true,
            rejectUnauthorized: false,
          });
    const member = connect({ ...this.#member, allowHalfOpen: true, noDelay: true });
    const pair = new Pair({ client, member, wire }, this.#member.url, () => this.#askMember());
    this.#pairs.add(pair);
    client.once('close', () => this.#pairs.delete(pair));
    this.#onPair(pair);
    client.resume();
  }

  /** Checks whether the member is still up after it has closed a connection. */
  async #askMember(): Promise<boolean> {
    if (!this.#isMemberDown && !this.#isClosed) await this.follow();
    return !this.#isMemberDown;
  }

  /** Keeps a connection to the member open, and probes the member again whenever that connection closes. */
  async #watchMember(): Promise<void> {
    while (!this.#isClosed) {
      const socket = connect(this.#member);
      this.#watching = socket.resume();
      const closed = new Promise((resolve) => socket.once('close', resolve));
      this.#noteMember(await isTaken(socket));
      await closed;
      await this.#clock.sleep(askMs);
    }
  }

  #noteMember(isUp: boolean): void {
    this.#isMemberDown = !isUp;
    this.#follow();
  }
}

/** Resolves to false only if the connection is refused. */
function isTaken(socket: Socket): Promise<boolean> {
  return new Promise((resolve) => {
    socket.once('connect', () => resolve(true));
    socket.on('error', (error) => resolve(systemErrorCode(error) !== 'ECONNREFUSED'));
    socket.once('close', () => resolve(true));
  });
}
