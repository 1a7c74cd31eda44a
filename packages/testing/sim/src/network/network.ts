// Simulates TCP connections over links that can be slow, cut or temporarily stalled ("clogged").
// Within a connection, data arrives in order or not at all, and whatever has not arrived when a
// socket closes is lost. As in TCP, a lost packet shows up as a delay.
import { crc32 } from 'node:zlib';
import type { Prng } from '@corral/kit';
import type { EventLoop } from '../time/event-loop.js';
import type { SimProcess } from '../time/process.js';

export type LinkTimes = {
  readonly delayMs: number;
  /** The mean of an exponentially distributed extra delay. */
  readonly tailMs: number;
  /** The fraction of packets that are lost. Each is retransmitted after `resendMs`. */
  readonly loss: number;
  readonly resendMs: number;
};

/** Temporary faults that affect individual frames. They go beyond what a real TCP connection can do. */
type FrameFault = 'drop' | 'duplicate' | 'reorder';

/** The fraction of frames that an active frame fault affects. */
const frameFaultRatio = 0.2;
/** The maximum extra delay of a duplicated or reordered frame. */
const extraDelayMaxMs = 300;
/**
 * Frame types from this value up carry snapshots. They are exempt from frame faults, because a lost
 * snapshot chunk would really be a lost connection.
 */
const firstSnapshotFrameType = 30;

export type Endpoint = {
  readonly host: string;
  readonly process: SimProcess;
  readonly onFrame: (type: number, payload: Buffer) => void;
  /** Called when the connection closes. `closedByPeer` is false if this side timed out. */
  readonly onClose: (closedByPeer: boolean) => void;
};

export class Socket {
  readonly endpoint: Endpoint;
  /** The socket at the other end. */
  peer: Socket = this;
  readonly #network: Network;
  closed = false;
  /** The arrival time of the last frame in flight to this socket. */
  arrivesAt = 0;
  lastHeardAt = 0;
  /** Frames for this socket that a cut link is holding back. */
  readonly stalled: (readonly [number, Buffer])[] = [];
  isMonitored = false;

  constructor(network: Network, endpoint: Endpoint) {
    this.#network = network;
    this.endpoint = endpoint;
  }

  send(type: number, payload: Buffer): void {
    if (!this.closed) this.#network.transmit(this.peer, type, payload);
  }

  /** Closes this side. The other side is notified if a packet can get through. */
  close(): void {
    if (this.closed) return;
    this.closed = true;
    this.#network.notifyClosed(this.peer);
  }
}

export class Network {
  readonly #loop: EventLoop;
  readonly #prng: Prng;
  readonly #times: LinkTimes;
  readonly #silenceMs: number;
  readonly #noticeMs: number;
  readonly #cuts = new Map<string, number>();
  readonly #clogs = new Map<string, number>();
  /** The end time of each frame fault, keyed by fault and link. */
  readonly #frameFaults = new Map<string, number>();
  #sockets: Socket[] = [];
  #isHealed = false;

  /**
   * A socket closes after `silenceMs` without incoming data. After `noticeMs` (default:
   * `silenceMs`) it is assumed to have sent a ping, so it closes earlier if the remote OS would
   * respond with a reset.
   */
  constructor(
    loop: EventLoop,
    options: { prng: Prng; times: LinkTimes; silenceMs: number; noticeMs?: number },
  ) {
    this.#loop = loop;
    this.#prng = options.prng;
    this.#times = options.times;
    this.#silenceMs = options.silenceMs;
    this.#noticeMs = options.noticeMs ?? options.silenceMs;
  }

  isLinkUp(from: string, to: string): boolean {
    return !this.#cuts.has(`${from}>${to}`);
  }

  /**
   * Cuts a link in one direction. Cuts can overlap, and the link works again only when all of them
   * are restored.
   */
  cut(from: string, to: string): void {
    const link = `${from}>${to}`;
    this.#cuts.set(link, (this.#cuts.get(link) ?? 0) + 1);
    this.#monitorMatching((socket) => inboundLink(socket) === link);
  }

