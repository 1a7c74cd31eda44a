// Simulates TCP connections over links that can be slow, cut or clogged. Within a connection, data
// arrives in order or not at all, and a reset loses the data in flight. As in TCP, a lost packet
// shows up as a delay.
import { crc32 } from 'node:zlib';
import type { Prng } from '@corral/kit';
import type { Loop } from '../time/loop.js';
import type { SimProcess } from '../time/process.js';

export type LinkTimes = {
  readonly delayMs: number;
  /** The mean of an exponentially distributed extra delay. */
  readonly tailMs: number;
  /** The fraction of packets that are lost. Each is retransmitted after `resendMs`. */
  readonly loss: number;
  readonly resendMs: number;
};

/** Temporary faults that affect single frames. Real TCP allows none of them within a connection. */
export type FrameFault = 'drop' | 'duplicate' | 'reorder';

/** The fraction of frames that an active frame fault affects. */
const frameFaultShare = 0.2;
/** The maximum extra delay of a duplicated or reordered frame. */
const strayMs = 300;
/**
 * Frame types from this one up carry snapshots. Frame faults skip them, because losing a chunk
 * would mean losing the connection.
 */
const firstStreamFrame = 30;

/** A process at one end of a connection. */
export type End = {
  readonly host: string;
  readonly process: SimProcess;
  readonly onFrame: (type: number, payload: Buffer) => void;
  /** Called when the connection closes. `closedByPeer` is false if this side gave up on it. */
  readonly onClose: (ended: boolean) => void;
};

/** One side of a connection, through which its process sends and receives frames. */
export class Socket {
  readonly end: End;
  /** The socket at the other end. */
  peer: Socket = this;
  readonly #network: Network;
  closed = false;
  /** The arrival time of the last frame in flight to this socket. */
  arrivesAt = 0;
  heardAt = 0;
  /** Frames for this socket that a cut link is holding back. */
  readonly stalled: (readonly [number, Buffer])[] = [];
  /** Whether the socket is being monitored for a timeout. */
  watched = false;

  constructor(network: Network, end: End) {
    this.#network = network;
    this.end = end;
  }

  send(type: number, payload: Buffer): void {
    if (!this.closed) this.#network.carry(this.peer, type, payload);
  }

  /** Closes this side. The other side is notified if a packet can get through. */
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
  /** The end time of each frame fault, keyed by fault and link. */
  readonly #frameFaults = new Map<string, number>();
  #sockets: Socket[] = [];
  #calm = false;

  /**
   * A socket closes after `silenceMs` without incoming data. After `noticeMs`, which defaults to
   * `silenceMs`, it has sent something, and so learns from the remote OS whether the connection
   * still exists.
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

  /**
   * Cuts a link in one direction. Cuts can overlap, and the link works again only when all of them
   * are restored.
   */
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

  /** Holds back everything sent on a link until `time`, and then delivers it in a burst. */
  clog(from: string, to: string, time: number): void {
    const link = `${from}>${to}`;
    this.#clogs.set(link, time);
    this.#watch((socket) => linkTo(socket) === link);
  }

  /** Drops, duplicates or reorders frames on a link until `time`. */
  disturb(fault: FrameFault, from: string, to: string, time: number): void {
    this.#frameFaults.set(`${fault} ${from}>${to}`, time);
  }

  /** Removes all faults. From now on, packets have no loss and no tail latency. */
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

  /** Resets all connections between two hosts, as a middlebox would. */
  reset(a: string, b: string): void {
    for (const socket of this.#sockets) {
      const [here, there] = [socket.end.host, socket.peer.end.host];
      if ((here === a && there === b) || (here === b && there === a)) this.tellEnd(socket);
    }
  }

  /** Handles the death of a process. If its machine is still up, the OS closes its connections. */
  died(process: SimProcess, machineLives: boolean): void {
    for (const socket of this.#sockets) {
      if (socket.end.process !== process) continue;
      if (machineLives) socket.close();
      else this.#look(socket.peer);
    }
  }

  /** Handles a paused process, whose peers may time out their connections to it. */
  quiet(process: SimProcess): void {
    this.#watch((socket) => socket.peer.end.process === process);
  }

  /** Returns a random delay for one packet. */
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

  /** Notifies a socket that the other side has closed the connection. */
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

  /** Retransmits the frames that a cut held back. Frames that arrive meanwhile queue up behind them. */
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

  /**
   * Starts monitoring a socket for a timeout. Healthy sockets need no monitoring, because their
   * pings would get through.
   */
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

  /** Whether the peer's OS would respond to a packet with a reset. */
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

/** Returns the key of the link that carries frames to a socket. */
function linkTo({ end, peer }: Socket): string {
  return `${peer.end.host}>${end.host}`;
}
