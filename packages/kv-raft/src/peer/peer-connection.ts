// Maintains the connection to one peer, whichever side dialed it. After a disconnect both sides
// dial, and if they collide, the connection dialed by the lower ID is kept. A refused dial after a
// lost connection is taken as proof that the peer's process has exited.
import type { Socket } from 'node:net';
import { backoff, errorMessage } from '@corral/kit';
import type { Clock, DialOptions, Logger, Prng, Timer } from '@corral/kit';
import type { NodeId } from '@corral/raft';
import type { PeerAddress, PeerDownReason, PeerStats } from './transport.js';
import type { Encoded, Hello, HelloResponse } from './codec.js';
import { encodeLevel } from './codec.js';
import { dialPeer, discardSocket } from './handshake.js';
import { v3Requirement } from '../disk/entry-level.js';
import { Link } from './link.js';
import type { LinkCloseInfo } from './link.js';
import type { PeerMetrics } from './peer-metrics.js';

export type PeerConnectionOptions = {
  readonly id: NodeId;
  readonly self: NodeId;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly prng: Prng;
  readonly dialOptions: DialOptions;
  readonly electionTimeoutMs: number;
  /** The connection is closed if nothing is received for this long. */
  readonly silenceMs: number;
  readonly metrics?: PeerMetrics | undefined;
  readonly onFrame: (type: number, payload: Buffer) => void;
  readonly onPartialFrame: () => void;
  /** The entry level that this member supports. `levelMin` returns the lowest level that the peer must support. */
  readonly level: number;
  readonly levelMin: () => number;
  readonly onStartedBefore: () => void;
  readonly onUp: (level: number) => void;
  readonly onDown: (reason: PeerDownReason) => void;
  readonly onRemoved: () => void;
};

const redialFirstMs = 5;
const redialMaxMs = 100;
const clockDifferenceMaxMs = 1_000;
/** Redial an outdated peer only rarely. Once it is upgraded, it dials this member itself. */
const outdatedPeerRedialMs = 5_000;

export class PeerConnection {
  readonly #options: PeerConnectionOptions;
  readonly #redialBackoff: { next(): number; reset(): void };
  #urls: readonly string[] = [];
  #hasStarted = false;
  #nextUrlIndex = 0;
  #link: Link | undefined;
  #dialingSocket: Socket | undefined;
  #lastDialId = 0;
  /** The dial that the peer abandoned in favor of the current or most recent connection. */
  #peerAbandonedDial: number | undefined;
  #redialTimer: Timer | undefined;
  #closed = false;
  #failures = 0;
  #lastLoggedReason = '';
  /**
   * The peer reset or closed an established connection, and has done the same to every dial since.
   * If the next dial is refused, the peer's process has exited.
   */
  #closedByPeer = false;
  /** The last connection timed out, and the peer may still be running. */
  #wentSilent = false;
  /** Whether the one extra dial without a delay has been used since the last disconnect. */
  #hasRedialedImmediately = false;
  #upSince = 0;
  #linkLevel = 0;
  /** The traffic totals of closed links. */
  readonly #pastTraffic = { sentMessages: 0, sentBytes: 0, receivedMessages: 0, receivedBytes: 0 };