  restore(from: string, to: string): void {
    const link = `${from}>${to}`;
    const remaining = (this.#cuts.get(link) ?? 1) - 1;
    if (remaining > 0) {
      this.#cuts.set(link, remaining);
      return;
    }
    this.#cuts.delete(link);
    this.#retransmit();
  }

  /** Holds back everything sent on a link until `time`, and then delivers it in a burst. */
  clog(from: string, to: string, time: number): void {
    const link = `${from}>${to}`;
    this.#clogs.set(link, time);
    this.#monitorMatching((socket) => inboundLink(socket) === link);
  }

  /** Drops, duplicates or reorders frames on a link until `time`. */
  addFrameFault(fault: FrameFault, from: string, to: string, time: number): void {
    this.#frameFaults.set(`${fault} ${from}>${to}`, time);
  }

  /** Removes all faults. From now on, packets have no loss and no tail latency. */
  heal(): void {
    this.#isHealed = true;
    this.#cuts.clear();
    this.#clogs.clear();
    this.#frameFaults.clear();
    this.#retransmit();
  }

  connect(a: Endpoint, b: Endpoint): readonly [Socket, Socket] {
    const [first, second] = [new Socket(this, a), new Socket(this, b)];
    first.peer = second;
    second.peer = first;
    this.#sockets = this.#sockets.filter(
      ({ closed, endpoint }) => !closed && endpoint.process.alive,
    );
    this.#sockets.push(first, second);
    return [first, second];
  }

  /** Resets all connections between two hosts, as a middlebox would. */
  reset(a: string, b: string): void {
    for (const socket of this.#sockets) {
      const [localHost, remoteHost] = [socket.endpoint.host, socket.peer.endpoint.host];
      if ((localHost === a && remoteHost === b) || (localHost === b && remoteHost === a))
        this.notifyClosed(socket);
    }
  }

  /** If the machine is still up, the OS closes the connections of the dead process. */
  onProcessExit(process: SimProcess, isMachineUp: boolean): void {
    for (const socket of this.#sockets) {
      if (socket.endpoint.process !== process) continue;
      if (isMachineUp) socket.close();
      else this.#monitor(socket.peer);
    }
  }

  /** Starts the timeouts on connections to a process that has been paused. */
  onProcessPause(process: SimProcess): void {
    this.#monitorMatching((socket) => socket.peer.endpoint.process === process);
  }

  /** Returns a random delay for one packet. */
  delay(): number {
    const { delayMs, tailMs, loss, resendMs } = this.#times;
    const base = delayMs * (0.5 + this.#prng.next());
    if (this.#isHealed) return base;
    const tail = tailMs > 0 ? -Math.log(1 - this.#prng.next()) * tailMs : 0;
    return base + tail + (loss > 0 && this.#prng.next() < loss ? resendMs : 0);
  }

  transmit(to: Socket, type: number, payload: Buffer): void {
    this.#loop.addToTrace(crc32(payload));
    const clearAt = this.#clogs.get(inboundLink(to)) ?? 0;
    const arrivalTime = Math.max(this.#loop.now, clearAt) + this.delay();
    const arrive = (): void => this.#arrive(to, type, payload);
    const isHit = (fault: FrameFault): boolean =>
      this.#frameFaults.size > 0 &&
      type < firstSnapshotFrameType &&
      this.#rollFrameFault(fault, to);
    if (isHit('drop')) return;
    if (isHit('duplicate'))
      this.#loop.scheduleAt(this.#addExtraDelay(arrivalTime), arrive, to.endpoint.process);
    if (isHit('reorder')) {
      this.#loop.scheduleAt(this.#addExtraDelay(arrivalTime), arrive, to.endpoint.process);
      return;
    }
    to.arrivesAt = Math.max(to.arrivesAt, arrivalTime);
    this.#loop.scheduleAt(to.arrivesAt, arrive, to.endpoint.process);
  }

  notifyClosed(socket: Socket): void {
    if (socket.closed) return;
    if (!this.#canReach(socket)) {
      this.#monitor(socket);
      return;
    }
    const arrivalTime = Math.max(socket.arrivesAt, this.#loop.now + this.delay());
    this.#loop.scheduleAt(
      arrivalTime,
      () => this.#closeSocket(socket, true),
      socket.endpoint.process,
    );
  }

  #rollFrameFault(fault: FrameFault, to: Socket): boolean {
    const until = this.#frameFaults.get(`${fault} ${inboundLink(to)}`) ?? 0;
    return until > this.#loop.now && this.#prng.next() < frameFaultRatio;
  }

  #addExtraDelay(arrivalTime: number): number {
    return arrivalTime + extraDelayMaxMs * this.#prng.next() * this.#prng.next();
  }

  #arrive(to: Socket, type: number, payload: Buffer): void {
    if (to.closed) return;
    if (to.stalled.length > 0 || !this.#canReach(to)) {
      to.stalled.push([type, payload]);
      return;
    }
    to.lastHeardAt = this.#loop.now;
    to.endpoint.onFrame(type, payload);
  }

  #closeSocket(socket: Socket, closedByPeer: boolean): void {
    if (socket.closed) return;
    socket.close();
    socket.endpoint.onClose(closedByPeer);
  }

  #canReach(socket: Socket): boolean {
    return !this.#cuts.has(inboundLink(socket));
  }

