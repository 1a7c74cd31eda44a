// What TCP gives over links that delay, cut and clog: within a connection everything arrives in order
// or not at all, and a reset loses what was on its way. A lost packet is a delay here, as it is there.
import { crc32 } from 'node:zlib';
import type { Prng } from '@corral/kit';
import type { Loop } from '../time/loop.js';
import type { SimProcess } from '../time/process.js';

export type LinkTimes = {
  readonly delayMs: number;
  /** Mean of an exponential tail on top. */
  readonly tailMs: number;
  /** Share of packets that are sent again, and how long that takes. */
  readonly loss: number;
  readonly resendMs: number;
};

/** What may befall single frames for a while. TCP allows none of it within one connection. */
export type FrameFault = 'drop' | 'duplicate' | 'reorder';

/** How many frames a fault hits, and how late a frame may be that is doubled or overtaken. */
const frameFaultShare = 0.2;
const strayMs = 300;
/** Snapshots travel in frames from here on: a lost piece is a lost connection. */
const firstStreamFrame = 30;

/** A program at one end of a connection. */
export type End = {
  readonly host: string;
  readonly process: SimProcess;
  readonly onFrame: (type: number, payload: Buffer) => void;
  /** The connection is over. `closedByPeer`: the other side ended it; else this side gave it up. */
  readonly onClose: (ended: boolean) => void;
};

/** One side of a connection: where its program sends and hears. */
export class Socket {
  readonly end: End;
  /** The other side. */
  peer: Socket = this;
  readonly #network: Network;
  closed = false;
  /** When the last frame on its way to here arrives. */
  arrivesAt = 0;
  heardAt = 0;
  /** Frames to here that a cut holds up. */
  readonly stalled: (readonly [number, Buffer])[] = [];
  /** Somebody looks whether it hears nothing. */
  watched = false;

  constructor(network: Network, end: End) {
    this.#network = network;
    this.end = end;
  }

  send(type: number, payload: Buffer): void {
    if (!this.closed) this.#network.carry(this.peer, type, payload);
  }

  /** This side gives the connection up; the other one hears of it if a packet gets through. */
  close(): void {
    if (this.closed) return;
    this.closed = true;
    this.#network.tellEnd(this.peer);
  }
}

export class Network {
  readonly #loop: Loop;
  readonly #prng: Prng;
  readonly #times: LinkTimes;
  readonly #silenceMs: number;
  readonly #noticeMs: number;
  readonly #cuts = new Map<string, number>();
  readonly #clogs = new Map<string, number>();
  /** By fault and link: how long. */
  readonly #frameFaults = new Map<string, number>();
  #sockets: Socket[] = [];
  #calm = false;

  /**
   * After `silenceMs` without a sign of life a side gives its connection up. After `noticeMs`, by default the same, it
   * has sent something and knows from the other system whether the connection is there.
   */
  constructor(
    loop: Loop,
    options: { prng: Prng; times: LinkTimes; silenceMs: number; noticeMs?: number },
  ) {
    this.#loop = loop;
    this.#prng = options.prng;
    this.#times = options.times;
    this.#silenceMs = options.silenceMs;
    this.#noticeMs = options.noticeMs ?? options.silenceMs;
  }

  passes(from: string, to: string): boolean {
    return !this.#cuts.has(`${from}>${to}`);
  }

  /** Cuts may overlap: a link works again when each of them has ended. */
  cut(from: string, to: string): void {
    const link = `${from}>${to}`;
    this.#cuts.set(link, (this.#cuts.get(link) ?? 0) + 1);
    this.#watch((socket) => linkTo(socket) === link);
  }