  constructor(options: PeerConnectionOptions) {
    this.#options = options;
    const { prng } = options;
    this.#redialBackoff = backoff({
      firstMs: redialFirstMs,
      maxMs: redialMaxMs,
      jitter: 0.3,
      prng,
    });
  }

  get up(): boolean {
    return this.#link !== undefined;
  }

  /**
   * Whether the peer is connected but has sent nothing for an election timeout, because it is
   * paused or partitioned.
   */
  get isSilent(): boolean {
    const { clock, electionTimeoutMs } = this.#options;
    return this.#link !== undefined && clock.now() - this.#link.lastReceivedAt > electionTimeoutMs;
  }

  /** Without any URL, this side cannot dial, but the peer can still connect. */
  setAddress({ peerUrls: urls, hasStarted = false }: Omit<PeerAddress, 'id'>): void {
    const previousUrls = this.#urls;
    this.#urls = urls;
    this.#hasStarted = hasStarted;
    if (previousUrls.length === 0 && urls.length > 0 && this.#link === undefined) this.#dial();
  }

  send(frames: readonly Encoded[]): void {
    if (this.#link !== undefined) this.#link.send(frames);
    else for (const { type } of frames) this.#options.metrics?.recordFailure(type);
  }

  /** Responds to a hello from the peer. If the hello is accepted, the socket becomes the link. */
  handleIncoming(
    socket: Socket,
    {
      rest,
      level,
      dial,
    }: { readonly rest: Buffer; readonly level: number; readonly dial: number | undefined },
    respond: (respond: HelloResponse) => void,
  ): void {
    const { id, self } = this.#options;
    if (this.#closed) {
      discardSocket(socket);
      return;
    }
    const keepsLocalDial =
      this.#dialingSocket !== undefined && !this.#dialingSocket.connecting && self < id;
    // The hello of an abandoned dial can arrive after the response to this member's dial. The peer
    // has already closed that connection.
    const isAbandonedDial = dial !== undefined && dial === this.#peerAbandonedDial;
    if (keepsLocalDial || isAbandonedDial) {
      respond({ ok: false, reason: 'simultaneous', message: 'both sides dialed at once' });
      return;
    }
    const abandonedDialField =
      this.#dialingSocket === undefined ? {} : { gaveUp: this.#lastDialId };
    this.#abandonDial();
    // A peer that dials has lost the old connection, even if it looks open here. Do not redial when
    // closing it, or the peer would treat that dial as a newer connection too, and so on forever.
    const oldLink = this.#link;
    this.#link = undefined;
    if (oldLink !== undefined) {
      this.#recordClosedLink(oldLink);
      oldLink.destroy('replaced by a newer connection');
      this.#options.onDown('lost');
    }
    const wallTime = this.#options.clock.wallTime();
    respond({ ok: true, wallTime, ...this.#handshakeFields(), ...abandonedDialField });
    this.#adopt(socket, rest, level);
  }

  /** Closes the connection if the peer's entry level is below the current `levelMin`. */
  closeIfOutdated(): void {
    if (this.#linkLevel < this.#options.levelMin())
      this.#link?.destroy('the peer runs an older version');
  }

  stats(): PeerStats {
    const link = this.#link;
    return {
      id: this.#options.id,
      up: link !== undefined,
      sentMessages: this.#pastTraffic.sentMessages + (link?.sentMessages ?? 0),
      sentBytes: this.#pastTraffic.sentBytes + (link?.sentBytes ?? 0),
      receivedMessages: this.#pastTraffic.receivedMessages + (link?.receivedMessages ?? 0),
      receivedBytes: this.#pastTraffic.receivedBytes + (link?.receivedBytes ?? 0),
      failures: this.#failures,
    };
  }

  close(): void {
    this.#closed = true;
    this.#abandonDial();
    this.#link?.destroy('this server is shutting down');
  }

  #handshakeFields(): Pick<Hello, 'level' | 'hasStarted'> {
    return {
      ...encodeLevel(this.#options.level),
      ...(this.#hasStarted ? { hasStarted: true } : {}),
    };
  }

  #abandonDial(): void {
    this.#redialTimer?.cancel();
    this.#redialTimer = undefined;
    const socket = this.#dialingSocket;
    this.#dialingSocket = undefined;
    socket?.destroy();
  }

  #dial(): void {
    const url = this.#urls[this.#nextUrlIndex % Math.max(1, this.#urls.length)];
    if (this.#closed || this.#link !== undefined || this.#dialingSocket !== undefined) return;
    if (url === undefined) return;
    const {
      id: to,
      self: from,
      clusterId,
      clock,
      dialOptions,
      electionTimeoutMs,
      prng,
    } = this.#options;
    // The ID is random, so that a restarted member does not reuse the IDs of its previous process.
    const dial = prng.below(2 ** 32);
    this.#lastDialId = dial;
    const hello = (): Hello => ({
      protocol: 1,
      clusterId,
      from,
      to,
      dial,
      ...this.#handshakeFields(),
    });
    const levelMin = this.#options.levelMin();
    let dialSocket: Socket | undefined;
    const onSocket = (socket: Socket): void => {
      dialSocket = socket;
      this.#dialingSocket = socket;
    };
    void dialPeer({ url, hello, clock, dialOptions, electionTimeoutMs, levelMin, onSocket }).then(
      (result) => {
        if (this.#dialingSocket !== dialSocket) {
          if (result.kind === 'up') discardSocket(result.socket);
          return;
        }
        this.#dialingSocket = undefined;
        if (result.kind === 'up') {
          this.#warnOnClockDifference(result.clockDifferenceMs);
          if (result.hasStarted) this.#options.onStartedBefore();
          this.#peerAbandonedDial = result.abandonedDial;
          this.#adopt(result.socket, result.rest, result.level);
          return;
        }
        if (result.kind === 'outdated') {
          this.#onOutdatedPeer();
          return;
        }
        this.#nextUrlIndex += 1;
        this.#failures += 1;
        const hasExited = result.kind === 'connection-refused' && this.#closedByPeer;
        // An exiting process may still accept connections briefly, so a closed dial proves nothing
        // either way.
        const mayBeExiting = this.#closedByPeer && result.kind === 'failed' && result.closedByPeer;
        if (!mayBeExiting) this.#closedByPeer = false;
        if (hasExited) this.#options.onDown('refused');
        // The silent peer's process has exited or has been replaced.
        const isPeerGone =
          result.kind === 'connection-refused' || (result.kind === 'failed' && result.closedByPeer);
        if (this.#wentSilent && isPeerGone) {
          this.#wentSilent = false;
          this.#options.onDown('lost');
        }
        if (result.kind === 'rejected') this.#onRejection(result.response);
        if (result.kind === 'failed') this.#onFailure(url, result.reason);
        // If the peer was exiting, its listener is closed by now, so an immediate dial will tell.
        if (mayBeExiting && !this.#hasRedialedImmediately) {
          this.#hasRedialedImmediately = true;
          this.#dial();
        } else this.#dialLater();
      },
    );
  }

  /**
   * A clock difference matters because keys expire by the leader's clock. (etcd 2.3,
   * rafthttp/probing_status.go)
   */
  #warnOnClockDifference(differenceMs: number): void {
    if (differenceMs <= clockDifferenceMaxMs) return;
    const { id, logger } = this.#options;
    logger.warn('the clocks of two members differ: keys may expire early or late', {
      peer: id,
      differenceMs: Math.round(differenceMs),
    });
  }

  #onOutdatedPeer(): void {
    const { id, logger } = this.#options;
    const reason = `it needs ${v3Requirement}`;
    if (this.#lastLoggedReason !== reason) {
      logger.warn('a peer runs a version that is too old for this cluster', { peer: id, reason });
    }
    this.#lastLoggedReason = reason;
    this.#dialLater(outdatedPeerRedialMs);
  }

  #dialLater(afterMs = this.#redialBackoff.next()): void {
    if (this.#closed || this.#link !== undefined) return;
    this.#redialTimer?.cancel();
    this.#redialTimer = this.#options.clock.setTimer(afterMs, () => {
      this.#redialTimer = undefined;
      this.#dial();
    });
  }

  #onRejection(response: HelloResponse & { readonly ok: false }): void {
    const { id, logger, onRemoved } = this.#options;
    if (response.reason === 'simultaneous') return;
    if (response.reason === 'removed') onRemoved();
    if (this.#lastLoggedReason !== response.message) {
      this.#lastLoggedReason = response.message;
      logger.warn('a peer refused the connection', { peer: id, reason: response.message });
    }
  }

  /** Logs failed TLS dials, because a certificate problem will not go away on a retry. */
  #onFailure(url: string, reason: string): void {
    if (!url.startsWith('https:') || this.#lastLoggedReason === reason) return;
    this.#lastLoggedReason = reason;
    this.#options.logger.warn('cannot connect to a peer', { url, reason });
  }

  #adopt(socket: Socket, rest: Buffer, level: number): void {
    const { clock, electionTimeoutMs, silenceMs, metrics, onFrame, onPartialFrame, onUp, logger } =
      this.#options;
    const link: Link = new Link({
      socket,
      clock,
      silenceMs,
      pingMs: electionTimeoutMs / 4,
      metrics,
      onFrame: (type, payload) => {
        // Ignore frames from a link that has been replaced.
        if (this.#link !== link) return;
        try {
          onFrame(type, payload);
        } catch (error) {
          logger.warn('a peer sent an unreadable message', { error: errorMessage(error) });
          link.destroy(errorMessage(error));
        }
      },
      onPartialFrame: () => {
        if (this.#link === link) onPartialFrame();
      },
      onClose: (info) => this.#onLinkClosed(link, info),
    });
    this.#link = link;
    this.#linkLevel = level;
    this.#lastLoggedReason = '';
    this.#closedByPeer = false;
    this.#wentSilent = false;
    this.#upSince = clock.now();
    onUp(level);
    link.start(rest);
  }

  #onLinkClosed(link: Link, info: LinkCloseInfo): void {
    if (this.#link !== link) return;
    this.#recordClosedLink(link);
    this.#link = undefined;
    if (this.#closed) return;
    const { logger, clock, onDown } = this.#options;
    logger.debug('connection to a peer closed', { reason: info.reason });
    this.#closedByPeer = info.closedByPeer;
    this.#wentSilent = info.silent;
    this.#hasRedialedImmediately = false;
    onDown(info.silent ? 'silent' : 'lost');
    // Back off if the connection closed right after it opened, to avoid a tight dial loop.
    if (clock.now() - this.#upSince < redialMaxMs) {
      this.#dialLater();
      return;
    }
    this.#redialBackoff.reset();
    // Dial immediately, so that the cluster finds out at once if the peer has exited.
    this.#dial();
  }

  #recordClosedLink(link: Link): void {
    this.#pastTraffic.sentMessages += link.sentMessages;
    this.#pastTraffic.sentBytes += link.sentBytes;
    this.#pastTraffic.receivedMessages += link.receivedMessages;
    this.#pastTraffic.receivedBytes += link.receivedBytes;
    this.#failures += 1;
  }
}