  /** Retransmits the frames that a cut held back. Frames that arrive meanwhile queue up behind them. */
  #retransmit(): void {
    for (const socket of this.#sockets) {
      if (socket.stalled.length === 0 || !this.#canReach(socket)) continue;
      const arrivalTime = this.#loop.now + this.delay();
      socket.arrivesAt = Math.max(socket.arrivesAt, arrivalTime);
      this.#loop.scheduleAt(arrivalTime, () => this.#release(socket), socket.endpoint.process);
    }
  }

  #release(socket: Socket): void {
    if (!this.#canReach(socket)) return;
    for (const [type, payload] of socket.stalled.splice(0)) this.#arrive(socket, type, payload);
  }

  #monitorMatching(matches: (socket: Socket) => boolean): void {
    for (const socket of this.#sockets) if (matches(socket)) this.#monitor(socket);
  }

  /**
   * Starts checking a socket for a timeout. Pings are not simulated: on a healthy connection they
   * would always get through, so only sockets hit by a fault are checked.
   */
  #monitor(socket: Socket): void {
    if (socket.isMonitored || socket.closed) return;
    socket.isMonitored = true;
    socket.lastHeardAt = Math.max(socket.lastHeardAt, this.#loop.now - this.#noticeMs / 4);
    this.#scheduleCheck(socket);
  }

  #scheduleCheck(socket: Socket): void {
    const isQuiet = this.#loop.now - socket.lastHeardAt > this.#noticeMs;
    const earliest = this.#loop.now + (isQuiet ? this.#noticeMs : 1);
    const checkTime = Math.max(earliest, socket.lastHeardAt + this.#noticeMs * 1.1);
    const check = (): void => {
      if (socket.closed) return;
      const quietMs = this.#loop.now - socket.lastHeardAt;
      const isReset = quietMs > this.#noticeMs && this.#isPeerGone(socket);
      if (isReset || quietMs > this.#silenceMs) this.#closeSocket(socket, false);
      else if (this.#isHealthy(socket)) socket.isMonitored = false;
      else this.#scheduleCheck(socket);
    };
    this.#loop.scheduleAt(checkTime, check, socket.endpoint.process, 'deferred');
  }

  /** Whether the peer's OS would respond to a packet with a reset. */
  #isPeerGone(socket: Socket): boolean {
    const { peer } = socket;
    const isLinkUp = this.#canReach(socket) && this.#canReach(peer);
    return isLinkUp && (peer.closed || !peer.endpoint.process.alive);
  }

  #isHealthy(socket: Socket): boolean {
    const { peer } = socket;
    const clogged = (this.#clogs.get(inboundLink(socket)) ?? 0) > this.#loop.now;
    const { alive, paused } = peer.endpoint.process;
    return alive && !paused && !peer.closed && !clogged && this.#canReach(socket);
  }
}

function inboundLink({ endpoint, peer }: Socket): string {
  return `${peer.endpoint.host}>${endpoint.host}`;
}
