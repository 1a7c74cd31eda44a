// A port of loopback in front of one member. It refuses connections whenever the member does.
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
/** How often a member that is down is asked. */
const askMs = 20;

export type MemberProxyOptions = {
  readonly clock: Clock;
  readonly member: Address;
  /** Gets each connection of a client, and the one to the member that belongs to it. */
  readonly onPair: (pair: Pair) => void;
  /** Asked for each connection; false resets it. */
  readonly admits?: () => boolean;
  /** Undefined: clients speak plainly, as the member does. */
  readonly tls: Tls | undefined;
};

/** PEM. */
export type Tls = {
  readonly cert: string;
  readonly key: string;
  /** Clients are asked for a certificate of this CA, and need none. */
  readonly ca: string;
};

/** A client that knows both speaks to the JSON gateway, which members have without TLS over HTTP/1.1 alone. */
const protocols = ['http/1.1', 'h2'];

export class MemberProxy {
  readonly #clock: Clock;
  readonly #secure: SecureContext | undefined;
  readonly #member: Address;
  readonly #onPair: (pair: Pair) => void;
  readonly #admits: () => boolean;
  readonly #pairs = new Set<Pair>();
  #server: Server | undefined;
  /** It begins to listen, which takes a moment. */
  #opening: Promise<void> | undefined;
  #port = 0;
  #isShut = false;
  #isMemberDown = false;
  #isClosed = false;
  /** The connection by which the proxy knows that the member is there. */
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

  /** Ends all connections. */
  clear(): void {
    for (const pair of this.#pairs) pair.destroy();
  }

  /** Refuses connections until it is opened again. */
  shut(isShut: boolean): void {
    this.#isShut = isShut;
    this.#follow();
  }

  /** Resolves when it takes connections, or does not, as the member does now. */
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

  /** Listens, or does not, as it should by now. */
  #follow(): void {
    if (this.#opening !== undefined) return;
    const isOpen = !this.#isShut && !this.#isMemberDown && !this.#isClosed;
    if (isOpen && this.#server === undefined) {
      this.#opening = this.#listen()
        // Somebody may have the port for a moment.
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

  /** Also takes connections that were made to another port. */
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

  /** The member has ended a connection: is it still there? */
  async #askMember(): Promise<boolean> {
    if (!this.#isMemberDown && !this.#isClosed) await this.follow();
    return !this.#isMemberDown;
  }

  /** Holds a connection of its own, which ends when the member does. */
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

/** False: the connection was refused. */
function isTaken(socket: Socket): Promise<boolean> {
  return new Promise((resolve) => {
    socket.once('connect', () => resolve(true));
    socket.on('error', (error) => resolve(systemErrorCode(error) !== 'ECONNREFUSED'));
    socket.once('close', () => resolve(true));
  });
}