  join(from: string, to: string): void {
    const link = `${from}>${to}`;
    const left = (this.#cuts.get(link) ?? 1) - 1;
    if (left > 0) {
      this.#cuts.set(link, left);
      return;
    }
    this.#cuts.delete(link);
    this.#sendAgain();
  }

  /** What is sent until `time` arrives after it, all at once. */
  clog(from: string, to: string, time: number): void {
    const link = `${from}>${to}`;
    this.#clogs.set(link, time);
    this.#watch((socket) => linkTo(socket) === link);
  }

  /** Frames from one host to another get lost, come twice or overtake each other until `time`. */
  disturb(fault: FrameFault, from: string, to: string, time: number): void {
    this.#frameFaults.set(`${fault} ${from}>${to}`, time);
  }

  /** Everything arrives, and soon, from now on. */
  heal(): void {
    this.#calm = true;
    this.#cuts.clear();
    this.#clogs.clear();
    this.#frameFaults.clear();
    this.#sendAgain();
  }

  connect(a: End, b: End): readonly [Socket, Socket] {
    const [one, other] = [new Socket(this, a), new Socket(this, b)];
    one.peer = other;
    other.peer = one;
    this.#sockets = this.#sockets.filter(({ closed, end }) => !closed && end.process.alive);
    this.#sockets.push(one, other);
    return [one, other];
  }

  /** Ends all connections between two hosts, as a box in the middle does. */
  reset(a: string, b: string): void {
    for (const socket of this.#sockets) {
      const [here, there] = [socket.end.host, socket.peer.end.host];
      if ((here === a && there === b) || (here === b && there === a)) this.tellEnd(socket);
    }
  }

  /** A program is gone. If its machine lives, the system ends its connections. */
  died(process: SimProcess, machineLives: boolean): void {
    for (const socket of this.#sockets) {
      if (socket.end.process !== process) continue;
      if (machineLives) socket.close();
      else this.#look(socket.peer);
    }
  }

  /** A program stands still: the others may take it for dead. */
  quiet(process: SimProcess): void {
    this.#watch((socket) => socket.peer.end.process === process);
  }

  /** How long a packet takes. */
  delay(): number {
    const { delayMs, tailMs, loss, resendMs } = this.#times;
    const base = delayMs * (0.5 + this.#prng.next());
    if (this.#calm) return base;
    const tail = tailMs > 0 ? -Math.log(1 - this.#prng.next()) * tailMs : 0;
    return base + tail + (loss > 0 && this.#prng.next() < loss ? resendMs : 0);
  }

  carry(to: Socket, type: number, payload: Buffer): void {
    this.#loop.note(crc32(payload));
    const clearAt = this.#clogs.get(linkTo(to)) ?? 0;
    const at = Math.max(this.#loop.now, clearAt) + this.delay();
    const arrive = (): void => this.#arrive(to, type, payload);
    const befalls = (fault: FrameFault): boolean =>
      this.#frameFaults.size > 0 && type < firstStreamFrame && this.#befalls(fault, to);
    if (befalls('drop')) return;
    if (befalls('duplicate')) this.#loop.at(this.#stray(at), arrive, to.end.process);
    if (befalls('reorder')) {
      this.#loop.at(this.#stray(at), arrive, to.end.process);
      return;
    }
    to.arrivesAt = Math.max(to.arrivesAt, at);
    this.#loop.at(to.arrivesAt, arrive, to.end.process);
  }

  /** Tells one side that the other has ended the connection. */
  tellEnd(socket: Socket): void {
    if (socket.closed) return;
    if (!this.#passesTo(socket)) {
      this.#look(socket);
      return;
    }
    const at = Math.max(socket.arrivesAt, this.#loop.now + this.delay());
    this.#loop.at(at, () => this.#end(socket, true), socket.end.process);
  }

  #befalls(fault: FrameFault, to: Socket): boolean {
    const until = this.#frameFaults.get(`${fault} ${linkTo(to)}`) ?? 0;
    return until > this.#loop.now && this.#prng.next() < frameFaultShare;
  }

  #stray(at: number): number {
    return at + strayMs * this.#prng.next() * this.#prng.next();
  }

  #arrive(to: Socket, type: number, payload: Buffer): void {
    if (to.closed) return;
    if (to.stalled.length > 0 || !this.#passesTo(to)) {
      to.stalled.push([type, payload]);
      return;
    }
    to.heardAt = this.#loop.now;
    to.end.onFrame(type, payload);
  }

  #end(socket: Socket, ended: boolean): void {
    if (socket.closed) return;
    socket.close();
    socket.end.onClose(ended);
  }

  #passesTo(socket: Socket): boolean {
    return !this.#cuts.has(linkTo(socket));
  }

  /** TCP sends again what a cut has swallowed. What arrives meanwhile stands behind it. */
  #sendAgain(): void {
    for (const socket of this.#sockets) {
      if (socket.stalled.length === 0 || !this.#passesTo(socket)) continue;
      const at = this.#loop.now + this.delay();
      socket.arrivesAt = Math.max(socket.arrivesAt, at);
      this.#loop.at(at, () => this.#release(socket), socket.end.process);
    }
  }

  #release(socket: Socket): void {
    if (!this.#passesTo(socket)) return;
    for (const [type, payload] of socket.stalled.splice(0)) this.#arrive(socket, type, payload);
  }

  #watch(which: (socket: Socket) => boolean): void {
    for (const socket of this.#sockets) if (which(socket)) this.#look(socket);
  }

  /** Begins to look whether a side hears nothing. Without trouble pings pass, and nobody has to. */
  #look(socket: Socket): void {
    if (socket.watched || socket.closed) return;
    socket.watched = true;
    socket.heardAt = Math.max(socket.heardAt, this.#loop.now - this.#noticeMs / 4);
    this.#listen(socket);
  }

  #listen(socket: Socket): void {
    const isQuiet = this.#loop.now - socket.heardAt > this.#noticeMs;
    const soon = this.#loop.now + (isQuiet ? this.#noticeMs : 1);
    const at = Math.max(soon, socket.heardAt + this.#noticeMs * 1.1);
    const listen = (): void => {
      if (socket.closed) return;
      const quietMs = this.#loop.now - socket.heardAt;
      const isOver = quietMs > this.#noticeMs && this.#isGone(socket);
      if (isOver || quietMs > this.#silenceMs) this.#end(socket, false);
      else if (this.#isFine(socket)) socket.watched = false;
      else this.#listen(socket);
    };
    this.#loop.at(at, listen, socket.end.process, 'deferred');
  }

  /** What is sent to it is answered by a reset. */
  #isGone(socket: Socket): boolean {
    const { peer } = socket;
    const passes = this.#passesTo(socket) && this.#passesTo(peer);
    return passes && (peer.closed || !peer.end.process.alive);
  }

  #isFine(socket: Socket): boolean {
    const { peer } = socket;
    const clogged = (this.#clogs.get(linkTo(socket)) ?? 0) > this.#loop.now;
    const { alive, paused } = peer.end.process;
    return alive && !paused && !peer.closed && !clogged && this.#passesTo(socket);
  }
}

/** What comes to a socket travels there. */
function linkTo({ end, peer }: Socket): string {
  return `${peer.end.host}>${end.host}`;
}
